/**
 * Overlapping public calls on maps and nodes.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import { checkLifecycle } from "../test/map-lifecycle/checkers.ts";
import type { PlantedMapBug } from "../test/map-lifecycle/instance.ts";
import { runLifecycle } from "../test/map-lifecycle/operator.ts";
import { planLifecycle } from "../test/map-lifecycle/plan.ts";
import type { LifecyclePlan, LifecycleStep } from "../test/map-lifecycle/plan.ts";
import { describeLifecycle } from "../test/map-lifecycle/report.ts";

/** Each step is written as "milliseconds machine verb". */
function planOf(script: string, setup: Partial<LifecyclePlan> = {}): LifecyclePlan {
  const steps = script.split(", ").map((step, i) => {
    const [ms, machine, ...verb] = step.split(" ");
    return { id: i + 1, afterMs: Number(ms), machine, verb: verb.join(" ") } as LifecycleStep;
  });
  return {
    seed: 1,
    level: "quorum",
    machines: ["a", "b"],
    diskMs: undefined,
    databaseMs: 1,
    latencyMs: [1, 1],
    hasDiscovery: true,
    opensAtStart: true,
    isCareful: true,
    steps,
    ...setup,
  };
}

async function expectGuarantees(plan: LifecyclePlan): Promise<void> {
  const history = await runLifecycle(plan);
  expect(checkLifecycle(history), describeLifecycle(history)).toEqual({});
  expect(history.finalCopies).toHaveLength(plan.machines.length);
}

/** With this seed, the only snapshot is on a restarted instance whose join is still in flight. */
const JOIN_IN_FLIGHT = 369_554_216;
/** With this seed, the last voter restarts while the end of its ring is being committed. */
const RESTART_AT_END = 5_000_353;
/** With this seed, a node that serves its snapshot opens the map while a restored write spreads. */
const RESTORED_WRITE = 442_492_500;
/** As with `RESTORED_WRITE`, but the write is restored before its replica is ready. */
const RESTORED_BEFORE_READY = 166_640_956;
/** With this seed, a clock stays 8 s behind. */
const SLOW_CLOCK = 43;
/** With this seed, a fast clock expires a key on one replica, and is then corrected. */
const EARLY_EXPIRY = 199;
/** With this seed, instances that start together each see another one importing a durable map. */
const JOINT_IMPORT = 498;
/** With this seed, a deletion is in flight while its key is written again with a corrected clock. */
const REPEATED_WRITE = 5_700_532;
/** With this seed, rounding leaves a killed process a timer that is due in 2e-12 ms. */
const ROUNDED_TIMER = 7_900_462;
/** With this seed, a summary reaches a full line between two changes. */
const QUEUED_CHANGES = 5_320_524;
/** With these seeds, a node that keeps a spare opens the map while a write is in flight. */
const SPARE_TAKEN_OVER = [
  5_100_293, 5_100_541, 5_330_315, 5_330_587, 7_800_061, 5_100_803, 5_100_807, 5_100_832,
];
/** With this seed, a new replica meets a closing replica that has missed the latest write. */
const CLOSING_SOURCE = 5_310_356;
/** With this seed, two comparisons of one pair begin together on a slow line. */
const CROSSING_REPAIRS = 5_310_231;

test.each(
  seeds(24, 1000, [
    JOIN_IN_FLIGHT,
    RESTART_AT_END,
    RESTORED_WRITE,
    RESTORED_BEFORE_READY,
    SLOW_CLOCK,
    EARLY_EXPIRY,
    JOINT_IMPORT,
    REPEATED_WRITE,
    ROUNDED_TIMER,
    QUEUED_CHANGES,
    ...SPARE_TAKEN_OVER,
    CLOSING_SOURCE,
    CROSSING_REPAIRS,
  ]),
)("the history of seed %i keeps all guarantees", (seed) => {
  return expectGuarantees(planLifecycle(seed));
});

test.each<[string, string, Partial<LifecyclePlan>]>([
  [
    "tokens stay valid if the only replica closes and opens the map at once",
    "0 b open, 300 b update, 3000 b reopen, 2000 b take",
    {},
  ],
  [
    "tokens stay valid if all replicas open the map again while its ring ends",
    "2000 a update, 1500 a close map, 0 b reopen, 25 b take, 20 c reopen, 0 a open",
    { opensAtStart: true, diskMs: [20, 20, 5], latencyMs: [1, 40] },
  ],
])("%s", (_, script, setup) => {
  const common = {
    machines: ["a", "b", "c"],
    diskMs: [1, 1, 1],
    latencyMs: [1, 5],
    hasDiscovery: false,
    opensAtStart: false,
  } as const;
  return expectGuarantees(planOf(script, { ...common, ...setup }));
});

test("a watcher gets a snapshot's value before the later update from the vote file", () => {
  return expectGuarantees(planLifecycle(20_485));
});

test.each([31_471, 31_507])(
  "tokens stay valid if replicas without disks reopen: seed %i",
  (seed) => {
    return expectGuarantees(planLifecycle(seed));
  },
);

test.each(["0 a close map, 30000 a restart", "30000 a kill and restart"])(
  "a write to a map that few instances open must be kept: %s",
  async (steps) => {
    const script = `0 a open, 4000 a set, ${steps}, 30000 b restart`;
    const plan = planOf(script, { level: "memory", opensAtStart: false, isCareful: false });
    const history = await runLifecycle(plan);
    expect(checkLifecycle(history), describeLifecycle(history)).toEqual({});
    expect(history.writes[0]?.isOrphaned).toBe(false);
  },
);

test('the checker "complete copy" also demands the keys of a map that no instance has open', async () => {
  const script = "0 a open, 4000 a set, 0 a close map, 30000 a open";
  const plan = planOf(script, { level: "memory", opensAtStart: false, isCareful: false });
  await expectGuarantees(plan);
  const history = await runLifecycle(plan, (map) => {
    map[Symbol.iterator] = () => new Map<string, number>().entries();
  });
  expect(checkLifecycle(history)["complete copy"]).toMatch(/^ready\(\) on a /u);
});

const SAMPLE = planOf(
  "500 a set, 0 a update, 2000 a take, 100 b take, 100 b close map, 500 b open",
);

test("the sample history passes without a planted bug", () => expectGuarantees(SAMPLE));

test.each<[string, string, PlantedMapBug]>([
  [
    "no internal error",
    "close() hits a bug",
    (map) => (map.close = () => Promise.reject(new HearsayError("ERR_INTERNAL", "planted"))),
  ],
  ["calls settle", "close() hangs", (map) => (map.close = () => new Promise(() => {}))],
  [
    "failures have causes",
    "updates never resume",
    (map) => (map.add = () => Promise.reject(new HearsayError("ERR_TIMEOUT", "planted"))),
  ],
  ["complete copy", "ready() does not wait", (map) => (map.ready = async () => {})],
  [
    "replicas converge",
    "each replica has a key of its own",
    (map, name) => (map[Symbol.iterator] = () => new Map([[name, 1]]).entries()),
  ],
  ["watchers agree", "a watcher gets no changes", (map) => (map.watch = () => () => {})],
  ["kept writes", "set() stores nothing", (map) => Object.assign(map, { set: async () => {} })],
  ["linearizable updates", "add() repeats a number", (map) => (map.add = async () => 1)],
  ["one taker", "take() does not delete", (map) => (map.take = (key) => map.latest(key))],
])('the checker "%s" finds that %s', async (checker, _, plant) => {
  expect(checkLifecycle(await runLifecycle(SAMPLE, plant))).toHaveProperty([checker]);
});

test.each<[string, string, string, PlantedMapBug]>([
  ["keys expire", "a key outlives a step", "35 s ahead", (map) => replaceTtl(map, undefined)],
  ["kept writes", "a key expires early", "35 s ahead", (map) => replaceTtl(map, 1000)],
  [
    "wrong clocks are reported",
    "no node reports",
    "8 s behind",
    (map) => replaceTtl(map, undefined),
  ],
])('the checker "%s" finds that %s', async (checker, _, clock, plant) => {
  const plan = planOf(`500 b clock ${clock}, 0 a set for seconds, 0 a set for minutes`);
  await expectGuarantees(plan);
  expect(checkLifecycle(await runLifecycle(plan, plant))).toHaveProperty([checker]);
});

function replaceTtl(map: Parameters<PlantedMapBug>[0], ttlMs: number | undefined): void {
  const set = map.set.bind(map);
  Object.assign(map, { set: (key: string, value: number) => set(key, value, { ttlMs }) });
}

test('the checker "complete copy" also demands the keys that came from a snapshot', async () => {
  const script = "0 a open, 1000 a set, 1000 a restart all, 2000 a open, 500 b open";
  const plan = planOf(script, { level: "memory", diskMs: [1, 1], opensAtStart: false });
  await expectGuarantees(plan);
  const history = await runLifecycle(plan, (map, name) => {
    if (name === "b") map.ready = async () => {};
  });
  expect(checkLifecycle(history)).toHaveProperty(["complete copy"]);
});

test.each([
  ["lets a restored write be in flight for a second", 500, false],
  ["demands a restored write after a second", 1500, true],
])('for a node that serves its snapshot, the checker "complete copy" %s', async (_, ms, isDue) => {
  const script = `1000 a set, 1000 a close map, 0 b close, 15000 b start, ${ms} a open`;
  const plan = planOf(script, { level: "memory", diskMs: [1, 1], isCareful: false });
  const history = await runLifecycle(plan);
  const available = history.readyCopies.at(-1)?.available;
  expect(available, describeLifecycle(history)).toEqual(isDue ? ["k1"] : []);
});

const DESTROYED = "500 a set, 0 a add, 2000 b destroy and reuse, 2000 a set, 0 a add";

test.each(["memory", "quorum", "database"] as const)(
  "after destroy() at the level %s, only the later writes remain",
  async (level) => {
    const history = await runLifecycle(planOf(DESTROYED, { level }));
    expect(checkLifecycle(history), describeLifecycle(history)).toEqual({});
    const keys = [...(history.finalCopies[0]?.contents.keys() ?? [])];
    expect(keys.toSorted()).toEqual(["k1000", "k1001", "k3", "k4", "sum"]);
  },
);

test.each<[string, string, PlantedMapBug]>([
  ["destroyed writes stay deleted", "only closes", (map) => (map.destroy = () => map.close())],
  [
    "linearizable updates",
    "keeps the results of updates",
    (map) => (map.destroy = () => map.clear({ prefix: "k" }).then(() => map.close())),
  ],
  [
    "kept writes",
    "also deletes the first write of the name's next use",
    (map) => map.watch(({ key, value }) => void (key === "k3" && value && map.delete(key))),
  ],
])('the checker "%s" finds that destroy() %s', async (checker, _, plant) => {
  expect(checkLifecycle(await runLifecycle(planOf(DESTROYED), plant))).toHaveProperty([checker]);
});

const LINE = { machine: "a", bitsPerSecond: 256_000, latencyMs: 50 } as const;

test.each(["first copy", "writes", "repair", "hand-over"] as const)(
  "a large map crosses a slow line at most twice: %s",
  async (transfer) => {
    const history = await runLifecycle(planOf("0 a set", { line: { ...LINE, transfer } }));
    expect(checkLifecycle(history), describeLifecycle(history)).toEqual({});
    const [{ receivedBytes = 0, sentBytes = 0, payloadBytes = 0 } = {}] = history.transfers;
    expect(receivedBytes + sentBytes).toBeGreaterThan(0.9 * payloadBytes);
  },
);

test.each([
  ["first copy", /received \d+ bytes/u],
  ["hand-over", /sent \d+ bytes/u],
] as const)(
  'the checker "bytes on a line" finds a %s with thrice the bytes',
  async (transfer, text) => {
    const plan = planOf("0 a set", { line: { ...LINE, transfer } });
    const history = await runLifecycle(plan, (map) => {
      const set = map.set.bind(map) as (key: string, value: unknown) => Promise<void>;
      const inflate = (value: unknown) => (typeof value === "string" ? value.repeat(3) : value);
      Object.assign(map, { set: (key: string, value: unknown) => set(key, inflate(value)) });
    });
    expect(checkLifecycle(history)["bytes on a line"]).toMatch(text);
  },
);
