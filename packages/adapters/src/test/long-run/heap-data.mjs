import { Session } from "node:inspector";
import { json } from "node:stream/consumers";
import { getHeapSnapshot } from "node:v8";

/**
 * V8 keeps optimizing for hours of virtual time, which adds about 1 MB an hour to the first three types.
 * `getHeapCodeStatistics` covers only a part of that. The fourth type is outside the heap.
 */
const NOT_DATA = new Set(["code", "hidden", "object shape", "native"]);

/** Makes V8 index the lines of the loaded scripts. Otherwise, a snapshot in Node.js 20 scans a script for each closure. */
export function indexScriptLines() {
  const session = new Session();
  session.connect();
  session.post("Debugger.enable");
  session.disconnect();
}

/** The size of all live objects, arrays, closures, strings and numbers. */
export async function heapDataBytes() {
  const { snapshot, nodes } = await json(getHeapSnapshot());
  const fields = snapshot.meta.node_fields;
  const [type, size] = [fields.indexOf("type"), fields.indexOf("self_size")];
  const types = snapshot.meta.node_types[type];
  let bytes = 0;
  for (let at = 0; at < nodes.length; at += fields.length) {
    if (!NOT_DATA.has(types[nodes[at + type]])) bytes += nodes[at + size];
  }
  return bytes;
}
