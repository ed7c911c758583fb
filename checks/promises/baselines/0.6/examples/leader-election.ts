// Agreement runs a job on one node at a time, and moves the job when a partition isolates that node.
// The three nodes run in the simulator. Each run of the job gets a higher fencing token.
import { once } from "node:events";
import type { HearsayNode, SingleRun } from "hearsay";
import { VirtualCluster } from "hearsay/sim";

const cluster = new VirtualCluster({ seed: 1 });
await cluster.run(async () => {
  const nodes = await cluster.form(["ann", "bob", "cem"]);
  const runs: { node: HearsayNode; token: number }[] = [];

  for (const node of nodes) {
    const job = async ({ signal, token }: SingleRun) => {
      runs.push({ node, token });
      console.log(`${node.name} starts the job`);
      await once(signal, "abort");
      console.log(`${node.name} stops the job`);
    };
    node.single("billing", job, { policy: "majority" });
  }
  await cluster.sleep("10s");

  const runner = runs[0].node;
  console.log(`a partition isolates ${runner.name}`);
  cluster.partition(
    [runner],
    nodes.filter((node) => node !== runner),
  );
  await cluster.until(() => runs.length === 2);
  console.log(`the new run has a higher fencing token: ${runs[1].token > runs[0].token}`);
});
