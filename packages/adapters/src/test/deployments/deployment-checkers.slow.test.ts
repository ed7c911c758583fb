/**
 * Each checker of the deployment campaign finds a bug that is planted in the nodes.
 *
 * Virtual timers: bugs are planted on simulated machines.
 */
import type { ReplicatedMap, Topic } from "hearsay";
import type { DatabaseBackup, VirtualInstance } from "hearsay/sim";
import { expect, test, vi } from "vitest";
import type { StoredSession } from "../../sessions/stored-session.ts";
import type { CheckerName, DatabaseCheckerName, MemoryCheckerName } from "./checkers.ts";
import { History, Life } from "./history.ts";
import type { Plan } from "./plan.ts";
import { runDeployment } from "./trial.ts";
import type { Plant } from "./trial.ts";

type Method = (...args: never[]) => unknown;

const PLAN: Plan = {
  kind: "rolling",
  end: "close",
  size: 2,
  start: "slowly",
  discovery: "prompt",
  reportsExits: true,
  policy: "all",
};

/** Replaces a method by a function that gets the real method first. */
function replace<T extends Record<K, Method>, K extends keyof T>(
  target: T,
  key: K,
  fake: (real: T[K], ...args: Parameters<T[K]>) => unknown,
): void {
  const real = target[key].bind(target) as T[K];
  target[key] = ((...args: Parameters<T[K]>) => fake(real, ...args)) as T[K];
}

/** Changes what a method of the node returns for the names that start with a prefix. */
function opened<T>(
  method: "map" | "topic" | "presence" | "ring",
  prefix: string,
  change: (it: T) => void,
): Plant {
  return (node) => {
    replace(node as Record<typeof method, (name: string) => unknown>, method, (real, ...args) => {
      const it = real(...args) as T;
      if (args[0].startsWith(prefix)) change(it);
      return it;
    });
  };
}

const inMap = (change: (map: ReplicatedMap) => void) => opened("map", "data", change);
const inTopic = (change: (topic: Topic<number>) => void) => opened("topic", "news", change);
const inSessions = (change: (map: ReplicatedMap<StoredSession>) => void) => {
  return opened("map", "hearsay.sessions", change);
};
const readyAtOnce = (it: { ready(): Promise<void> }) => replace(it, "ready", async () => {});
const everyTickIs = (answer: boolean) => {
  return opened<{ once(): unknown }>("ring", "node-cron", (ring) =>
    replace(ring, "once", async () => answer),
  );
};
const aBug = () => Promise.reject(new Error("a bug"));

const BUGS: Record<MemoryCheckerName, [bug: string, plant: Plant]> = {
  "complete copy": ["ready() does not wait", inMap(readyAtOnce)],
  "confirmed copies": [
    "set() ignores `copies`",
    inMap((map) => replace(map, "set", (real, key, value) => real(key, value))),
  ],
  "kept writes": [
    "a replica drops a key",
    inMap((map) => void setTimeout(() => void map.delete([...map.keys()][0]!), 2000)),
  ],
  "graceful hand-over": [
    "a node that closes sends nothing more",
    (node, cluster) => {
      replace(node, "close", (real) => {
        cluster.partition(
          [node],
          cluster.nodes.filter(({ name }) => name !== node.name),
        );
        return real();
      });
    },
  ],
  "messages once": [
    "messages are delivered twice",
    inTopic((topic) => {
      replace(topic, "subscribe", (real, handler) => real((it) => [it, it].forEach(handler)));
    }),
  ],
  "messages or a report": [
    "a message is dropped silently",
    inTopic((topic) =>
      replace(topic, "publish", async (real, value) => value === 2 || real(value)),
    ),
  ],
  "complete presence": ["ready() does not wait", opened("presence", "lobby", readyAtOnce)],
  "presence converges": [
    "untrack() does nothing",
    opened<{ track(): object }>("presence", "lobby", (room) => {
      replace(room, "track", (real, ...args) => real(...args) && { untrack: vi.fn<() => void>() });
    }),
  ],
  "one job at a time": [
    "each node has a job of its own",
    (node) => replace(node, "single", (real, _, run) => real(node.name, run)),
  ],
  "tokens grow": [
    "every run has the same token",
    (node) =>
      replace(node, "single", (real, name, run) => real(name, (it) => run({ ...it, token: 7 }))),
  ],
  "job resumes": [
    "new nodes do not take part",
    (node) =>
      replace(node, "single", (real, name, run) => node.name === "app-1" && real(name, run)),
  ],
  "no tick twice": ["once() is always true", everyTickIs(true)],
  "no tick lost": ["once() is always false", everyTickIs(false)],
  "logins hold": [
    "updates are not stored",
    inSessions((map) => replace(map, "update", async () => {})),
  ],
  "losses are reported": [
    "updates are dropped silently",
    inSessions((map) => replace(map, "update", async () => {})),
  ],
  "logouts hold": [
    "updates do not replace a session",
    inSessions((map) =>
      replace(map, "update", (real, key, change) => real(key, (old) => old ?? change(old))),
    ),
  ],
  "sessions resume": [
    "reads fail",
    inSessions((map) => replace(map, "latest", (real, key) => (key === "" ? real(key) : aBug()))),
  ],
  "no failed call": ["publish() rejects", inTopic((topic) => replace(topic, "publish", aBug))],
};

test("without a bug, no checker finds anything", async () => {
  expect([...(await runDeployment(PLAN, 1)).violations]).toEqual([]);
});

test.each(Object.entries(BUGS).map(([checker, [bug, plant]]) => ({ checker, bug, plant })))(
  "$checker finds that $bug",
  async ({ checker, plant }) => {
    expect([...(await runDeployment(PLAN, 1, plant)).violations.keys()]).toContain(checker);
  },
);

test("a restart of all instances excuses only what was acknowledged before it", () => {
  const history = new History(PLAN);
  for (const [readyAt, exitedAt] of [
    [10, 20],
    [30, Infinity],
  ]) {
    history.lives.push(new Life({ readyAt, stoppingAt: exitedAt, exitedAt } as VirtualInstance));
  }
  expect(history.mayForget(15, 35)).toBe(true);
  expect(history.mayForget(5, 15)).toBe(false);
  expect(history.mayForget(25, 35)).toBe(false);
});

const DATABASE_PLAN: Plan = {
  kind: "rolling",
  end: "close",
  size: 2,
  start: "slowly",
  reportsExits: false,
  database: [],
  killsAll: "after",
};

/** The database returns to its first backup whenever an instance starts alone. */
function forgetting(): Plant {
  let backup: DatabaseBackup | undefined;
  return (_, cluster, database) => {
    backup ??= database.backup();
    if (cluster.nodes.length === 1) database.restore(backup);
  };
}

const inNumbers = (change: (map: { add(key: string): Promise<number> }) => void) =>
  opened("map", "numbers", change);
const failure = (mayHaveRun: boolean) =>
  Promise.reject(Object.assign(new Error("a bug"), { mayHaveRun }));

const DATABASE_BUGS: Record<DatabaseCheckerName, [bug: string, plant: Plant]> &
  Partial<Record<CheckerName, [bug: string, plant: Plant]>> = {
  "acknowledged writes": [
    "set() resolves before its write is sent",
    inMap((map) =>
      replace(
        map,
        "set",
        async (real, key, value) =>
          void setTimeout(() => void real(key, value).catch(() => {}), 3000),
      ),
    ),
  ],
  "no key returns": [
    "a write commits again after its deletion",
    inMap((map) =>
      replace(map, "delete", (real, key) =>
        real(key).then(() => void map.set(key, 1).catch(() => {})),
      ),
    ),
  ],
  "honest failures": [
    "a committed write is reported as not run",
    inMap((map) =>
      replace(map, "set", (real, key, value) => real(key, value).then(() => failure(false))),
    ),
  ],
  "no number twice": ["the database forgets its rows", forgetting()],
  "no call counts twice": [
    "add() is repeated",
    inNumbers((map) => replace(map, "add", (real, key) => real(key).then(() => real(key)))),
  ],
  "nothing stuck": [
    "add() outlasts its timeout",
    inNumbers((map) =>
      replace(map, "add", (real, key) =>
        new Promise((end) => setTimeout(end, 25_000)).then(() => real(key)),
      ),
    ),
  ],
  "failures have causes": [
    "add() fails on a healthy database",
    inNumbers((map) => replace(map, "add", () => failure(true))),
  ],
  "no loss reported": [
    "the job's ring does not know that its arbiter is the database",
    (node, _, database) => {
      const { arbiter } = database.client(node.name).connect(undefined);
      replace(node, "single", (real, name, run) => real(name, run, { policy: { arbiter } }));
    },
  ],
  // Without a database, a restart of all instances excuses these two.
  "no tick twice": ["the database forgets its ticks", forgetting()],
  "logins hold": ["the database forgets its sessions", forgetting()],
};

test("with a database and without a bug, no checker finds anything", async () => {
  expect([...(await runDeployment(DATABASE_PLAN, 1)).violations]).toEqual([]);
});

test.each(
  Object.entries(DATABASE_BUGS).map(([checker, [bug, plant]]) => ({ checker, bug, plant })),
)("with a database, $checker finds that $bug", async ({ checker, plant }) => {
  expect([...(await runDeployment(DATABASE_PLAN, 1, plant)).violations.keys()]).toContain(checker);
});
