// A versioned key-value store (a CRDT) with conditional writes, whose deltas are sent as bytes.
import { Reader, text, Writer } from "hearsay/codec";
import { deltaField, VersionedMap, type Delta, type Versioned } from "hearsay/crdt";
import { HearsayError } from "hearsay/kernel";

const make = (replica: string) => new VersionedMap({ replica, value: text });
const [ann, bob] = [make("ann"), make("bob")];

// The encoding of a delta. Decoding checks each field against the limits.
const field = deltaField(text, ann.limits);

function send(delta: Delta<string>, to: VersionedMap<string>) {
  const writer = new Writer(new Uint8Array(field.sizeOf(delta)));
  field.write(writer, delta);
  to.merge(field.read(new Reader(writer.bytes)));
  return writer.bytes.length;
}

const show = (entry?: Versioned<string>) =>
  entry ? `${entry.value} (version ${entry.version}, by ${entry.by})` : "nothing";

console.log(`ann sends a delta of ${send(ann.set("leader", "n1"), bob)} bytes`);
console.log("bob reads", show(bob.get("leader")));

// Bob overwrites the version that he has read. A write that expects an older version is refused.
send(bob.set("leader", "n2", 1), ann);
try {
  ann.set("leader", "n3", 1);
} catch (error) {
  if (!(error instanceof HearsayError)) throw error;
  console.log(`ann expects version 1, and her write fails with ${error.code}`);
}

// Two concurrent writes can both pass the version check. After the merge, the write of the replica
// with the greater name wins on both replicas.
const [anns, bobs] = [ann.set("leader", "n4", 2), bob.set("leader", "n5", 2)];
send(anns, bob);
send(bobs, ann);
console.log("ann reads", show(ann.get("leader")));
console.log("bob reads", show(bob.get("leader")));
