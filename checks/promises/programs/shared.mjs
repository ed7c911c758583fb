// What the programs beside this file have in common.

/**
 * The map, the map that keeps what is set at once, the set and the counter that these programs share.
 * @param {import("hearsay").HearsayNode} node
 */
export function openShared(node) {
  return {
    flags: node.map("flags"),
    carts: node.map("carts", { conflict: "observed-remove" }),
    tags: node.set("tags"),
    hits: node.counter("hits"),
  };
}

/**
 * All that is in them, in an order that is the same everywhere.
 * @param {ReturnType<typeof openShared>} shared
 */
export function contentOf({ flags, carts, tags, hits }) {
  const keys = Array.from(carts.entries(), ([key]) => key);
  return {
    flags: Object.fromEntries([...flags.entries()].toSorted(byKey)),
    carts: Object.fromEntries(keys.toSorted().map((key) => [key, carts.all(key)])),
    tags: [...tags.values()].toSorted(),
    hits: hits.value,
  };
}

/**
 * @param {[string, unknown]} a
 * @param {[string, unknown]} b
 */
function byKey([a], [b]) {
  return a < b ? -1 : 1;
}

/**
 * Waits until something holds.
 * @param {string} what
 * @param {() => boolean | Promise<boolean>} holds
 * @param {number} [boundMs]
 */
export async function until(what, holds, boundMs = 30_000) {
  const began = performance.now();
  while (!(await holds())) {
    const waitedMs = performance.now() - began;
    if (waitedMs > boundMs) throw new Error(`not within ${boundMs} ms: ${what}`);
    // Asking must not keep the machine busy.
    await new Promise((resolve) => setTimeout(resolve, Math.min(50 + waitedMs / 4, 1000)));
  }
}

/** Options of a call that no busy machine makes too slow. */
export const PATIENT = { timeoutMs: 60_000 };

/**
 * The values of a stream.
 * @param {AsyncIterable<unknown>} stream
 * @param {number} [most] Leaves the loop after so many.
 */
export async function collect(stream, most = Infinity) {
  const values = [];
  for await (const value of stream) if (values.push(value) >= most) break;
  return values;
}

/**
 * @param {import("hearsay").HearsayNode} node
 * @param {string} name Of a map.
 * @param {string} key
 */
export function addOne(node, name, key) {
  /** @type {import("hearsay").ReplicatedMap<number>} */
  const map = node.map(name);
  return map.add(key, 1, PATIENT);
}
