// An observed-remove set (a CRDT) converges although its deltas are lost, repeated or reordered.
import { GSet, ORSet } from "hearsay/crdt";

const ann = new ORSet({ replica: "ann" });
const bob = new ORSet({ replica: "bob" });
const show = (set: ORSet | GSet) => `{${[...set.values()].sort().join(", ")}}`;

// Each change returns a delta. Deltas may arrive in any order, twice, or not at all.
const tea = ann.add("tea");
const milk = ann.add("milk");
bob.merge(milk);
bob.merge(tea);
bob.merge(tea);
console.log("bob has", show(bob));

// Bob removes the milk while Ann concurrently adds it again. The addition wins.
const out = bob.delete("milk");
const again = ann.add("milk");
ann.merge(out);
bob.merge(again);
console.log("both have", show(ann), show(bob));

// The deltas of these two changes never reach Bob.
ann.delete("tea");
ann.add("jam");

// Anti-entropy: Bob tells Ann which changes he has seen, and gets the missing changes.
const missing = ann.delta(bob.context());
console.log(`bob is missing ${missing.rows.map(({ key }) => key).join(", ")}, and a removal`);
bob.merge(missing);
console.log("both have", show(ann), show(bob));
console.log("rows still missing:", ann.delta(bob.context()).rows.length);

// If elements are never removed, a grow-only set is enough. Its merge is the union.
const [cem, dan] = [new GSet({ replica: "cem" }), new GSet({ replica: "dan" })];
cem.add("rice");
dan.add("salt");
cem.merge(dan.delta(cem.context()));
dan.merge(cem.delta(dan.context()));
console.log("the grow-only sets have", show(cem), show(dan));
