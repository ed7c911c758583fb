// A ring shards keys among the live members with rendezvous hashing.
// Each key has an owner and a backup. When a member leaves, only that member's keys move.
import { createNode, type HearsayNode, type KeyMove, type NodeOptions } from "hearsay";

const until = async (condition: () => boolean) => {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 10));
};
const options: Partial<NodeOptions> = { bind: "127.0.0.1:0", preset: "local" };
const nodes: HearsayNode[] = [];
for (const name of ["ann", "bob", "cem"]) {
  const node = createNode({
    ...options,
    name,
    seeds: nodes.slice(0, 1).map(({ address }) => address),
  });
  await node.start();
  nodes.push(node);
}
const [ann, bob, cem] = nodes;
await until(() => nodes.every((node) => node.members().length === 3));

const jobs = Array.from({ length: 1000 }, (_, i) => `job-${i}`);
// Only members that have opened the ring own its keys.
const [ring, theirs] = nodes.map((node) => node.ring("jobs"));
const shares = () => {
  const counts = new Map<string | undefined, number>();
  for (const job of jobs) {
    const owner = ring.owner(job);
    counts.set(owner, (counts.get(owner) ?? 0) + 1);
  }
  return counts;
};
console.log("jobs per member:", Object.fromEntries([...shares()].sort()));
console.log(
  "bob computes the same owners:",
  jobs.every((job) => ring.owner(job) === theirs.owner(job)),
);

const backups = new Map(jobs.map((job) => [job, ring.owners(job, 2)[1]]));
const rebalanced = new Promise<{ job: string; move?: KeyMove }[]>((resolve) => {
  ring.watch(({ moveOf }) => {
    const moves = jobs.map((job) => ({ job, move: moveOf(job) }));
    resolve(moves.filter(({ move }) => move !== undefined));
  });
});
await cem.leave();
await cem.stop();
const moved = await rebalanced;
console.log(
  `${moved.length} jobs moved, all of them from cem:`,
  moved.every(({ move }) => move?.from === "cem"),
);
console.log(
  "each job moved to its backup:",
  moved.every(({ job, move }) => backups.get(job) === move?.to),
);

await Promise.all([ann.stop(), bob.stop()]);
