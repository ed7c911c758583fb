/** A wrong clock is harmless for the keys of a map, or is reported. */
import { describe, expect, onTestFinished, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import { around } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

const HOUR_MS = 3_600_000;
const HALF_HOUR = { ttlMs: HOUR_MS / 2 };

const named = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);

class Stage {
  readonly cluster: VirtualCluster;
  readonly maps = new Map<string, ReplicatedMap<string>>();
  /** The messages of `ERR_CLOCK`, by node. */
  readonly reports = new Map<string, string[]>();
  readonly #api: "createNode" | "createGossip";
  readonly #hasZones: boolean;

  constructor(api: "createNode" | "createGossip", seed = 1, hasZones = false) {
    this.#api = api;
    this.#hasZones = hasZones;
    this.cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 3] } });
    onTestFinished(() => this.cluster.close());
  }

  get sizes(): number[] {
    return [...new Set(Array.from(this.maps.values(), ({ size }) => size))];
  }

  get reporters(): string[] {
    return [...this.reports.keys()].toSorted();
  }

  map(name: string): ReplicatedMap<string> {
    return this.maps.get(name)!;
  }

  /** Starts nodes at the same time. The first letter of a name is the zone of a gossip node. */
  async start(names: string[], offMs = 0): Promise<void> {
    await Promise.all(names.map((name) => this.#start(name, offMs)));
  }

  async #start(name: string, offMs: number): Promise<void> {
    const zone = this.#hasZones ? { zone: name.slice(0, 1) } : {};
    const onTrouble = ({ error }: { error: Error & { code?: string } }): void => {
      if (error.code === "ERR_CLOCK")
        this.reports.set(name, [...(this.reports.get(name) ?? []), error.message]);
    };
    const open = () => {
      if (this.#api === "createNode") {
        const node = this.cluster.createNode({ name, discovery: "auto" });
        node.on("trouble", onTrouble);
        return { node, map: () => node.map<string>("keys") };
      }
      const node = this.cluster.createGossip({ name, discovery: "kubernetes", ...zone });
      node.on("trouble", onTrouble);
      return { node, map: () => node.map<string>("keys") };
    };
    const { node, map } = open();
    this.cluster.stepClock(name, offMs);
    this.maps.set(name, map());
    await node.start();
    await this.map(name).ready();
  }

  step(names: string[], ms: number): void {
    for (const name of names) this.cluster.stepClock(name, ms);
  }

  /** Each node renews its own key, as in a service registry. */
  async renew(names: string[], ttlMs: number, forMs: number): Promise<void> {
    for (let ms = 0; ms < forMs; ms += ttlMs / 4) {
      for (const name of names) await this.map(name).set(name, "up", { ttlMs });
      await this.cluster.sleep(ttlMs / 4);
    }
  }
}

test.for(["plumtree", "pushpull"] as const)(
  "a clock that jumps before the cluster's first map does not extend a key's life: %s",
  (protocol) => {
    const { cluster } = new Stage("createGossip");
    return cluster.run(async () => {
      const nodes = ["a", "b"].map((name) =>
        cluster.createGossip({ name, protocol, seeds: ["a"] }),
      );
      await Promise.all(nodes.map((node) => node.start()));
      await cluster.sleep("5s");
      cluster.stepClock("b", HOUR_MS);
      await nodes[1]!.map("keys").set("k", "v", { ttlMs: 10_000 });
      const values = () => nodes.map((node) => node.map("keys").get("k"));
      await cluster.until(() => values().every((value) => value === "v"));
      await cluster.sleep("15s");
      expect(values()).toEqual([undefined, undefined]);
    });
  },
);

describe.for(["createGossip", "createNode"] as const)("%s", (api) => {
  const [RIGHT, WRONG] = [[...named("a", 4), ...named("b", 4)], named("c", 4)];
  // A member learns only the clocks of its random partners, about two in a second.
  const VOTE_MS = api === "createGossip" ? 15_000 : 60_000;

  test.for(seeds(2, 100))("four wrong clocks among twelve expire no key: seed %i", (seed) => {
    const stage = new Stage(api, seed, seed % 2 === 1);
    const { cluster } = stage;
    return cluster.run(async () => {
      await stage.start(RIGHT);
      await cluster.sleep("5s");
      await stage.map("a0").set("k", "v", HALF_HOUR);
      await stage.start(WRONG, HOUR_MS);
      await cluster.sleep("10s");
      expect([stage.sizes, stage.reporters]).toEqual([[1], WRONG]);
      cluster.partition(RIGHT, WRONG);
      await cluster.sleep("70s");
      expect(stage.sizes).toEqual([1]);
      cluster.repair();
      stage.step(WRONG, -HOUR_MS);
      await stage.start(["c-later"]);
      await cluster.sleep("10s");
      expect([stage.sizes, stage.reporters]).toEqual([[1], WRONG]);
    });
  });

  test.for(seeds(1, 50))("most nodes outvote the four that started first: seed %i", (seed) => {
    const stage = new Stage(api, seed, seed % 2 === 1);
    return stage.cluster.run(async () => {
      await stage.start(WRONG, -HOUR_MS);
      await stage.start(RIGHT);
      await stage.cluster.sleep(VOTE_MS);
      await stage.map("c0").set("k", "v", HALF_HOUR);
      stage.step(WRONG, HOUR_MS);
      await stage.cluster.sleep("15s");
      expect(stage.sizes).toEqual([1]);
    });
  });

  test("a step of all clocks becomes the time of the cluster", () => {
    const stage = new Stage(api);
    return stage.cluster.run(async () => {
      await stage.start([...RIGHT, ...WRONG]);
      await stage.map("a0").set("k", "v", HALF_HOUR);
      await stage.cluster.sleep("5s");
      stage.step([...RIGHT, ...WRONG], HOUR_MS);
      await stage.cluster.sleep(VOTE_MS);
      expect(stage.sizes).toEqual([0]);
    });
  });

  test("keys that a fast clock has expired return when it is corrected", () => {
    const stage = new Stage(api);
    return stage.cluster.run(async () => {
      // A third replica would correct the fast clock.
      await stage.start(["a"]);
      await stage.start(["fast"], 55_000);
      await stage.map("a").set("k", "v", { ttlMs: 50_000 });
      await stage.cluster.sleep("3s");
      expect(stage.map("fast").size).toBe(0);
      stage.step(["fast"], -55_000);
      await stage.cluster.sleep("10s");
      expect(stage.sizes).toEqual([1]);
      await stage.cluster.sleep("40s");
      expect(stage.sizes).toEqual([0]);
    });
  });

  test.for([
    [35_000, 30_000, "35 s ahead of"],
    [-35_000, 30_000, "35 s behind"],
    [16_000, 30_000, "16 s ahead of"],
    [-6000, 4000, "6 s behind"],
    [14_000, 30_000, undefined],
    [4900, 4000, undefined],
  ] as const)("a clock that is off by %i ms, with lives of %i ms: %s", ([offMs, ttlMs, words]) => {
    const stage = new Stage(api);
    return stage.cluster.run(async () => {
      await stage.start(named("a", 3));
      await stage.start(["wrong"], offMs);
      await stage.renew(named("a", 3), ttlMs, 90_000);
      if (words === undefined) expect(stage.reporters).toEqual([]);
      else expect(stage.reports.get("wrong")).toEqual([expect.stringContaining(words)]);
    });
  });

  test("pauses, slow links and old rows cause no report", () => {
    const stage = new Stage(api);
    const { cluster } = stage;
    return cluster.run(async () => {
      await stage.start(["a", "b", "c"]);
      for (const ms of [8000, 20_000, 70_000]) {
        cluster.pause("c", ms);
        await stage.renew(["a", "b"], 4000, ms + 2000);
      }
      cluster.links.setBandwidth(256_000, around("c"));
      for (const key of named("large", 20)) await stage.map("a").set(key, "x".repeat(50_000));
      await stage.renew(["a", "b"], 4000, 60_000);
      await stage.start(["late"]);
      await cluster.sleep("30s");
      expect([stage.map("late").size, stage.reporters]).toEqual([20, []]);
    });
  });
});
