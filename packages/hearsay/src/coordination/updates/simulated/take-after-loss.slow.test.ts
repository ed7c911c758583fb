import { describe, expect, test } from "vitest";
import { VirtualArbiter, VirtualCluster } from "../../../../../simulator/src/programs/index.ts";
import type { CommonOptions } from "../../../../../simulator/src/programs/index.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import type { MapOptions } from "../../../gossip/maps/api/open-options.ts";

const NAMES = ["a", "b", "c"];
const DISKS: CommonOptions = { maps: { snapshots: "data" } };

interface Setting {
  readonly node?: CommonOptions;
  readonly map?: MapOptions<string>;
  readonly hasArbiter?: boolean;
}

/** Instances that open the map "tokens" at each start. */
class Instances {
  readonly cluster = new VirtualCluster({ seed: 1 });
  readonly arbiter = new VirtualArbiter(this.cluster);
  readonly codes: string[] = [];
  readonly causes: unknown[] = [];
  readonly #maps = new Map<string, ReplicatedMap<string>>();
  readonly #setting: Setting;

  constructor(setting: Setting) {
    this.#setting = setting;
  }

  at(name: string): ReplicatedMap<string> {
    return this.#maps.get(name)!;
  }

  async start(...names: string[]): Promise<void> {
    const { node: options, map, hasArbiter } = this.#setting;
    await this.cluster.form(names, { discovery: "auto", ...options }, (node, platform) => {
      node.on("trouble", ({ error }) => this.codes.push(error.code));
      node.on("trouble", ({ error }) => this.causes.push(error.received));
      const policy = hasArbiter ? { arbiter: this.arbiter.client(node, platform) } : "majority";
      this.#maps.set(node.name, node.map<string>("tokens", { ...map, policy }));
    });
    for (const name of names) await this.at(name).ready();
  }

  async kill(...names: string[]): Promise<void> {
    await Promise.all(names.map((name) => this.cluster.kill(name)));
  }

  async restart(...names: string[]): Promise<void> {
    await Promise.all(names.map((name) => this.cluster.restart(name)));
    await this.cluster.sleep("15s");
  }

  /** Stores one token with `update` and one with `set`, and waits for the next snapshot. */
  async issue(name: string, key: string): Promise<void> {
    await this.at(name).update(`${key} updated`, () => "ann");
    await this.at(name).set(`${key} set`, "bob");
    await this.cluster.sleep("6s");
  }

  redeem(name: string, key: string): Promise<unknown[]> {
    return Promise.all([`${key} updated`, `${key} set`].map((one) => this.at(name).take(one)));
  }

  /** Enough updates for a checkpoint, which removes the tokens from the replicated state. */
  async compact(name: string): Promise<void> {
    const large = (): string => "x".repeat(7000);
    for (let i = 0; i < 6; i++) await this.at(name).update(`large ${i}`, large);
    await this.cluster.sleep("2s");
  }
}

async function expectValid(all: Instances, name: string, key: string): Promise<void> {
  expect(await all.redeem(name, key)).toEqual(["ann", "bob"]);
}

/** Only `take` refuses the values, and it does not delete them. */
async function expectRefused(all: Instances, name: string, key: string): Promise<void> {
  expect(await all.redeem(name, key)).toEqual([undefined, undefined]);
  expect(all.causes).toContain("takeRefused");
  expect(await all.at(name).latest(`${key} updated`)).toBe("ann");
  expect(await all.at(name).latest(`${key} set`)).toBe("bob");
}

function run(setting: Setting, body: (all: Instances) => Promise<void>): Promise<void> {
  const all = new Instances(setting);
  return all.cluster.run(() => body(all));
}

function sharedSnapshots(): CommonOptions {
  const files = new Map<string, Uint8Array>();
  return {
    maps: {
      snapshots: {
        isExclusive: false,
        maps: async () => [...files.keys()],
        read: async (name) => files.get(name),
        write: async (name, pieces) => {
          files.set(name, Uint8Array.from(Array.from(pieces, (piece) => [...piece]).flat()));
        },
      },
    },
  };
}

describe("take refuses the older tokens, and gives newer tokens", () => {
  test.each<[string, Setting]>([
    ["last-writer-wins", { node: DISKS }],
    ["observed-remove", { node: DISKS, map: { conflict: "observed-remove" } }],
    ["short keys", { node: { maps: { snapshots: "data", limits: { maxKeyBytes: 12 } } } }],
  ])("after a recovery, a checkpoint and a restart: %s", (_, setting) =>
    run(setting, async (all) => {
      await all.start(...NAMES);
      await all.issue("a", "old");
      await all.kill("c");
      await all.cluster.sleep("3s");
      await expectValid(all, "a", "old");
      await all.kill("a", "b");
      await all.restart("c");
      for (const name of ["a", "b"]) await all.cluster.node("c").forceLeave(name);
      await all.cluster.sleep("15s");
      await expectRefused(all, "c", "old");
      await all.issue("c", "new");
      await all.compact("c");
      await all.cluster.node("c").close();
      await all.restart("c");
      await expectRefused(all, "c", "old");
      await expectValid(all, "c", "new");
    }),
  );

  test("after a restart from a shared snapshot", () =>
    run({ node: sharedSnapshots() }, async (all) => {
      await all.start(...NAMES);
      await all.issue("a", "old");
      await expectValid(all, "a", "old");
      await all.kill(...NAMES);
      await all.restart(...NAMES);
      await expectRefused(all, "b", "old");
      await all.issue("c", "new");
      await expectValid(all, "b", "new");
    }));

  test("if the snapshot has only a token from before the ring's bootstrap", () =>
    run({}, async (all) => {
      await all.cluster.form(["a"], { discovery: "auto", ...sharedSnapshots() });
      await all.cluster.node("a").map("tokens").set("early", "ann");
      const tokens = () => all.cluster.node("a").map("tokens", { policy: "majority" });
      await all.cluster.sleep("6s");
      expect(await tokens().take("early")).toBe("ann");
      await all.kill("a");
      await all.restart("a");
      expect([await tokens().take("early"), tokens().get("early")]).toEqual([undefined, "ann"]);
    }));

  test("after a partitioned leader has lost its arbiter", () =>
    run({ hasArbiter: true }, async (all) => {
      await all.start(...NAMES);
      await all.issue("a", "old");
      const leader = all.cluster.node("a").rings()[0]!.coordinator!;
      const others = NAMES.filter((name) => name !== leader);
      all.cluster.partition([leader], others);
      await expectValid(all, leader, "old");
      all.arbiter.cutOff.add(leader);
      await all.cluster.sleep("20s");
      expect(all.codes).toContain("ERR_MEMORY_LOST");
      await expectRefused(all, others[0]!, "old");
      await all.issue(others[0]!, "new");
      await expectValid(all, others[1]!, "new");
    }));

  test("if the survivor's clock is behind", () =>
    run({}, async (all) => {
      await all.start(...NAMES);
      for (const name of ["a", "b"]) all.cluster.stepClock(name, "50s");
      await all.issue("a", "old");
      all.cluster.partition(["a", "b"], ["c"]);
      await all.cluster.sleep("3s");
      await expectValid(all, "a", "old");
      await all.kill("a", "b");
      all.cluster.repair();
      await all.cluster.sleep("10s");
      await expectRefused(all, "c", "old");
      await all.issue("c", "new");
      await expectValid(all, "c", "new");
    }));
});

describe("tokens stay valid", () => {
  test.each<[string, Setting]>([
    ["in memory", {}],
    ["with disks", { node: DISKS }],
    ["with shared snapshots", { node: sharedSnapshots() }],
    ["with an arbiter", { hasArbiter: true }],
  ])("when a single instance is replaced as soon as its successor is ready, %s", (_, setting) =>
    run(setting, async (all) => {
      await all.start("a");
      await all.issue("a", "old");
      await all.start("b");
      await all.cluster.node("a").close();
      await all.compact("b");
      await all.start("c");
      await all.cluster.node("b").close();
      await expectValid(all, "c", "old");
    }),
  );

  test.each(["close together", "close in turn", "crash"])(
    "when all instances with disks %s",
    (how) =>
      run({ node: DISKS }, async (all) => {
        await all.start(...NAMES);
        await all.issue("a", "old");
        await all.compact("a");
        const nodes = [...all.cluster.nodes];
        if (how === "crash") await all.kill(...NAMES);
        else if (how === "close together") await Promise.all(nodes.map((node) => node.close()));
        else for (const node of nodes) await node.close();
        for (const name of NAMES) await all.restart(name);
        await expectValid(all, "b", "old");
      }),
  );
});

test("tokens stay valid if only one instance opens the map again after a restart with disks", () =>
  run({}, async ({ cluster }) => {
    const tokens = (name: string) => cluster.node(name).map("tokens", { policy: "majority" });
    const nodes = await cluster.form(NAMES, { discovery: "auto", ...DISKS });
    for (const name of NAMES) await tokens(name).update(name, () => "ann");
    for (let i = 0; i < 6; i++) await tokens("a").update(`large ${i}`, () => "x".repeat(7000));
    await cluster.sleep("2s");
    await Promise.all(nodes.map((node) => node.close()));
    await Promise.all(NAMES.map((name) => cluster.restart(name)));
    await cluster.sleep("2s");
    expect(await tokens("a").take("a")).toBe("ann");
  }));

test.each([
  ["the last replica", "b", "ann"],
  ["a replica that has closed together with it", "a", "ann"],
  ["an instance that was never a replica", "c", undefined],
])("after all replicas with disks have closed the map, %s opens it", (_, name, expected) =>
  run({}, async ({ cluster }) => {
    const causes: unknown[] = [];
    const tokens = (at: string) => cluster.node(at).map("tokens", { policy: "majority" });
    await cluster.form(NAMES, { discovery: "auto", ...DISKS }, (node) => {
      node.on("trouble", ({ error }) => causes.push(error.received));
    });
    for (const at of ["a", "b"]) await tokens(at).update(at, () => "ann");
    await cluster.sleep("2s");
    for (const at of ["a", "b"]) await tokens(at).close();
    await cluster.sleep("15s");
    expect(await tokens(name).take("b")).toBe(expected);
    expect(causes).toEqual(expected === undefined ? ["takeRefused"] : []);
  }),
);

test("a replica that another replica has outlived continues a closed map, but refuses its tokens", () =>
  run({}, async ({ cluster }) => {
    const causes: unknown[] = [];
    const tokens = (at: string) => cluster.node(at).map("tokens", { policy: "majority" });
    await cluster.form(NAMES, { discovery: "auto", ...DISKS }, (node) => {
      node.on("trouble", ({ error }) => causes.push(error.received));
    });
    await tokens("a").update("a", () => "ann");
    await tokens("b").ready();
    await cluster.sleep("2s");
    await tokens("a").close();
    await cluster.sleep("2s");
    await tokens("b").update("b", () => "bob");
    await tokens("b").close();
    await cluster.sleep("15s");
    expect([await tokens("a").latest("b"), await tokens("a").take("b")]).toEqual([
      "bob",
      undefined,
    ]);
    expect(causes).toEqual(["restarted", "takeRefused"]);
  }));

test("with an arbiter, a returning leader restores lost updates, but replaces no later write", () =>
  run({ hasArbiter: true }, async (all) => {
    await all.start("a", "b");
    await all.issue("a", "old");
    const old = all.cluster.node("a").rings()[0]!.coordinator!;
    const next = old === "a" ? "b" : "a";
    all.cluster.partition([old], [next]);
    for (const key of ["x", "y"]) await all.at(old).update(key, () => "lost");
    all.arbiter.cutOff.add(old);
    await all.cluster.sleep("20s");
    expect(await all.at(next).latest("x")).toBeUndefined();
    await all.at(next).update("y", () => "new");
    all.cluster.repair();
    await all.cluster.until(() => all.at(next).has("x") && all.at(old).get("y") === "new");
    expect(await all.at(next).latest("x")).toBe("lost");
    expect(await all.at(next).latest("y")).toBe("new");
    expect(await all.at(next).take("x")).toBeUndefined();
  }));
