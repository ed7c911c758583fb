// Three nodes write to their shared data, partly concurrently, and one of them leaves snapshots in
// the given directory. The program prints the contents of those snapshots.
import { createNode } from "hearsay";
import { contentOf, openShared, until } from "./shared.mjs";

const [directory = ""] = process.argv.slice(2);
const options = /** @type {const} */ ({ bind: "127.0.0.1:0", preset: "local" });
const keeper = createNode({ ...options, name: "keeper", maps: { snapshots: directory } });
const ann = createNode({ ...options, name: "ann" });
const bob = createNode({ ...options, name: "bob" });
const nodes = [keeper, ann, bob];
for (const node of nodes) await node.start();
const writers = nodes.map((node) => ({ name: node.name, ...openShared(node) }));

// The nodes write before they join each other, so that some writes to the same key are concurrent.
for (const [index, { name, flags, carts, tags, hits }] of writers.entries()) {
  const nth = (/** @type {number} */ key) => key * (index + 1);
  for (let key = 0; key < 120; key++) {
    await flags.set(`flag-${nth(key)}`, { by: name, on: key % 2 === 0, share: key / 7 });
  }
  for (let key = 0; key < 30; key++) await carts.set(`cart-${nth(key)}`, [name, key]);
  for (let key = 0; key < 40; key++) await tags.add(`tag-${nth(key)}`);
  await hits.add(nth(100));
}
await ann.map("flags").set("naïve ключ 鍵", 'text with "quotes"\nand two lines');
await ann.join(keeper.address);
await bob.join(keeper.address);

const shown = () => writers.map((shared) => JSON.stringify(contentOf(shared)));
const agree = () => new Set(shown()).size === 1;
await until("all have the same", agree);

// Delete entries that other nodes have written, and resolve some conflicts.
for (let key = 0; key < 60; key += 3) await ann.map("flags").delete(`flag-${key}`);
for (let key = 0; key < 10; key += 2) await bob.map("carts").delete(`cart-${key}`);
for (let key = 1; key < 10; key += 4) await ann.map("carts").set(`cart-${key}`, ["settled"]);
for (let key = 0; key < 20; key += 5) await bob.set("tags").delete(`tag-${key}`);
await ann.counter("hits").add(-50);
await until("all have the same, without what was deleted", () => {
  return agree() && !keeper.map("flags").has("flag-57") && keeper.counter("hits").value === 550;
});

console.log(shown()[0]);
for (const node of nodes) await node.stop();
