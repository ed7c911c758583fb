// Shopping carts on two instances that cannot reach each other for a while. No item gets lost.
import { createNode } from "hearsay";

const options = { bind: "127.0.0.1:0", preset: "local" };
const left = createNode({ ...options, name: "left" });
const right = createNode({ ...options, name: "right" });
await Promise.all([left.start(), right.start()]);

// Combines carts that were changed at the same time. The result is the same on every instance.
const merge = (carts) => [...new Set(carts.flat())].sort();
const cartsOf = (node) => node.map("carts", { conflict: "observed-remove", merge });

/** Waits until a condition holds on both instances. */
async function both(isSo) {
  while (![left, right].every((node) => isSo(node))) {
    await new Promise((resolve) => void setTimeout(resolve, 5));
  }
}

// The instances have not met yet. In a normal map, only the later cart would stay.
await cartsOf(left).set("ann", ["milk"]);
await cartsOf(right).set("ann", ["bread", "milk"]);
await left.counter("orders").add(2);
await right.counter("orders").add(1);
await right.join(left.address);
await both((node) => cartsOf(node).all("ann").length === 2);
console.log(`set at once: ${cartsOf(left).all("ann").map(String).sort().join(" | ")}`);
console.log(`in the cart: ${cartsOf(right).get("ann")}`);

// An instance that has seen both carts writes the combined one. This ends the conflict everywhere.
await cartsOf(left).set("ann", cartsOf(left).get("ann"), { copies: 1 });
console.log(`settled: ${cartsOf(right).all("ann").map(String).join(" | ")}`);

// One instance empties the cart. The other does not know this yet, and adds an item: the item
// stays.
await Promise.all([
  cartsOf(left).delete("ann"),
  cartsOf(right).set("ann", [...cartsOf(right).get("ann"), "tea"]),
]);
await both((node) => String(cartsOf(node).get("ann")) === "bread,milk,tea");
console.log(`emptied and filled at once: ${cartsOf(left).get("ann")}`);

await both((node) => node.counter("orders").value === 3);
console.log(`orders: ${left.counter("orders").value}`);

const open = right.set("open");
await left.set("open").add("ann", { copies: 1 });
console.log(`open carts: ${[...open.values()].join(", ")}`);
await Promise.all([left.stop(), right.stop()]);
