// Shopping carts in an observed-remove map keep every item when two instances write concurrently.
import { createNode, type HearsayNode, type NodeOptions } from "hearsay";

const options: Partial<NodeOptions> = { bind: "127.0.0.1:0", preset: "local" };
const left = createNode({ ...options, name: "left" });
const right = createNode({ ...options, name: "right" });
await Promise.all([left.start(), right.start()]);

// Merges carts that were written concurrently. The result is the same on every instance.
const merge = (carts: readonly string[][]) => [...new Set(carts.flat())].sort();
const cartsOf = (node: HearsayNode) =>
  node.map<string[]>("carts", { conflict: "observed-remove", merge });

/** Waits until a condition holds on both instances. */
async function both(condition: (node: HearsayNode) => boolean) {
  while (![left, right].every((node) => condition(node))) {
    await new Promise((resolve) => void setTimeout(resolve, 5));
  }
}

// The instances are not connected yet. A last-writer-wins map would keep only the later cart.
await cartsOf(left).set("ann", ["milk"]);
await cartsOf(right).set("ann", ["bread", "milk"]);
await left.counter("orders").add(2);
await right.counter("orders").add(1);
await right.join(left.address);
await both((node) => cartsOf(node).all("ann").length === 2);
console.log(`concurrent values: ${cartsOf(left).all("ann").map(String).sort().join(" | ")}`);
console.log(`merged cart: ${cartsOf(right).get("ann")}`);

// Writing the merged cart resolves the conflict on every instance.
await cartsOf(left).set("ann", cartsOf(left).get("ann") ?? [], { copies: 1 });
console.log(`after resolving the conflict: ${cartsOf(right).all("ann").map(String).join(" | ")}`);

// One instance deletes the cart while the other instance adds an item. The write wins.
await Promise.all([
  cartsOf(left).delete("ann"),
  cartsOf(right).set("ann", [...(cartsOf(right).get("ann") ?? []), "tea"]),
]);
await both((node) => String(cartsOf(node).get("ann")) === "bread,milk,tea");
console.log(`after a concurrent delete and write: ${cartsOf(left).get("ann")}`);

await both((node) => node.counter("orders").value === 3);
console.log(`orders: ${left.counter("orders").value}`);

const open = right.set("open");
await left.set("open").add("ann", { copies: 1 });
console.log(`open carts: ${[...open.values()].join(", ")}`);
await Promise.all([left.stop(), right.stop()]);
