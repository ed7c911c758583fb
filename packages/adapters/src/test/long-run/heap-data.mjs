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

/**
 * The size of the data that is reachable from the instances of a class, with the contents of buffers.
 * @param {string} root The name of the class.
 * @param {RegExp} borders The names of the classes at which the search stops.
 * @returns {Promise<Map<string, number>>} The bytes for each class or type.
 */
export async function reachableBytes(root, borders) {
  const { snapshot, nodes, edges, strings } = await json(getHeapSnapshot());
  const { node_fields: fields, node_types, edge_fields, edge_types } = snapshot.meta;
  const read = (node, field) => nodes[node + fields.indexOf(field)];
  const typeOf = (node) => node_types[0][read(node, "type")];
  const nameOf = (node) => (typeOf(node) === "object" ? strings[read(node, "name")] : typeOf(node));
  const firstEdges = new Map();
  for (let [node, edge] = [0, 0]; node < nodes.length; node += fields.length) {
    firstEdges.set(node, edge);
    edge += read(node, "edge_count") * edge_fields.length;
  }
  const reached = new Set(firstEdges.keys().filter((node) => nameOf(node) === root));
  const bytes = new Map();
  for (const node of reached) {
    const name = nameOf(node);
    bytes.set(name, (bytes.get(name) ?? 0) + read(node, "self_size"));
    for (let i = 0; i < read(node, "edge_count"); i++) {
      const edge = firstEdges.get(node) + i * edge_fields.length;
      const next = edges[edge + edge_fields.indexOf("to_node")];
      if (edge_types[0][edges[edge + edge_fields.indexOf("type")]] === "weak") continue;
      if (typeOf(next) === "code" || typeOf(next) === "object shape") continue;
      if (!borders.test(nameOf(next))) reached.add(next);
    }
  }
  return bytes;
}
