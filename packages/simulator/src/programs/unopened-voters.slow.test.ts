/** Votes on disk count after a restart, also while their node has not opened the map. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../hearsay/src/api/index.ts";
import { VirtualCluster } from "./virtual-cluster.ts";

const options = { discovery: "auto", maps: { snapshots: "data" } } as const;
const open = (node: HearsayNode) => node.map<number>("m", { policy: "majority" });

/** "a" ends at 1, and the others at 6. Then they restart, together with `first`. */
function play(
  first: string,
  how: "kill" | "close",
  tell: (first: HearsayNode, others: HearsayNode[], troubles: string[]) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 10] } });
  const end = (node: HearsayNode) => (how === "kill" ? cluster.kill(node) : node.close());
  return cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], options);
    await Promise.all([a, b, c].map((node) => open(node).ready()));
    await open(a).add("n", 1);
    await cluster.sleep("7s");
    await end(a);
    for (let i = 0; i < 5; i++) await open(b).add("n", 1);
    await Promise.all([b, c].map(end));
    const [opener, ...others] = await cluster.form([first, "b", "c"], options);
    await cluster.sleep("15s");
    const troubles: string[] = [];
    opener.on("trouble", ({ error }) => troubles.push(`${error.code}: ${error.message}`));
    await tell(opener, others, troubles);
  });
}

test.for(["a", "new"])("after a crash, %s waits until the others open the map", (first) =>
  play(first, "kill", async (opener, others, troubles) => {
    const patiently = { timeoutMs: 20_000 };
    await expect(open(opener).add("n", 1, patiently)).rejects.toMatchObject({ mayHaveRun: false });
    expect(troubles).toContainEqual(expect.stringMatching(/^ERR_HALTED.*has opened the map/u));
    await Promise.all(others.map((node) => open(node).ready()));
    expect(await open(opener).add("n", 1, patiently)).toBe(7);
  }),
);

test("after a graceful shutdown, the snapshots of the others are enough", () =>
  play("a", "close", async (opener) => {
    expect(await open(opener).add("n", 1)).toBe(7);
  }));

test.for([
  { opener: "b", why: "its ledger is current, but the others may return as a quorum" },
  { opener: "new", why: "the others have votes, but no snapshot yet" },
])("$opener waits: $why", ({ opener }) => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const old = await cluster.form(["a", "b", "c"], options);
    await Promise.all(old.map((node) => open(node).ready()));
    await open(old[1]).add("n", 1);
    await Promise.all(old.map((node) => cluster.kill(node)));
    const nodes = await cluster.form(["a", "b", "c", "new"], options);
    for (const node of nodes) node.on("trouble", () => {});
    await cluster.sleep("15s");
    const add = () => open(cluster.node(opener)).add("n", 1, { timeoutMs: 20_000 });
    await expect(add()).rejects.toMatchObject({ mayHaveRun: false });
    await Promise.all(nodes.map((node) => open(node).ready()));
    expect(await add()).toBe(2);
  });
});
