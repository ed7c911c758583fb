// The request handlers of a member, and the actions with which it sends requests.
import { once } from "node:events";
import { PATIENT, collect } from "./shared.mjs";

/** @param {import("hearsay").HearsayNode} node */
export function requestActions(node) {
  /**
   * A log of the events in this member's handlers, such as "old1 hold begun".
   * @type {string[]}
   */
  const notes = [];
  openHandlers(node, notes);
  /** @type {Map<string, AbortController>} */
  const held = new Map();
  /** @type {Record<string, (...args: any[]) => unknown>} */
  const actions = {
    request: (name, key, value) => node.request(name, key, value, PATIENT),
    requestTo: (to, name, value, options = PATIENT) => node.requestTo(to, name, value, options),
    requestMany: (to, name, /** @type {unknown[]} */ values) =>
      Promise.all(values.map((value) => node.requestTo(to, name, value, PATIENT))),
    stream: (name, key, value) => collect(node.stream(name, key, value, PATIENT)),
    streamFrom: (to, name, value, most) => collect(node.streamFrom(to, name, value, PATIENT), most),
    hold(to) {
      const controller = new AbortController();
      held.set(to, controller);
      node.requestTo(to, "hold", "hold", { ...PATIENT, signal: controller.signal }).catch(() => {});
    },
    cancel: (to) => held.get(to)?.abort(),
    notes: () => notes,
    serve(name) {
      node.handle(name, (_, { key }) => {
        notes.push(`${name} ${key}`);
        return node.name;
      });
    },
    async owners(name, /** @type {string[]} */ keys, options) {
      const ring = node.ring(name, options);
      await ring.ready();
      return keys.map((key) => ring.owners(key, 8));
    },
  };
  return actions;
}

/**
 * @param {import("hearsay").HearsayNode} node
 * @param {string[]} notes
 */
function openHandlers(node, notes) {
  node.handle("echo", (value) => value);
  node.handle("who", (value, { from, key }) => ({ by: node.name, from, key, value }));
  node.handle("note", (value, { from }) => {
    notes.push(`${from} ${value}`);
    return value;
  });
  node.handle("bytes", (/** @type {number} */ length) => new Uint8Array(length));
  node.handle("throw", () => {
    throw new Error("out of tea");
  });
  node.handle("hold", async (value, { from, signal }) => {
    notes.push(`${from} ${value} begun`);
    if (!signal.aborted) await once(signal, "abort");
    notes.push(`${from} ${value} aborted`);
  });
  node.handle("parts", async function* (/** @type {any} */ { count, filling, throws }) {
    for (let index = 0; index < count; index++) yield { by: node.name, index, filling };
    if (throws === true) throw new Error("out of tea");
  });
  node.handle("endless", async function* (_, { from }) {
    try {
      for (;;) yield "x".repeat(10_000);
    } finally {
      notes.push(`${from} endless ended`);
    }
  });
}
