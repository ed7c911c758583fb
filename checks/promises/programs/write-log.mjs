// Writes to a large map until the process is killed. Before each save, it prints the count that the
// previous save has made durable.
import { createNode } from "hearsay";
import { SnapshotFiles } from "hearsay/internal";

const files = new SnapshotFiles(process.argv[2] ?? "");
const large = "x".repeat(60_000);
let saved = 0;

/** @type {<T>(save: () => Promise<T>) => Promise<T>} */
async function reported(save) {
  const count = Number(map.get("count") ?? 0);
  console.log(saved);
  const outcome = await save();
  if (outcome !== false) saved = count;
  await Promise.all([map.set("count", count + 1), map.set(`key ${count % 10}`, large)]);
  return outcome;
}

/** @type {import("hearsay").SnapshotStore} */
const snapshots = {
  isExclusive: true,
  maps: () => files.maps(),
  read: (name) => files.read(name),
  readPrevious: (name) => files.readPrevious(name),
  write: (name, pieces) => reported(() => files.write(name, pieces)),
  appendSegment: (...args) => reported(() => files.appendSegment(...args)),
};
const maps = { snapshots, snapshotEveryMs: 100 };
const node = createNode({ name: "writer", bind: "127.0.0.1:0", maps });
await node.start();
const map = node.map("m");
await map.ready();
const keys = Array.from({ length: 10 }, (_, i) => `key ${i}`);
await Promise.all([
  map.set("count", map.get("count") ?? 1),
  ...keys.map((key) => map.set(key, large)),
]);
