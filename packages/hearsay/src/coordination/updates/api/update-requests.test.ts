/** The requests that updates send to a leader: their order, time limits and retries. */
import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { MigratingUpdates } from "./migrating-updates.ts";
import { OwnUpdates } from "./own-updates.ts";
import type { KeyUpdates } from "../../../gossip/maps/api/map-backend.ts";
import { StrandedCalls } from "./stranded-calls.ts";
import { methodSpies, outcomeReader } from "../../../cluster/maps/api/test/port-doubles.ts";

const OPTIONS = { timeoutMs: 5000, signal: undefined };
const one = () => Uint8Array.of(1);
const CALLS = {
  add: (updates: KeyUpdates, options = {}) => updates.add("k", 2, { ...OPTIONS, ...options }),
  read: (updates: KeyUpdates, options = {}) => updates.read("k", { ...OPTIONS, ...options }),
  update: (updates: KeyUpdates, options = {}) =>
    updates.update("k", one, { ...OPTIONS, ...options }),
};
const METHODS = ["add", "read", "update"] as const;

interface Sent {
  to: string;
  asked: object;
  options: { retry?: boolean };
  resolve(answer: unknown): void;
  reject(error: unknown): void;
  route(): string;
}

function setUp() {
  const clock = new SteppedClock();
  const cluster = {
    rule: "majority",
    leader: "b",
    plain: ["b", "c"],
    known: undefined as string | undefined,
    hint: undefined as string | undefined,
  };
  const sent: Sent[] = [];
  const requestVia = (
    route: () => string,
    _name: string,
    _key: string,
    asked: object,
    options: object,
  ) =>
    new Promise((resolve, reject) =>
      sent.push({ to: route(), asked, options, resolve, reject, route }),
    );
  const running = {
    durable: { plainReplicas: () => cluster.plain, replicas: () => ["b", "c", "d"] },
    agreement: { cluster: { hintOf: () => ({ leaderName: cluster.hint }) } },
  };
  const rings = { clock, self: "a", host: { running } };
  const stranded = new StrandedCalls(rings as never);
  const node = { requests: { requestVia }, rings, stranded } as never;
  const updates = new OwnUpdates(
    "m",
    node,
    () => ({ rule: cluster.rule, ownerOf: () => cluster.leader }),
    {
      values: () => [],
      isLeader: () => false,
      acceptsBundles: () => false,
      rows: { ofCall: () => "", mergeAnswer: () => {} },
    },
  );
  const durable = methodSpies(...METHODS);
  const migrating = new MigratingUpdates("m", "majority", node, durable, () => cluster.known);
  const answer = async (isDone = false, ...values: string[]) => {
    await clock.advance();
    sent.at(-1)!.resolve({ isDone, values });
    await clock.advance();
  };
  /** Routes the last request again, as after a refusal. */
  const reroute = () => {
    const { route, reject } = sent.at(-1)!;
    Promise.resolve().then(route).catch(reject);
    return clock.advance();
  };
  return { clock, cluster, sent, updates, stranded, durable, migrating, answer, reroute };
}

test("requests carry the caller's options, and only those that cannot write are retried", async () => {
  const { clock, updates, sent, answer } = setUp();
  const { signal } = new AbortController();
  for (const method of METHODS) void CALLS[method](updates, { ttlMs: 7, signal, isTake: true });
  await clock.advance(100);
  await answer();
  expect(sent).toMatchObject([
    { asked: { rule: "majority", amount: 2, ttlMs: 7 }, options: { signal, timeoutMs: 5000 } },
    { asked: { turn: "none" }, options: { signal } },
    { asked: { turn: "take", isTake: true }, options: { signal } },
    {
      asked: { after: "AQ==", ttlMs: 7, isTake: true, isSlow: true },
      options: { signal, timeoutMs: 4900 },
    },
  ]);
  expect(sent.map(({ options }) => options.retry === true)).toEqual([false, true, true, false]);
});

test("a queued update starts from its predecessor's result, and a later update asks the leader", async () => {
  const { clock, updates, sent, answer } = setUp();
  void CALLS.update(updates);
  void CALLS.update(updates);
  await answer();
  await answer(true, "AQ==");
  void CALLS.update(updates).then(() => CALLS.update(updates));
  await clock.advance();
  expect(sent.slice(2)).toMatchObject([{ asked: { before: ["AQ=="], isSlow: false } }]);
  await answer(true);
  await answer(true);
  expect(sent.slice(4)).toMatchObject([{ asked: { turn: "take" } }]);
});

test("an update that times out in the queue lets no later update overtake", async () => {
  const { clock, updates, sent } = setUp();
  const outcomes = [5000, 100, 5000].map((timeoutMs) =>
    outcomeReader(CALLS.update(updates, { timeoutMs })),
  );
  await clock.advance(100);
  expect([outcomes[1]!(), sent.length]).toMatchObject([{ code: "ERR_TIMEOUT" }, 1]);
  sent[0]!.reject("refused");
  await clock.advance();
  expect([outcomes[0]!(), outcomes[2]!(), sent.length]).toEqual(["refused", "pending", 2]);
});

test.for(["timeout", "abort"])("a hanging function returns its turn at the %s", async (how) => {
  const { clock, updates, sent, answer } = setUp();
  const abort = new AbortController();
  const outcome = outcomeReader(
    updates.update("k", () => new Promise(() => {}), { ...OPTIONS, signal: abort.signal }),
  );
  await answer();
  if (how === "abort") abort.abort({ code: "aborted" });
  await clock.advance(5000);
  expect(outcome()).toMatchObject({ code: how === "abort" ? "aborted" : "ERR_TIMEOUT" });
  expect(sent[1]).toMatchObject({ asked: { key: "k", turn: "pass" } });
});

test("a swap that loses at the deadline fails, and returns the turn that it got", async () => {
  const { clock, updates, sent, answer } = setUp();
  const outcome = outcomeReader(CALLS.update(updates, { optimistic: true }));
  await clock.advance(5000);
  await answer();
  expect([outcome(), sent[1]?.asked]).toMatchObject([{ code: "ERR_TIMEOUT" }, { turn: "pass" }]);
});

test("an update that is aborted already sends nothing", async () => {
  const { clock, updates, sent } = setUp();
  const outcome = outcomeReader(CALLS.update(updates, { signal: AbortSignal.abort("no") }));
  await clock.advance();
  expect([outcome(), sent]).toEqual(["no", []]);
});

test.for([
  ["read", "majority", {}, "bc", "pending"],
  ["update", "majority", {}, "bc", "pending"],
  ["update", "majority", { optimistic: true }, "b", { code: "ERR_UNANSWERED" }],
  ["add", "majority", {}, "b", "pending"],
  ["read", "all", {}, "b", "pending"],
] as const)(
  "only reads with a policy move from a silent leader to its successor: %s, %s, %j",
  async ([method, rule, options, asked, expected]) => {
    const { clock, cluster, updates, sent } = setUp();
    cluster.rule = rule;
    const outcome = outcomeReader(CALLS[method](updates, options));
    await clock.advance();
    cluster.leader = "c";
    await clock.advance(3000);
    expect([sent.map(({ to }) => to).join(""), outcome()]).toMatchObject([asked, expected]);
  },
);

test("each new attempt gives its leader two checks to answer", async () => {
  const { clock, cluster, updates, sent, reroute } = setUp();
  void CALLS.read(updates);
  for (const leader of "cde") {
    cluster.leader = leader;
    await clock.advance(500);
    await reroute();
  }
  expect(sent).toHaveLength(1);
});

test.for(["answer", "stop"])("the leader is no longer checked after the %s", async (how) => {
  const { clock, stranded } = setUp();
  const { leaderOf } = methodSpies("leaderOf");
  void stranded.watch(leaderOf, async () => how === "answer" || new Promise(() => {}));
  if (how === "stop") stranded.close();
  await clock.advance(2000);
  expect(leaderOf).not.toHaveBeenCalled();
});

test("after a change of policy, a request is sent with the new policy and the remaining time", async () => {
  const { clock, cluster, updates, sent, reroute } = setUp();
  void CALLS.add(updates);
  await clock.advance(300);
  cluster.rule = "2";
  await reroute();
  expect(sent[1]).toMatchObject({ asked: { rule: "2" }, options: { timeoutMs: 4700 } });
});

test.for(METHODS)(
  "a forwarded %s moves to the database when the last old replica is gone",
  async (method) => {
    const { clock, cluster, migrating, durable, reroute } = setUp();
    void CALLS[method](migrating, { ttlMs: 7 });
    await clock.advance(300);
    cluster.plain = [];
    await reroute();
    expect(durable[method].mock.calls.map((call) => call.at(-1))).toEqual([
      { timeoutMs: 4700, ttlMs: 7 },
    ]);
  },
);

test("a forwarded addition that may have run is not repeated in the database", async () => {
  const { cluster, migrating, durable, sent } = setUp();
  const sum = CALLS.add(migrating);
  cluster.plain = [];
  sent[0]!.reject(new Error("unanswered"));
  await expect(sum).rejects.toThrow("unanswered");
  expect(durable.add).not.toHaveBeenCalled();
});

test.for([
  ["d", "c", "dd"],
  ["a", "c", "aa"],
  [undefined, "c", "cc"],
  ["gone", undefined, "bc"],
  [undefined, undefined, "bc"],
])(
  "updates are forwarded to the known leader (%s), the announced leader (%s), or each old replica",
  ([known, hint, expected]) => {
    const { cluster, migrating, sent } = setUp();
    Object.assign(cluster, { known, hint });
    void CALLS.add(migrating);
    expect(sent[0]!.to + sent[0]!.route()).toBe(expected);
  },
);
