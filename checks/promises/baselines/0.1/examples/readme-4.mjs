import { createNode } from "hearsay";

const options = { bind: "127.0.0.1:0", preset: "local" };
const ann = createNode({
  ...options,
  name: "ann",
  // Who may be a member, and whether another cluster may become one with ours.
  admit: ({ tags }) => tags.get("env") !== "test",
  admitMerge: (candidates) => candidates.length < 100,
});
const bob = createNode({ ...options, name: "bob" });
const tess = createNode({ ...options, name: "tess", tags: { env: "test" } });
for (const node of [ann, bob, tess]) await node.start();
await bob.join(ann.address);
await tess.join(ann.address).catch(() => {});

console.log(ann.members().map(({ name }) => name)); // [ 'ann', 'bob' ]
console.log(ann.stats().drops.vetoed > 0); // true
for (const line of ann.explainInWords("bob")) console.log(line); // bob is alive at 127.0.0.1:…

for (const node of [ann, bob, tess]) await node.stop();
