// Two key-value stores reconcile without a network: each receives the entries that it lacks.
import { converse, KeyedComparison, KeyedStore } from "hearsay/anti-entropy";
import { text } from "hearsay/codec";

const ann = new KeyedStore({ origin: "ann", value: text });
const bob = new KeyedStore({ origin: "bob", value: text });
ann.set("colour", "red");
bob.set("size", "large");

const reconcile = () => converse(new KeyedComparison(ann), new KeyedComparison(bob));
console.log(`messages to reconcile: ${reconcile()}`);
console.log(`ann reads ${ann.get("size")}, and bob reads ${bob.get("colour")}`);
console.log(`messages when the stores are equal: ${reconcile()}`);
