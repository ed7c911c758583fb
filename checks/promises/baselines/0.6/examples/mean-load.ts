// Gossip averaging computes the mean, sum and extremes of a value over all nodes.
// Five nodes have a job queue each, and a sixth node only reads the result.
import { createNode, type HearsayNode } from "hearsay";

// 20 cycles of 25 ms give a new result every half second.
const aggregates = { intervalMs: 25, cycles: 20, replyMs: 20 };
const nodes: HearsayNode[] = [];
for (let i = 0; i < 6; i++) {
  const node = createNode({ name: `n${i}`, bind: "127.0.0.1:0", preset: "local", aggregates });
  await node.start();
  if (i > 0) await node.join(nodes[0].address);
  nodes.push(node);
}

// n0 has no queue, so it does not change the result.
const asking = nodes[0].aggregate("jobs", () => undefined);
for (const [i, node] of nodes.entries()) if (i > 0) node.aggregate("jobs", () => 10 * i);

let result = await asking.next();
// The first results may not include all nodes.
while (Math.abs((result.count ?? 0) - 5) > 0.05 || Math.abs(result.mean - 30) > 0.5) {
  result = await asking.next();
}
const { count = 0, sum = 0 } = result;
console.log(`${Math.round(count)} nodes have ${Math.round(sum / 10) * 10} jobs`);
console.log(`${Math.round(result.mean)} on average, from ${result.min} to ${result.max}`);

for (const node of nodes) await node.stop();
