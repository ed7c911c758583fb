/** With `serf.ownPortFirst`, a seed without a port is tried on the node's own port, and then on 7946. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const SEED = "10.9.0.1";

function setUp() {
  const cluster = new VirtualCluster({ seed: 1 });
  const troubles: string[] = [];
  const launch = async (name: string, bind: string, seeds: string[] = []): Promise<HearsayNode> => {
    const node = cluster.createNode({ name, bind, seeds, serf: { ownPortFirst: true } });
    node.on("trouble", ({ error }) => void troubles.push(error.message));
    await cluster.run(() => node.start());
    return node;
  };
  return { cluster, troubles, launch };
}

const namesOf = (node: HearsayNode): string[] => node.members().map(({ name }) => name);

test.each([
  [[9846], "9846"],
  [[7946], "7946"],
  [[7946, 9846], "9846"],
])("of the seed's ports %j, a node on 9846 joins only %s, quietly", async (ports, joined) => {
  const { cluster, troubles, launch } = setUp();
  for (const port of ports) await launch(`${port}`, `${SEED}:${port}`);
  const node = await launch("a", "10.9.0.2:9846", [SEED]);
  expect(await cluster.run(() => node.ready())).toBe("joined");
  const byHand = await launch("b", "10.9.0.3:9846");
  const result = await cluster.run(() => byHand.join(SEED));
  expect(result).toEqual({ contacted: [`${SEED}:${joined}`], failed: [] });
  await cluster.sleep("2m");
  expect([namesOf(node), troubles]).toEqual([[joined, "a", "b"], []]);
});

test("a node that is its own seed is the first, and finds a later node on 7946", async () => {
  const { cluster, troubles, launch } = setUp();
  const node = await launch("a", `${SEED}:9846`, [SEED]);
  expect(await cluster.run(() => node.ready())).toBe("first");
  await launch("b", `${SEED}:7946`);
  await cluster.sleep("35s");
  expect([namesOf(node), troubles]).toEqual([["a", "b"], []]);
});

test("a node that is its own seed joins a running node on 7946", async () => {
  const { cluster, launch } = setUp();
  await launch("b", `${SEED}:7946`);
  const node = await launch("a", `${SEED}:9846`, [SEED]);
  expect(await cluster.run(() => node.ready())).toBe("joined");
});

test("a failure names both ports, or only the port that the seed has", async () => {
  const { cluster, launch } = setUp();
  const node = await launch("a", "10.9.0.2:9846");
  const join = (seed: string) => cluster.run(() => node.join(seed));
  await expect(join(SEED)).rejects.toThrow(/10.9.0.1:9846: .*10.9.0.1:7946: /u);
  await launch("b", `${SEED}:9846`);
  await expect(join(`${SEED}:7946`)).rejects.toMatchObject({ code: "ERR_JOIN" });
});
