// A key-value store with versions. A write can require that the version has not changed, and
// changes travel as bytes.
import { Reader, text, Writer } from "hearsay/codec";
import { deltaField, VersionedMap } from "hearsay/crdt";

const make = (replica) => new VersionedMap({ replica, value: text });
const [ann, bob] = [make("ann"), make("bob")];

// How a change is encoded. Decoded fields are checked against limits.
const field = deltaField(text, ann.limits);

function send(delta, to) {
  const writer = new Writer(new Uint8Array(field.sizeOf(delta)));
  field.write(writer, delta);
  to.merge(field.read(new Reader(writer.bytes)));
  return writer.bytes.length;
}

const show = ({ value, version, by }) => `${value} (version ${version}, by ${by})`;

console.log(`${send(ann.set("leader", "n1"), bob)} bytes`);
console.log("bob reads", show(bob.get("leader")));

// Bob writes over the version that he has read. A write over an older version is refused.
send(bob.set("leader", "n2", 1), ann);
try {
  ann.set("leader", "n3", 1);
} catch (error) {
  console.log(error.code, error.message);
}

// Two writes at the same moment can both pass the check. When the replicas meet, the greater name
// wins on both.
const [anns, bobs] = [ann.set("leader", "n4", 2), bob.set("leader", "n5", 2)];
send(anns, bob);
send(bobs, ann);
console.log("ann reads", show(ann.get("leader")));
console.log("bob reads", show(bob.get("leader")));
