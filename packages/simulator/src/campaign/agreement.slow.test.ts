/** One runner means one, under overlapping faults; and each checker finds a planted fault. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, test, vi } from "vitest";
import { isNightly, SEED, seeds, sized } from "../../../../scripts/gate.mjs";
import { AgreementProtocol } from "../../../hearsay/src/coordination/agreement/protocol/index.ts";
import type { AgreementEvent } from "../../../hearsay/src/coordination/agreement/protocol/index.ts";
import { ClusterState } from "../../../hearsay/src/coordination/agreement/protocol/cluster-state.ts";
import { Group } from "../../../hearsay/src/coordination/agreement/api/group.ts";
import { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { ReplicatedMap } from "../../../hearsay/src/gossip/maps/api/map.ts";
import { HaltWatch } from "../../../hearsay/src/coordination/rings/api/halt-watch.ts";
import { Ring } from "../../../hearsay/src/coordination/rings/api/ring.ts";
import { VirtualCluster } from "../programs/index.ts";
import { jsonLinesOf } from "../test/agreement/linearizability.ts";
import { planOf } from "../test/agreement/plan.ts";
import { setupOf } from "../test/agreement/setup.ts";
import type { Setup } from "../test/agreement/setup.ts";
import { AgreementTrial } from "../test/agreement/trial.ts";
import type { Tally } from "../test/agreement/trial.ts";
import { runCampaign } from "./program-campaign.ts";
import { runTrial } from "./trial.ts";

const DAY_MS = 86_400_000;
/** They draw every policy, play every command, and include an orderly history. */
const GATE_SEEDS = 14;
/** A history of 100 nodes takes minutes, and one of 300 nodes can take hours. */
const MANY_NODES = Number(process.env["HEARSAY_NODES"] ?? 100);
/** A folder that gets the calls of each history. */
const HISTORIES = process.env["HEARSAY_HISTORIES"];
const COMMANDS =
  "kill pause partition cut repair clock drift restart reinstall replace add retire leave stop " +
  "close role weight arbiter coordinator disk loss slow reopen";

async function campaign(count: number, nodes: readonly [number, number], maxTries: number) {
  const tally: Tally = {};
  let last: AgreementTrial | undefined;
  const write = (): void => {
    if (HISTORIES === undefined || last === undefined) return;
    mkdirSync(HISTORIES, { recursive: true });
    const file = `${last.setup.seed}-${last.setup.nodes}-nodes.jsonl`;
    writeFileSync(join(HISTORIES, file), jsonLinesOf(last.calls));
  };
  const make = (seed: number): AgreementTrial => {
    write();
    return (last = new AgreementTrial(setupOf(seed, nodes), tally));
  };
  const plan = (seed: number): string => planOf(setupOf(seed, nodes));
  const options = { seeds: count, firstSeed: SEED, maxTries, plan };
  const { faults } = await runCampaign(make, options).finally(write);
  process.stdout.write(`agreement, ${nodes.join(" to ")} nodes: ${JSON.stringify(tally)}\n`);
  return { tally, faults };
}

afterEach(() => void vi.restoreAllMocks());

test(
  "never two act, lost memory is reported, and all work continues after the faults",
  async () => {
    const count = seeds(GATE_SEEDS, 300).length;
    const { tally, faults } = await campaign(count, [3, sized(4, 7)], 40);
    if (count < GATE_SEEDS) return;
    for (const name of COMMANDS.split(" ")) expect(faults[name], name).toBeGreaterThan(count / 50);
    expect(tally["no loss permitted: majority"]).toBeGreaterThan(0);
    for (const name of ["acquire", "add", "update", "take", "latest", "ticks", "reopened"]) {
      expect(tally[name], name).toBeGreaterThan(count);
    }
    // Rare cases need many histories.
    if (count < 200) return;
    for (const policy of ["listed-majority", "quorum", "oldest", "none", "arbiter"]) {
      expect(tally[`no loss permitted: ${policy}`], policy).toBeGreaterThan(0);
    }
    for (const name of ["majorityLost", "allGone", "forced", "memoryLost", "unknown"]) {
      expect(tally[name], name).toBeGreaterThan(0);
    }
  },
  DAY_MS,
);

test.runIf(isNightly)(
  `the same with ${MANY_NODES} nodes`,
  async () => {
    const { tally } = await campaign(seeds(0, 1).length, [MANY_NODES, MANY_NODES], 0);
    expect(tally["histories"]).toBe(1);
  },
  DAY_MS,
);

test.each([
  [
    "a coordinator without a policy never knew a voter",
    "cluster n1..n4 seed=952;run 3s;partition n3 | n4 | n2 | n1;run 4s;kill n4;retire n4;run 4s;" +
      "add x1;add x2;run 500ms;kill n2;run 500ms;add x3;run 500ms;kill n1;" +
      "partition n1 n4 | n2 n3 x1 x2 x3;kill x1;run 100ms",
  ],
  [
    "the last voter leaves after the others were removed",
    "cluster n1..n3 seed=1583;run 1500ms;kill n2 n3;retire n2 n3;role n1 idle",
  ],
  [
    "the last voter leaves after another has restarted",
    "cluster n1..n3 seed=1900;run 1500ms;reinstall n1;role n2 n3 idle;role n1 n3 idle",
  ],
  [
    "a voter dies just after it has returned under a new name",
    "cluster n1..n4 seed=2051;run 3s;disk n3 denied;replace n4 x2;run 800ms;kill x2;retire x2",
  ],
  [
    "all voters leave the ring and return, after another has stopped",
    "cluster n1..n4 seed=2681;run 3s;stop n1 n2 n4;run 3s;replace n1 x1;restart n2;restart n4;" +
      "run 2s;role n2 n3 n4 x1 idle;run 100ms;role n2 n3 n4 x1 worker;run 2s;" +
      "stop x1;retire x1;add x2;run 1s;stop n4;retire n4;add x3;run 1s;" +
      "stop n3;retire n3;add x4;run 1s;stop n2;retire n2;add x5;run 3s",
  ],
  [
    "a voter closes just after it has restarted from its disk",
    "cluster n1..n3 seed=20261526;run 1500ms;kill n2;retire n2;restart n3;run 250ms;stop n3",
  ],
  [
    "two voters close while they cannot tell the third",
    "cluster n1..n3 seed=77018;run 1500ms;close n2 n3;retire n2 n3;block tcp n3;leave n1;" +
      "run 500ms;restart n1;run 7000ms",
  ],
  [
    "a ring recovers with all its state and with a restarted member",
    "cluster n1..n3 seed=77111;run 3s;kill n2;retire n2;run 500ms;run 500ms;kill n3;run 2s",
  ],
  [
    "the only voters that know of a completed change of the view die",
    "cluster n1..n5 seed=91180;run 3s;add x1;run 500ms;kill n1;retire n1;run 500ms;" +
      "ring n1 n2 n3 n4 n5 x1;add x2;run 500ms;kill n2;clog n2 -> n4 for 1418ms;add x3;" +
      "run 500ms;kill n3;retire n3;run 500ms;add x4",
  ],
])("work goes on if %s", async (_, faults) => {
  const setup = setupOf(Number(/seed=(\d+)/u.exec(faults)![1]), [3, 7]);
  for (const hasList of [false, true]) {
    const trial = new AgreementTrial({ ...setup, hasList }, {});
    const report = await runTrial(trial, `${faults};calm;revive`.replaceAll(";", "\n"));
    expect(report, hasList ? "with a list" : "with seeds").not.toHaveProperty("error");
  }
});

test.each([
  ['an operator ends a halt of "none" after a leave beside a crash', 2_201_273],
  ["an operator ends a halt after a failed disk has left two voters, and one crashes", 2_201_428],
  ["a snapshot returns to an arbiter's ring that has started from empty", 2_201_546],
])("%s", async (_, seed) => {
  const setup = setupOf(seed, [3, 7]);
  expect(await runTrial(new AgreementTrial(setup, {}), planOf(setup))).not.toHaveProperty("error");
});

test("rows that only a reinstalled replica has do not change a value after the recovery", async () => {
  const plan =
    "cluster n1..n3 seed=30342;run 3s;stop n1;run 500ms;restart n1;run 500ms;stop n2;run 500ms;" +
    "restart n2;run 500ms;stop n3;run 500ms;restart n3;run 500ms;run 2500ms;isolate n3;run 7s;" +
    "restart n1;run 7s;pause n3 for 11250ms;run 7s;reinstall n1;run 4s;cut n2 -> n1;cut n2 -> n3;" +
    "run 10ms;drift n1 n2 8%;drift n3 -8%;run 7s;cut n2 -> n1 n3;run 0ms;reinstall n2;run 3ms;" +
    "drift n1 n3 4%;drift n2 -4%;run 0ms;run 8s;calm;revive";
  const tally: Tally = {};
  const trial = new AgreementTrial(setupOf(30_342, [3, 4]), tally);
  expect(await runTrial(trial, plan.replaceAll(";", "\n"))).not.toHaveProperty("error");
  expect(tally["majorityLost"]).toBe(1);
});

test("with an arbiter, the snapshot of a replaced leader restores a lost update", async () => {
  const plan =
    "cluster n1..n3 seed=770044;run 3s;stop n3;run 500ms;replace n3 x1;run 500ms;stop n2;run 500ms;" +
    "replace n2 x2;run 500ms;stop n1;run 500ms;replace n1 x3;run 3ms;partition n2 x1 | n1 n3 x2 x3;" +
    "run 2500ms;replace x2 x4;run 2500ms;cut n1 n2 x1 x3 -> n3 x2 x4;run 8600ms;stop x1;run 8500ms;" +
    "calm;revive";
  const trial = new AgreementTrial(setupOf(770_044, [3, 7]), {});
  expect(await runTrial(trial, plan.replaceAll(";", "\n"))).not.toHaveProperty("error");
});

test("a voter that returns from its disk does not act beside a ring bootstrapped meanwhile", async () => {
  const faults =
    "cluster n1..n5 seed=332;run 1500ms;stop n2 n3 n4 n5;run 1500ms;coordinator kill;add x2;calm;revive";
  const trial = new AgreementTrial({ ...setupOf(332, [3, 7]), policy: "majority" }, {});
  expect(await runTrial(trial, faults.replaceAll(";", "\n"))).not.toHaveProperty("error");
});

test("after a recovery, no waiter gets a lock with the token of a superseded grant", async () => {
  const setup = setupOf(10_171, [3, 4]);
  expect(await runTrial(new AgreementTrial(setup, {}), planOf(setup))).not.toHaveProperty("error");
});

test("with an arbiter, a member that has missed the end of the ring reports lost memory", async () => {
  // The pause takes the leadership from n1, which would otherwise keep the record and lose nothing.
  const faults =
    "cluster n1..n3 seed=65;run 3s;pause n1 for 4s;run 5s;partition n2 n3 | n1;run 20s;close n2 n3;run 3s;calm;revive;run 20s";
  const tally: Tally = {};
  const setup = { ...setupOf(65, [3, 7]), hasMap: true };
  const report = await runTrial(new AgreementTrial(setup, tally), faults.replaceAll(";", "\n"));
  expect(report).not.toHaveProperty("error");
  expect(tally["memoryLost"]).toBeGreaterThan(0);
});

test("a map resumes although a partitioned replica names a voter that has left since", async () => {
  const plan =
    "cluster n1..n6 seed=500907;run 3s;add x1;run 4s;partition n1 n2 | n3 n4 n5 n6 x1;run 10s;" +
    "leave n3;run 1s;leave n4;run 1s;leave n5;run 1s;leave n6;run 1s;leave x1;run 4s;" +
    "restart n3;replace n4 x2;restart n5;restart n6;restart x1;run 8s;calm;revive";
  const tally: Tally = {};
  const trial = new AgreementTrial(setupOf(500_907, [3, 7]), tally);
  expect(await runTrial(trial, plan.replaceAll(";", "\n"))).not.toHaveProperty("error");
  expect(tally["forced"]).toBeUndefined();
});

test("a leader that reopens its rings during a short partition shares no lock", async () => {
  const plan =
    "cluster n1..n4 seed=29;run 3s;coordinator isolate;coordinator reopen;run 2447ms;repair;run 2s;calm;revive";
  const tally: Tally = {};
  const trial = new AgreementTrial(setupOf(29, [3, 7]), tally);
  expect(await runTrial(trial, plan.replaceAll(";", "\n"))).not.toHaveProperty("error");
  expect(tally["reopened"]).toBe(1);
});

describe("a planted fault is found:", () => {
  const ONE_BY_ONE = ["n1", "n2", "n3"].map((name) => `isolate ${name};run 9s;repair;run 3s`);
  const TWO_DIE = ["kill n1 n2;retire n1 n2"];

  /** What the checkers say. */
  async function verdict(faults: readonly string[], own: Partial<Setup> = {}): Promise<string> {
    const plain = { policy: "majority", least: 1, latencyMs: [1, 5], hasMap: false } as const;
    const setup = { ...setupOf(1, [3, 3]), ...plain, hasDisks: false, hasList: false, ...own };
    const lines = ["cluster n1..n3 seed=1", "run 3s", ...faults, "calm", "revive"];
    const report = await runTrial(
      new AgreementTrial(setup, {}),
      lines.join(";").replaceAll(";", "\n"),
    );
    return "error" in report ? String(report.error) : "right";
  }

  function changeEvents(change: (event: AgreementEvent) => AgreementEvent | undefined): void {
    const { deliver } = Group.prototype;
    vi.spyOn(Group.prototype, "deliver").mockImplementation(function (this: Group, event) {
      const changed = change(event);
      if (changed !== undefined) deliver.call(this, changed);
    });
  }

  /** A tick runs again when a node asks for it a second time, as one node does after the faults. */
  function forgetTicks(only?: string): void {
    const { once } = Ring.prototype;
    const asked: [Ring, string][] = [];
    vi.spyOn(Ring.prototype, "once").mockImplementation(async function (this: Ring, key) {
      if (asked.some(([ring, tick]) => ring === this && tick === key)) return true;
      if (key === (only ?? key)) asked.push([this, key]);
      return once.call(this, key);
    });
  }

  test("none, if none is planted", async () => {
    expect(await verdict(ONE_BY_ONE, { hasMap: true })).toBe("right");
    expect(await verdict(TWO_DIE)).toBe("right");
    expect(await verdict(TWO_DIE, { hasList: true })).toBe("right");
  });

  test("keys are owned without a lease", async () => {
    vi.spyOn(AgreementProtocol.prototype, "mayAct").mockReturnValue(true);
    expect(await verdict(ONE_BY_ONE)).toContain("two own key");
  });

  test("work goes on without a lease", async () => {
    changeEvents((event) => ("why" in event && event.why === "leaseEnded" ? undefined : event));
    expect(await verdict(ONE_BY_ONE)).toContain("two act for");
  });

  test("a job goes on twice where two sides meet", async () => {
    changeEvents((event) => ("why" in event && event.why === "moved" ? undefined : event));
    const cut = ["partition n1 | n2 n3;run 20s"];
    expect(await verdict(cut, { policy: "all" })).toContain("the job has 2 runners");
  });

  test("tokens repeat", async () => {
    changeEvents((event) => (event.type === "claimGranted" ? { ...event, token: 7 } : event));
    expect(await verdict(ONE_BY_ONE)).toContain("has not grown");
  });

  test("each node runs each tick", async () => {
    vi.spyOn(Ring.prototype, "once").mockResolvedValue(true);
    expect(await verdict([])).toContain("ran twice");
  });

  test("a number is given twice", async () => {
    vi.spyOn(ReplicatedMap.prototype, "add").mockResolvedValue(1);
    expect(await verdict(["run 10s"], { hasMap: true })).toContain("not linearizable");
  });

  test("take() does not delete", async () => {
    vi.spyOn(ReplicatedMap.prototype, "take").mockImplementation(ReplicatedMap.prototype.latest);
    expect(await verdict(["run 10s"], { hasMap: true })).toContain("not linearizable");
  });

  test("a read is stale", async () => {
    vi.spyOn(ReplicatedMap.prototype, "latest").mockResolvedValue(undefined);
    expect(await verdict(["run 10s"], { hasMap: true })).toContain("not linearizable");
  });

  test("the machine throws", async () => {
    vi.spyOn(AgreementProtocol.prototype, "handleSession").mockImplementation(() => {
      throw new Error("BUG: planted");
    });
    expect(await verdict(["restart n1;run 1s"])).toContain("BUG: planted");
  });

  test("a quorum elects no second coordinator", async () => {
    const { handle } = AgreementProtocol.prototype;
    vi.spyOn(AgreementProtocol.prototype, "handle").mockImplementation(function (
      this: AgreementProtocol,
      input,
      ...rest
    ) {
      const message = input.type === "message" ? input.message : undefined;
      if (message?.type !== "canvass" || message.term < 2) handle.call(this, input, ...rest);
    });
    expect(await verdict(["coordinator kill;run 9s"])).toContain("a quorum has survived");
  });

  test("two act after a majority was lost", async () => {
    changeEvents((event) => ("why" in event && event.why === "leaseEnded" ? undefined : event));
    const faults = ["restart n1 n2;run 15s", ...ONE_BY_ONE];
    expect(await verdict(faults, { hasList: true })).toContain("two act for");
  });

  test("a number was given twice before a majority was lost", async () => {
    vi.spyOn(ReplicatedMap.prototype, "add").mockResolvedValue(1);
    const faults = ["run 10s", ...TWO_DIE];
    expect(await verdict(faults, { hasMap: true, hasList: true })).toContain("not linearizable");
  });

  test("one crash of three instances loses a tick, after staggered partitions", async () => {
    forgetTicks("t1");
    const faults = ["isolate n3;run 3s;isolate n2;run 3s;kill n1;retire n1"];
    expect(await verdict(faults, { hasList: true })).toContain("ran twice");
  });

  test("a tick that ran after a loss runs again", async () => {
    forgetTicks();
    expect(await verdict(TWO_DIE, { hasList: true })).toContain("ran twice");
  });

  test("a token falls in a recovery with a survivor and a small clock skew", async () => {
    const { calls: kills } = vi.spyOn(VirtualCluster.prototype, "kill").mock;
    changeEvents((event) => {
      const drop = kills.length * 1e13;
      return event.type === "claimGranted" ? { ...event, token: event.token - drop } : event;
    });
    expect(await verdict(["skew n1 1000", ...TWO_DIE], { hasList: true })).toContain(
      "has not grown",
    );
  });

  test("a loss brings back a value that was taken", async () => {
    const { take } = ReplicatedMap.prototype;
    const taken = new Map<string, unknown>();
    const { calls: kills } = vi.spyOn(VirtualCluster.prototype, "kill").mock;
    vi.spyOn(ReplicatedMap.prototype, "take").mockImplementation(async function (
      this: ReplicatedMap,
      key,
    ) {
      const value = await take.call(this, key);
      if (kills.length === 0 && key.startsWith("token")) taken.set(key, value);
      return value ?? taken.get(key);
    });
    const faults = ["run 10s", ...TWO_DIE];
    expect(await verdict(faults, { hasMap: true, hasList: true })).toContain("taken twice");
  });

  test("lost memory is not reported", async () => {
    const { on } = HearsayNode.prototype;
    vi.spyOn(HearsayNode.prototype, "on").mockImplementation(function (
      this: HearsayNode,
      type,
      listener,
    ) {
      const filtered = (event: never): void => {
        const { error } = event as { error?: { code?: string } };
        if (error?.code !== "ERR_MEMORY_LOST") listener(event);
      };
      return on.call(this, type, filtered as never);
    });
    const faults = ["isolate n3;run 9s", ...TWO_DIE];
    expect(await verdict(faults, { hasList: true })).toContain("n3 reports no lost memory");
  });

  test("evidence of an exit is ignored", async () => {
    vi.spyOn(ClusterState.prototype, "exitedAt").mockReturnValue(undefined);
    expect(await verdict(TWO_DIE, { hasList: true })).toContain("no operator should be needed");
  });

  test("a halt is silent", async () => {
    vi.spyOn(HaltWatch.prototype, "set").mockImplementation(() => {});
    expect(await verdict(TWO_DIE)).toContain("reports no halt");
  });

  test("forceLeave does not reach the rings", async () => {
    vi.spyOn(ClusterState.prototype, "dismiss").mockImplementation(() => {});
    expect(await verdict(TWO_DIE)).toContain("after forceLeave");
  });
});
