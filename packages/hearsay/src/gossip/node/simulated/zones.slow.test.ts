/** `createGossip({ zone })`, as an application uses it, in virtual time. */
import { expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { between } from "../../../entry/sim.ts";
import { fill, launch, namesOf, simulated } from "../test/gossip-maps.ts";
import type { MapNode } from "../test/gossip-maps.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

type ZonedNode = MapNode & { readonly zone: string };

/** Starts a node for each letter, which names its zone; "-" stands for none. Zones are 40 ms apart. */
async function form(cluster: VirtualCluster, zones: string): Promise<ZonedNode[]> {
  const nodes: ZonedNode[] = [];
  for (const zone of zones) {
    const node = await launch(cluster, `n${nodes.length}`, zone === "-" ? {} : { zone });
    nodes.push({ ...node, zone });
  }
  cluster.links.setLatency(40);
  for (const zone of new Set(zones)) {
    const names = namesOf(inZones(nodes, zone));
    cluster.links.setLatency(1, between(names, names));
  }
  await cluster.sleep("40s");
  return nodes;
}

function inZones(nodes: ZonedNode[], zones: string): ZonedNode[] {
  return nodes.filter(({ zone }) => zones.includes(zone));
}

function linksBetween(from: ZonedNode[], to: ZonedNode[]): number {
  const names = namesOf(to);
  return from.flatMap(({ gossip }) => gossip.peers()).filter(({ name }) => names.includes(name))
    .length;
}

/** Publishes on one node of each zone, and expects each message once on every node. */
async function expectDelivery(cluster: VirtualCluster, nodes: ZonedNode[], within: string) {
  const topic = `at ${cluster.now()}`;
  const received = nodes.map(({ gossip }) => {
    const values: string[] = [];
    gossip.topic<string>(topic).subscribe(({ value }) => values.push(value));
    return values;
  });
  const publishers = new Map(nodes.map(({ zone, gossip }) => [zone, gossip]));
  for (const [zone, gossip] of publishers) await gossip.topic(topic).publish(zone);
  await cluster.sleep(within);
  expect(received.map((values) => values.sort())).toEqual(
    nodes.map(() => [...publishers.keys()].sort()),
  );
}

test(
  "few links and payloads cross zones, and no message takes a detour",
  simulated(async (cluster) => {
    const nodes = await form(cluster, "abc".repeat(sized(12, 40)));
    for (const [from, to] of ["ab", "bc", "ca"]) {
      const links = linksBetween(inZones(nodes, from!), inZones(nodes, to!));
      expect(links).toBeGreaterThanOrEqual(2);
      expect(links).toBeLessThanOrEqual(5);
    }
    const arrivals = new Map<ZonedNode, number>();
    for (const node of nodes)
      node.gossip.topic("t").subscribe(() => arrivals.set(node, cluster.now()));
    const crossed = () =>
      nodes.reduce((sum, { gossip }) => sum + gossip.stats().crossZoneBytesSent, 0);
    const publish = async (bytes: number) => {
      await nodes[3]!.gossip.topic("t").publish("x".repeat(bytes));
      await cluster.sleep(400);
    };
    for (let i = 0; i < 5; i++) await publish(1);
    const [before, since] = [crossed(), cluster.now()];
    arrivals.clear();
    await publish(10_000);
    expect((crossed() - before) / 10_000).toBeGreaterThan(2);
    expect((crossed() - before) / 10_000).toBeLessThan(10);
    expect(arrivals.size).toBe(nodes.length);
    for (const [{ zone }, at] of arrivals) expect(at - since).toBeLessThan(zone === "a" ? 10 : 60);
  }),
);

test(
  "the overlay heals after the loss of the seed and of every node that links two zones",
  simulated(async (cluster) => {
    const nodes = await form(cluster, "ab".repeat(16));
    await cluster.kill("n0");
    await cluster.sleep("2m");
    const rest = nodes
      .slice(1)
      .filter((node) => linksBetween([node], inZones(nodes, node.zone === "a" ? "b" : "a")) === 0);
    expect(new Set(rest.map(({ zone }) => zone)).size).toBe(2);
    await Promise.all(
      nodes
        .slice(1)
        .filter((node) => !rest.includes(node))
        .map(({ name }) => cluster.kill(name)),
    );
    await expectDelivery(cluster, rest, "15s");
  }),
);

test(
  "the overlay heals after the loss of the seed's zone, and when a zone returns",
  simulated(async (cluster) => {
    const nodes = await form(cluster, "abc".repeat(8));
    await Promise.all(inZones(nodes, "a").map(({ name }) => cluster.kill(name)));
    await expectDelivery(cluster, inZones(nodes, "bc"), "15s");
    cluster.partition(namesOf(inZones(nodes, "b")), namesOf(inZones(nodes, "c")));
    await cluster.sleep("2m");
    cluster.repair();
    await expectDelivery(cluster, inZones(nodes, "bc"), "15s");
  }),
);

test.each([
  ["zones of one node", "abcdefghijklmnop"],
  ["a zone of one node among large zones", `${"abc".repeat(7)}d`],
  ["more zones than a zone has links", "abcdefghijkl".repeat(2)],
  ["nodes without a zone", "-ab".repeat(8)],
])("the overlay delivers and settles with %s", (_, zones) =>
  simulated(async (cluster) => {
    const nodes = await form(cluster, zones);
    await expectDelivery(cluster, nodes, "2s");
    await cluster.sleep("2m");
    let changes = 0;
    for (const { gossip } of nodes) gossip.on("neighbourDown", () => changes++);
    await expectDelivery(cluster, nodes, "30s");
    expect(changes).toBeLessThan(nodes.length);
  })(),
);

test(
  "maps and aggregates span zones, and a new zone gets a complete first copy",
  simulated(async (cluster) => {
    const size = sized(12, 60);
    const nodes: MapNode[] = await form(cluster, "ab".repeat(size));
    await fill(nodes[1]!, 50);
    await cluster.sleep("1s");
    expect(nodes.map(({ map }) => map.size)).toEqual(nodes.map(() => 50));
    const copies: Promise<number>[] = [];
    for (let i = 0; i < size; i++) {
      const node = await launch(cluster, `c${i}`, { zone: "c" });
      copies.push(node.map.ready().then(() => node.map.size));
      nodes.push(node);
    }
    expect(await Promise.all(copies)).toEqual(copies.map(() => 50));
    await cluster.sleep("30s");
    // The values differ by zone, so averaging within each zone would give a wrong mean.
    const loads = nodes.map(({ gossip, name }) =>
      gossip.aggregate("load", () => (name.startsWith("c") ? 3 : 0)),
    );
    await Promise.all(loads.map((load) => load.next()));
    for (const { mean, count = NaN } of loads) {
      expect(mean).toBeCloseTo(1, 1);
      expect(count / nodes.length).toBeCloseTo(1, 1);
    }
    expect(nodes.flatMap(({ troubles }) => troubles)).toEqual([]);
  }),
);

test.each([
  ["aa", 0],
  ["ab", 1],
  ["--", 0],
])("stats() counts the bytes that leave the zone: %s", (zones, share) =>
  simulated(async (cluster) => {
    const nodes = await form(cluster, zones);
    const before = nodes.map(({ gossip }) => gossip.stats());
    await expectDelivery(cluster, nodes, "30s");
    for (const [i, { totalBytesSent, crossZoneBytesSent }] of before.entries()) {
      const now = nodes[i]!.gossip.stats();
      expect(
        (now.crossZoneBytesSent - crossZoneBytesSent) / (now.totalBytesSent - totalBytesSent),
      ).toBe(share);
    }
  })(),
);

test.each([
  { zone: "" },
  { zone: "a", protocol: "push" },
  { zone: "a", protocol: "pull" },
  { zone: "a", protocol: "pushpull" },
] as const)("a zone needs a name and Plumtree: %o", (options) => {
  expect(() => new VirtualCluster({ seed: 1 }).createGossip({ name: "a", ...options })).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", message: expect.stringContaining("zone") }),
  );
});

test(
  "letter case and surrounding white space do not make another zone",
  simulated(async (cluster) => {
    const nodes: MapNode[] = [];
    for (const zone of ["eu-1", "EU-1", "eu-1\n", " Eu-1"]) {
      nodes.push(await launch(cluster, `n${nodes.length}`, { zone }));
    }
    await cluster.sleep("20s");
    const crossed = () => nodes.map(({ gossip }) => gossip.stats().crossZoneBytesSent);
    const before = crossed();
    await fill(nodes[1]!, 1);
    await cluster.sleep("5s");
    expect(nodes.map(({ map }) => map.size)).toEqual([1, 1, 1, 1]);
    expect(crossed()).toEqual(before);
  }),
);
