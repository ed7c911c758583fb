/** The cost of a job or a ring does not depend on the other rings of its node. */
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { AgreementProtocol } from "../../agreement/protocol/index.ts";
import { Ring } from "../../rings/api/ring.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const NAMES = ["a", "b", "c"];

async function start(hasDatabase = false): Promise<VirtualCluster> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 2] } });
  onTestFinished(() => (vi.restoreAllMocks(), cluster.close()));
  await cluster.form(NAMES, hasDatabase ? { database: new VirtualDatabase(cluster) } : {});
  await cluster.sleep("10s");
  return cluster;
}

const USES = {
  jobs: (node: HearsayNode, name: string) =>
    node.single(name, async ({ signal }) => void (await once(signal, "abort"))),
  ticks: (node: HearsayNode, name: string) => node.ring(name).once("tick"),
  "quorum rings": (node: HearsayNode, name: string) => node.ring(name, { policy: "majority" }),
};

test.each([
  ["jobs", false],
  ["ticks", false],
  ["quorum rings", false],
  ["jobs", true],
] as const)(
  "idle %s share one exchange for each leader and follower (database: %s)",
  async (use, hasDatabase) => {
    const cluster = await start(hasDatabase);
    // The rings start at different times, so their heartbeats are not aligned at first.
    for (let i = 0; i < 12; i++) {
      for (const node of cluster.nodes) void USES[use](node, `ring ${i}`);
      await cluster.sleep(70);
    }
    await cluster.sleep("8s");
    const inputs = vi.spyOn(AgreementProtocol.prototype, "handle");
    await cluster.sleep("2s");
    const messages = inputs.mock.calls.filter(([input]) => input.type === "message");
    const views = cluster.nodes[0]!.rings();
    const leaders = new Set(views.map(({ coordinator }) => coordinator));
    // Each leader has two followers, and four exchanges of two messages with each of them.
    expect(messages.length).toBe(leaders.size * 2 * 4 * 2);
    for (const node of cluster.nodes) expect(node.ring("ring 11").leaseMs).toBeGreaterThan(3000);
  },
);

test("opening and closing a ring visits no other ring", async () => {
  const cluster = await start();
  for (const node of cluster.nodes) for (let i = 0; i < 5; i++) node.ring(`other ${i}`);
  await cluster.sleep("2s");
  const lookups = vi.spyOn(AgreementProtocol.prototype, "ring");
  const refreshes = vi.spyOn(Ring.prototype, "refresh");
  const rings = cluster.nodes.map((node) => node.ring("own"));
  await cluster.sleep("1s");
  expect(rings.map(({ members }) => members)).toEqual([NAMES, NAMES, NAMES]);
  for (const ring of rings) ring.close();
  await cluster.sleep("1s");
  const refreshed = refreshes.mock.contexts.map((ring) => (ring as Ring).name);
  expect(new Set([...lookups.mock.calls.flat(), ...refreshed])).toEqual(new Set(["own"]));
});
