/**
 * Planted bugs of jobs, ticks, locks, updates and sessions. Those in the protocol replace methods of
 * its classes, so they need the library's sources.
 * @module
 */
import type { Ring } from "hearsay";
import type { DatabaseBackup } from "hearsay/sim";
import { vi } from "vitest";
import { Group } from "../../../packages/hearsay/src/coordination/agreement/api/group.ts";
import { ClusterState } from "../../../packages/hearsay/src/coordination/agreement/protocol/cluster-state.ts";
import { AgreementProtocol } from "../../../packages/hearsay/src/coordination/agreement/protocol/index.ts";
import type { AgreementEvent } from "../../../packages/hearsay/src/coordination/agreement/protocol/index.ts";
import { SeedList } from "../../../packages/hearsay/src/coordination/agreement/protocol/seed-list.ts";
import { HaltWatch } from "../../../packages/hearsay/src/coordination/rings/api/halt-watch.ts";
import type { Plant } from "../run/machines.ts";
import { failure, inMap, mute, opened, replace } from "./planting.ts";
import type { PlantedBug } from "./planting.ts";

const SEEDS = "service names=fixed policy=majority";
const LISTED = `${SEEDS} find=kubernetes`;
const ONE_BY_ONE = ["m1", "m2", "m3"].map((it) => `partition ${it} for 9000;run 12000`).join(";");
const ISOLATED = `${SEEDS} workloads=job,locks;run 10000;${ONE_BY_ONE}`;
const TWO_DIE = "run 15000;kill m1 m2";
const HALTED = `${SEEDS} workloads=job;${TWO_DIE}`;
const RECOVERED = `${LISTED} workloads=job,ticks,updates requestMs=300;${TWO_DIE};run 10000`;
const STEADY = `${SEEDS} workloads=job,ticks,updates requestMs=200;run 20000`;
const ROLLOUT =
  "run 10000;start m3;await ready m3;close m1;await exit m1;start m4;await ready m4;close m2;run 5000";
const DEPLOYED = `service find=kubernetes size=2 workloads=job,ticks,sessions requestMs=300;${ROLLOUT}`;
const DURABLE =
  "service find=postgres size=2 workloads=job,ticks,updates,sessions requestMs=300;run 10000;kill m1 m2;start m3;run 8000";
const HIDDEN_RESTART = "workloads=job,ticks,locks;run 12000;partition m1 for 12000;restart m1";

/** Plants a bug in a class once, however many nodes start. */
function once(plant: (...surroundings: Parameters<Plant>) => unknown): Plant {
  return (node, machines, instance) =>
    machines.history.instances[0] === instance && plant(node, machines, instance);
}

function changeEvents(
  change: (event: AgreementEvent, crashes: number) => AgreementEvent | undefined,
): Plant {
  return once((_, { history }) => {
    const { deliver } = Group.prototype;
    vi.spyOn(Group.prototype, "deliver").mockImplementation(function (this: Group, event) {
      const changed = change(event, history.instances.filter(({ isCrash }) => isCrash).length);
      if (changed !== undefined) deliver.call(this, changed);
    });
  });
}

const without = (why: string): Plant =>
  changeEvents((it) => ("why" in it && it.why === why ? undefined : it));
const actsWithoutLease = once(() =>
  vi.spyOn(AgreementProtocol.prototype, "mayAct").mockReturnValue(true),
);
const inTicks = (change: (ring: Ring) => void): Plant => opened("ring", "cron", change);
const everyTickIs = (answer: boolean): Plant =>
  inTicks((ring) => replace(ring, "once", async () => answer));
const inNumbers = inMap.bind(undefined, "numbers");
const inSessions = inMap.bind(undefined, "hearsay.sessions");
const dropsUpdates = inSessions((map) => replace(map, "update", async () => {}));
const repeatsNumber = inNumbers((map) => replace(map, "add", async () => 1));

/** A tick runs again when a node asks for it a second time, as one node does in the end. */
function forgetsTicks(only?: string): Plant {
  return inTicks((ring) => {
    const asked = new Set<string>();
    replace(ring, "once", async (real, key) => {
      if (asked.has(key)) return true;
      if (key === (only ?? key)) asked.add(key);
      return real(key);
    });
  });
}

/** The database returns to its first backup whenever an instance starts alone. */
function forgetfulDatabase(): Plant {
  const backups = new WeakMap<object, DatabaseBackup>();
  return (_, { database, history }) => {
    const backup = backups.getOrInsertComputed(database, () => database.backup());
    if (history.survivors.length === 1) database.restore(backup);
  };
}

/** Changes the seeds that new nodes get, without the knowledge of the checkers. */
function changeSeeds(change: (seeds: readonly string[]) => readonly string[]): Plant {
  return once((_, machines) => {
    const seedsOf = machines.seedsOf.bind(machines);
    machines.seedsOf = (instance) => change(seedsOf(instance));
  });
}

export const AGREEMENT_BUGS: readonly PlantedBug[] = [
  ["one owner", "keys are owned without a lease", ISOLATED, actsWithoutLease],
  ["one runner", "a job continues without a lease", ISOLATED, without("leaseEnded")],
  [
    "one holder",
    "a lock is held without a lease",
    `${SEEDS} workloads=locks requestMs=0;run 10000;call m1 reopen 0;run 2000;partition m1 for 9000;run 6000;call m2 lock lock-a`,
    without("leaseEnded"),
  ],
  [
    "one runner",
    "a job continues twice where two sides meet",
    "service policy=all workloads=job;run 10000;partition m1 for 20000",
    without("moved"),
  ],
  [
    "one runner",
    "two act after a majority was lost",
    `${LISTED} workloads=job;run 10000;restart m1 m2;run 15000;${ONE_BY_ONE}`,
    without("leaseEnded"),
  ],
  [
    "one runner",
    "each node has a job of its own",
    DEPLOYED,
    (node) => replace(node, "single", (real, _, run) => real(node.name, run)),
  ],
  [
    "job tokens grow",
    "every run has the same token",
    DEPLOYED,
    changeEvents((it) => (it.type === "claimGranted" ? { ...it, token: 7 } : it)),
  ],
  [
    "lock tokens grow",
    "every holder has the same token",
    ISOLATED,
    changeEvents((it) => (it.type === "claimGranted" ? { ...it, token: 7 } : it)),
  ],
  [
    "job tokens grow",
    "a token falls in a recovery with a survivor and a small clock skew",
    `${LISTED} workloads=job;run 8000;clock m1 1000;${TWO_DIE}`,
    changeEvents((it, crashes) =>
      it.type === "claimGranted" ? { ...it, token: it.token - crashes * 1e13 } : it,
    ),
  ],
  [
    "job has a runner",
    "new nodes do not take part",
    DEPLOYED,
    (node, _, { machine }) =>
      replace(node, "single", (real, name, run) => machine === "m1" && real(name, run)),
  ],
  [
    "job has a runner",
    "a quorum elects no second leader",
    `${SEEDS} workloads=job;run 15000;kill leader`,
    once(() => {
      const { handle } = AgreementProtocol.prototype;
      vi.spyOn(AgreementProtocol.prototype, "handle").mockImplementation(function (
        this: AgreementProtocol,
        input,
        ...rest
      ) {
        const message = input.type === "message" ? input.message : undefined;
        if (message?.type !== "canvass" || message.term < 2) handle.call(this, input, ...rest);
      });
    }),
  ],
  [
    "job has a runner",
    "evidence of an exit is ignored",
    RECOVERED,
    once(() => vi.spyOn(ClusterState.prototype, "exitedAt").mockReturnValue(undefined)),
  ],
  [
    "job has a runner",
    "forceLeave does not reach the rings",
    HALTED,
    once(() => vi.spyOn(ClusterState.prototype, "dismiss").mockImplementation(() => {})),
  ],
  [
    "halts are reported",
    "a halt is silent",
    HALTED,
    once(() => vi.spyOn(HaltWatch.prototype, "set").mockImplementation(() => {})),
  ],
  [
    "job stays",
    "a job is aborted every few seconds",
    STEADY,
    (node, { cluster }) =>
      replace(node, "single", (real, name, run, options) =>
        real(
          name,
          (it) => {
            const early = new AbortController();
            cluster.setTimeout(() => early.abort(), 15_000);
            return run({
              ...it,
              signal: AbortSignal.any([it.signal as AbortSignal, early.signal]),
            });
          },
          options,
        ),
      ),
  ],
  [
    "keys have owners",
    "no instance owns a key",
    ISOLATED,
    opened<Ring>("ring", "work", (ring) => replace(ring, "isMine", () => false)),
  ],
  [
    "no internal error",
    "the machine throws",
    `${SEEDS} workloads=job;run 8000;restart m1;run 1000`,
    once(() =>
      vi.spyOn(AgreementProtocol.prototype, "handleSession").mockImplementation(() => {
        throw new Error("BUG: planted");
      }),
    ),
  ],

  [
    "one owner",
    "a hidden seed does not wait",
    `${SEEDS} seeds=1 ${HIDDEN_RESTART}`,
    once(() =>
      vi.spyOn(SeedList.prototype, "startWait").mockImplementation(function (
        this: SeedList,
        since,
      ) {
        this.waitEndsAt = since;
      }),
    ),
  ],
  [
    "one runner",
    "a hidden seed ignores a silent seed",
    `${SEEDS} seeds=2 ${HIDDEN_RESTART}`,
    changeSeeds((seeds) => seeds.slice(0, 1)),
  ],
  [
    "one owner",
    "two of the first ring act beside a second ring",
    `${SEEDS} find=first size=5 workloads=locks;run 12000;partition m1 for 25000;run 5000;restart m1;run 2000;partition m2 for 9000`,
    actsWithoutLease,
  ],
  [
    "lost ticks are reported",
    "the meeting of two rings is not reported",
    `${SEEDS} seeds=1 ${HIDDEN_RESTART}`,
    mute("ERR_MEMORY_LOST"),
  ],
  [
    "job has a runner",
    "a new ring halts although its members outnumber the silent addresses",
    `${SEEDS} seeds=1 retired=2 workloads=job;restart m1`,
    changeSeeds((seeds) => [...seeds, "10.0.0.200:7946"]),
  ],

  ["no tick twice", "once() is always true", DEPLOYED, everyTickIs(true)],
  ["no tick lost", "once() is always false", DEPLOYED, everyTickIs(false)],
  [
    "no tick twice",
    "one crash of three instances loses a tick, after staggered partitions",
    `${LISTED} workloads=ticks;run 15000;partition m3 for 7000;run 3000;partition m2 for 4000;run 3000;kill m1`,
    forgetsTicks("t3"),
  ],
  ["no tick twice", "a tick that ran after a loss runs again", RECOVERED, forgetsTicks()],
  ["no tick twice", "the database forgets its ticks", DURABLE, forgetfulDatabase()],
  [
    "lost ticks are reported",
    "lost memory is not reported",
    `${LISTED} workloads=ticks;run 10000;partition m3;run 9000;kill m1 m2;repair`,
    mute("ERR_MEMORY_LOST"),
  ],
  [
    "reports have causes",
    "the job's ring does not know that its arbiter is the database",
    DURABLE,
    (node, { database }, { machine }) => {
      const { arbiter } = database.client(machine).connect(undefined);
      replace(node, "single", (real, name, run) => real(name, run, { policy: { arbiter } }));
    },
  ],

  ["linearizable updates", "add() repeats a number", STEADY, repeatsNumber],
  [
    "linearizable updates",
    "a number was given twice before a majority was lost",
    RECOVERED,
    repeatsNumber,
  ],
  [
    "linearizable updates",
    "take() does not delete",
    STEADY,
    inNumbers((map) => replace(map, "take", (_, key) => map.latest(key))),
  ],
  [
    "one taker",
    "take() does not delete",
    STEADY,
    inNumbers((map) => replace(map, "take", (_, key) => map.latest(key))),
  ],
  [
    "linearizable updates",
    "a read is stale",
    STEADY,
    inNumbers((map) => replace(map, "latest", async () => undefined)),
  ],
  ["linearizable updates", "the database forgets its rows", DURABLE, forgetfulDatabase()],
  [
    "linearizable updates",
    "add() counts twice",
    DURABLE,
    inNumbers((map) =>
      replace(map, "add", (real, key, by) => real(key, by).then(() => real(key, by))),
    ),
  ],
  [
    "linearizable updates",
    "destroy() keeps the results of updates",
    `${SEEDS} workloads=updates requestMs=0;run 10000;call m1 add;run 1000;call m2 numbers.destroy;run 3000;call m1 add`,
    inNumbers((map) => replace(map, "destroy", () => map.close())),
  ],
  [
    "one taker",
    "a loss brings back a value that was taken",
    `${LISTED} workloads=updates requestMs=0;run 8000;${"call m1 token;run 500;".repeat(4)}${TWO_DIE}`,
    (() => {
      const taken = new Map<string, number | undefined>();
      return inNumbers((map) =>
        replace(map, "take", async (real, key) => {
          const value = await real(key);
          return key.startsWith("token") ? taken.getOrInsert(key, value) : value;
        }),
      );
    })(),
  ],
  [
    "calls keep their order",
    "set() resolves before its write is sent",
    DURABLE,
    inNumbers((map) => replace(map, "set", async () => {})),
  ],
  [
    "calls settle",
    "add() outlasts its timeout",
    DURABLE,
    inNumbers((map, _, { cluster }) =>
      replace(map, "add", (real, key) => cluster.sleep(25_000).then(() => real(key))),
    ),
  ],
  [
    "calls succeed",
    "updates fail on a healthy cluster",
    STEADY,
    inNumbers((map) => replace(map, "add", () => failure("ERR_TIMEOUT", true))),
  ],
  [
    "calls succeed",
    "add() fails on a healthy database",
    DURABLE,
    inNumbers((map) => replace(map, "add", () => failure("ERR_DATABASE", true))),
  ],
  [
    "failures say whether they may have run",
    "an error lacks mayHaveRun",
    STEADY,
    inNumbers((map) => replace(map, "add", () => failure("ERR_TIMEOUT"))),
  ],

  ["logins hold", "updates of sessions are not stored", DEPLOYED, dropsUpdates],
  [
    "lost logins are reported",
    "updates of sessions are dropped silently",
    "service workloads=sessions requestMs=300;run 15000",
    dropsUpdates,
  ],
  ["logins hold", "the database forgets its sessions", DURABLE, forgetfulDatabase()],
  [
    "logouts hold",
    "updates do not replace a session",
    DEPLOYED,
    inSessions((map) =>
      replace(map, "update", (real, key, change) => real(key, (old) => old ?? change(old))),
    ),
  ],
  [
    "calls succeed",
    "reads of sessions fail",
    DEPLOYED,
    inSessions((map) =>
      replace(map, "latest", (real, key) => (key === "" ? real(key) : failure("ERR_STATE"))),
    ),
  ],
];
