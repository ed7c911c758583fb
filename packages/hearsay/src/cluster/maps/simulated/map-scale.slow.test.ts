/** What maps cost in larger clusters, on the wire. */
import { describe, expect, test } from "vitest";
import { hasTurn, sized } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { MEMBERSHIP_PRESETS } from "../../../gossip/swim/index.ts";
import { watchTraffic } from "../../../../../simulator/src/test/watch-traffic.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NODES = hasTurn(6) ? 150 : 30;
const ZONES = 3;

// The budgets of packets follow from docs/protocols/: directory.md, sessions.md, healing.md and
// crashes.md.
const { lan } = MEMBERSHIP_PRESETS;
/** Gossip, a probe with its indirect probes, and a summary of the maps with its reply. */
const DATAGRAMS_PER_SECOND =
  (lan.gossipNodes * 1000) / lan.gossipIntervalMs +
  ((2 + 4 * lan.indirectChecks) * 1000) / lan.probeIntervalMs +
  2;
/** A node dials one link for each level of the multicast tree, and accepts as many. */
const TREE_LEVELS = Math.log2(NODES);
/** Two each for the handshake, the hellos, the sessions' pongs, the first comparison, and the end. */
const CONNECTION_PACKETS = 10;
/** A node dials two watches, and accepts as many. */
const WATCHES = 2;

/** Counts all datagrams and segments. Nodes have their numbers in the order of their start, and their zones in turn. */
class Meter {
  packets = 0;
  datagrams = 0;
  bytes = 0;
  crossingBytes = 0;

  constructor() {
    const count = (from: number, to: number, bytes: number): void => {
      this.packets++;
      this.bytes += bytes;
      if (from % ZONES !== to % ZONES) this.crossingBytes += bytes;
    };
    watchTraffic("datagram", (from, to, bytes) => {
      this.datagrams++;
      count(from, to, bytes);
    });
    watchTraffic("segment", count);
  }

  async during(
    act: () => Promise<unknown>,
  ): Promise<Pick<Meter, "packets" | "datagrams" | "bytes" | "crossingBytes">> {
    this.packets = this.datagrams = this.bytes = this.crossingBytes = 0;
    await act();
    const { packets, datagrams, bytes, crossingBytes } = this;
    return { packets, datagrams, bytes, crossingBytes };
  }
}

interface Scene {
  readonly cluster: VirtualCluster;
  readonly nodes: HearsayNode[];
  readonly meter: Meter;
}

async function scenario(
  count: number,
  hasZones: boolean,
  tell: (scene: Scene) => Promise<void>,
): Promise<void> {
  const meter = new Meter();
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.5, 1.5] } });
  const act = async (): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const tags = hasZones ? { zone: `z${i % ZONES}` } : {};
      await cluster.launch({ name: `n${i}`, seeds: ["n0"], tags });
      await cluster.sleep(10);
    }
    await cluster.until(() => cluster.nodes.every((node) => node.members().length === count));
    await cluster.sleep("5s");
    await tell({ cluster, nodes: cluster.nodes, meter });
  };
  await cluster.run(act, { within: "1h" });
}

async function open(nodes: readonly HearsayNode[], name = "m"): Promise<void> {
  await Promise.all(nodes.map((node) => node.map(name).ready()));
}

test("three holders among many work as three among three", () =>
  scenario(hasTurn(4) ? 300 : 30, false, async ({ cluster, nodes }) => {
    const holders = nodes.slice(5, 8);
    await open(holders);
    for (const [i, writer] of holders.entries()) {
      await writer.map("m").set(`k${i}`, i, { copies: 1, timeoutMs: 20 });
      await cluster.until(() => holders.every((node) => node.map("m").has(`k${i}`)), {
        within: 20,
      });
    }
    expect(holders[0]?.map("m").view().holders.toSorted()).toEqual(["n6", "n7"]);
    const newcomers = nodes.slice(8);
    const sizes = newcomers.map((node) => open([node]).then(() => node.map("m").size));
    expect(new Set(await Promise.all(sizes))).toEqual(new Set([3]));
  }));

describe.each([10, NODES])("among %i holders", (count) => {
  test("each has a write within 20 ms, for at most its size and a half plus 100 bytes", () =>
    scenario(count, false, async ({ cluster, nodes, meter }) => {
      await open(nodes, "sessions");
      const maps = nodes.map((node) => node.map("sessions"));
      // Opens the connections.
      for (const map of maps) await map.set("first", 0, { copies: "all" });
      await cluster.sleep("2s");
      const idle = await meter.during(() => cluster.sleep(20 * 40));
      for (const [size, copies] of [
        [100, 0],
        [100, 1],
        [2000, 0],
      ] as const) {
        const { bytes } = await meter.during(async () => {
          for (let i = 0; i < 20; i++) {
            const [key, began] = [`${size} ${copies} ${i}`, cluster.now()];
            await maps[i % count]?.set(key, "x".repeat(size - key.length - 2), { copies });
            await cluster.sleep(began + 20 - cluster.now());
            expect(maps.filter((map) => !map.has(key))).toEqual([]);
            await cluster.sleep(20);
          }
        });
        expect((bytes - idle.bytes) / 20 / (count - 1)).toBeLessThan(1.5 * size + 100);
      }
    }));
});

test("opening a map on all nodes, a partition and a deployment cost each node a bounded rate", () =>
  scenario(NODES, false, async ({ cluster, nodes, meter }) => {
    // A whole second includes the delayed acknowledgements, however soon the maps are ready.
    const opening = await meter.during(() => Promise.all([open(nodes), cluster.sleep("1s")]));
    // Each node gets a multicast from each member, and acknowledges it. Each link of its tree costs
    // a connection, and the two sides of its session each end with an acknowledgement. The first
    // copy may need another connection.
    const connectionPackets = TREE_LEVELS * (CONNECTION_PACKETS + 2) + CONNECTION_PACKETS;
    expect(opening.packets / NODES).toBeLessThan(
      DATAGRAMS_PER_SECOND + 2 * NODES + connectionPackets,
    );
    const links = nodes.reduce((sum, node) => sum + node.stats().links, 0) / NODES;
    expect(links).toBeLessThan(3 * Math.log2(NODES));

    /** The most datagrams and the most segments in a second, for each node. */
    const busiestSecond = async (isFinished: () => boolean) => {
      const max = { datagrams: 0, segments: 0 };
      while (!isFinished()) {
        const { packets, datagrams } = await meter.during(() => cluster.sleep("1s"));
        max.datagrams = Math.max(max.datagrams, datagrams / NODES);
        max.segments = Math.max(max.segments, (packets - datagrams) / NODES);
      }
      return max;
    };
    const hasAll = (): boolean => cluster.nodes.every((node) => node.map("m").size === NODES);
    cluster.partition(nodes.slice(0, NODES / 2), nodes.slice(NODES / 2));
    for (const node of nodes) await node.map("m").set(node.name, "x".repeat(100));
    const partitionSeconds = 40;
    await cluster.sleep(partitionSeconds * 1000);
    // Streams deliver what the partition has held back. A node lost half of its 2 log₂ n peers, and
    // searched for each every 4 s, with one ping and through three relays, of which half were lost too.
    const stale = (await meter.during(async () => cluster.repair())).packets / NODES;
    expect(stale).toBeLessThan(TREE_LEVELS * (partitionSeconds / 4) * (1 + 3 / 2));
    const healing = await busiestSecond(hasAll);
    expect(healing.datagrams).toBeLessThan(DATAGRAMS_PER_SECOND);
    // Stale frames get resets, and must not be amplified. A node also dials its tree and its watches again,
    // exchanges state in one round of healing, and compares its map once.
    const dials = TREE_LEVELS + WATCHES + lan.reconnectNodes + 1;
    expect(healing.segments).toBeLessThan(stale + dials * CONNECTION_PACKETS);

    let isDeployed = false;
    const rate = busiestSecond(() => isDeployed);
    for (let i = 0; i < NODES; i += NODES / 10) {
      const batch = nodes.slice(i, i + NODES / 10).map(async (node) => {
        await node.close();
        const seeds = [`n${(i + NODES / 2) % NODES}`];
        await cluster.kill(node);
        const next = await cluster.launch({ name: node.name, seeds });
        await open([next]);
        expect(next.map("m").size).toBe(NODES);
      });
      await Promise.all([...batch, cluster.sleep("1s")]);
    }
    isDeployed = true;
    const deployment = await rate;
    const replacedPerSecond = NODES / 10;
    // The first multicast of a new process brings each node an `alive` claim.
    expect(deployment.datagrams).toBeLessThan(DATAGRAMS_PER_SECOND + replacedPerSecond);
    // The first multicast, its one repetition, and the multicast of the names each cost every node a copy,
    // the multicast's acknowledgement and the transport's.
    const multicastSegments = 3 * 3;
    // The peers of the old process dial substitutes, and the new process gets its 2 log₂ n links. The
    // hand-over, the check of the exit, the join and the first copy need one connection each. The
    // old process's watchers dial substitutes too, and the new process gets its watches.
    const connections = 2 * 2 * TREE_LEVELS + 4 + 3 * WATCHES;
    const connectionSegments = (connections * CONNECTION_PACKETS) / NODES;
    expect(deployment.segments).toBeLessThan(
      replacedPerSecond * (multicastSegments + connectionSegments),
    );
  }));

test("writes and multicasts bypass a replica that has failed", () =>
  scenario(20, false, async ({ cluster, nodes }) => {
    await open(nodes);
    const [writer, ...others] = nodes.map((node) => node.map("m"));
    for (const node of nodes.slice(1, 4)) await cluster.kill(node);
    cluster.pause("n4");
    const began = cluster.now();
    await writer?.set("k", 1, { copies: "all" });
    expect(cluster.now() - began).toBeLessThan(800);
    expect(others.slice(4).filter((map) => !map.has("k"))).toEqual([]);
  }));

test("idle maps cost a constant together, and a busy one is found among them", () =>
  scenario(3, false, async ({ cluster, nodes, meter }) => {
    const idleBytes = async (): Promise<number> => {
      await cluster.sleep("10s");
      return (await meter.during(() => cluster.sleep("10s"))).bytes / 10 / nodes.length;
    };
    await open(nodes, "0");
    const one = await idleBytes();
    const names = Array.from({ length: sized(200, 1000) }, (_, i) => `${i}`);
    await Promise.all(names.map((name) => open(nodes, name)));
    await cluster.sleep("10s");
    const many = await idleBytes();
    expect(many).toBeLessThan(one + 30);

    // A process that is killed leaves a write at one of the two others.
    const [a, b, c] = nodes as [HearsayNode, HearsayNode, HearsayNode];
    cluster.partition([a, b], [c]);
    await a.map("77").set("k", 1, { copies: 1 });
    await cluster.kill(a);
    cluster.repair();
    const { bytes } = await meter.during(() =>
      cluster.until(() => c.map("77").has("k"), { within: "5s" }),
    );
    expect(bytes).toBeLessThan(8000);
  }));

describe("with zones", () => {
  test("a write, and the contents for newcomers, cross into each other zone once", () =>
    scenario(NODES, true, async ({ cluster, nodes, meter }) => {
      const value = "x".repeat(60_000);
      // The first name of a node starts its directory, which the opening of `empty` does not repeat.
      await open(nodes, "earlier");
      await cluster.sleep("10s");
      const first = nodes.slice(0, 1);
      await open(first);
      await first[0]?.map("m").set("first", value);
      const opening = await meter.during(() => open(nodes));
      const idle = await meter.during(() => open(nodes, "empty"));
      const crossings = (opening.crossingBytes - idle.crossingBytes) / value.length;
      expect(crossings / (ZONES - 1)).toBeGreaterThan(0.8);
      expect(crossings / (ZONES - 1)).toBeLessThan(1.2);
      for (const copies of [0, 1, "all"] as const) {
        const { crossingBytes } = await meter.during(async () => {
          for (const node of nodes.slice(0, 5))
            await node.map("m").set(node.name, value, { copies });
          await cluster.sleep("1s");
        });
        expect(crossingBytes / value.length / 5 / (ZONES - 1)).toBeLessThan(1.2);
      }
    }));

  test("a copy is in another zone, unless that is silent", () =>
    scenario(4, true, async ({ cluster, nodes }) => {
      const [writer, far, , near] = nodes as [HearsayNode, HearsayNode, HearsayNode, HearsayNode];
      await open([writer, far, near]);
      cluster.pause(far, 300);
      await writer.map("m").set("k", 1, { copies: 1 });
      expect(far.map("m").get("k")).toBe(1);
      cluster.pause(far);
      await writer.map("m").set("k", 2, { copies: 1, timeoutMs: 1100 });
      await writer.map("m").set("k", 3, { copies: 1, timeoutMs: 10 });
      expect(near.map("m").get("k")).toBe(3);
    }));
});

test('copies: "all" holds while new holders join, which pass writes on', async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(Array.from({ length: 15 }, (_, i) => `n${i}`));
    const maps = nodes.map((node) => node.map("m"));
    await Promise.all(maps.map((map) => map.ready()));
    for (let j = 0; j < 4; j++) {
      await cluster.launch({ name: `j${j}`, seeds: [`n${j}`] }, (node) => void node.map("m"));
      for (let i = 0; i < 10; i++) {
        await maps[0]?.set(`${j} ${i}`, 1, { copies: "all" });
        expect(maps.filter((map) => !map.has(`${j} ${i}`))).toHaveLength(0);
        await cluster.sleep(25);
      }
      await cluster.sleep("2s");
    }
  });
});
