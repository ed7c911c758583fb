// A set that several replicas change at the same time, while messages get lost or arrive in another
// order.
import { ORSet } from "hearsay/crdt";

const ann = new ORSet({ replica: "ann" });
const bob = new ORSet({ replica: "bob" });
const show = (set) => `{${[...set.values()].sort().join(", ")}}`;

// Each change returns a delta. Deltas may arrive in any order, twice, or not at all.
const tea = ann.add("tea");
const milk = ann.add("milk");
bob.merge(milk);
bob.merge(tea);
bob.merge(tea);
console.log("bob has", show(bob));

// Bob removes the milk. Ann does not know this yet, and adds it again: the addition wins.
const out = bob.delete("milk");
const again = ann.add("milk");
ann.merge(out);
bob.merge(again);
console.log("both have", show(ann), show(bob));

// This message to Bob is lost.
ann.delete("tea");
ann.add("jam");

// Anti-entropy: Bob says what he has seen, and gets what he lacks. Then both sets are equal.
const missing = ann.delta(bob.context());
console.log(`bob lacks ${missing.rows.map(({ key }) => key).join(", ")}, and a removal`);
bob.merge(missing);
console.log("both have", show(ann), show(bob));
console.log("left to tell:", ann.delta(bob.context()).rows.length);
