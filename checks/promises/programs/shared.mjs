// Helpers for the programs in this folder.

/**
 * Opens the data that these programs share: a map, a map that keeps concurrent writes, a set and a
 * counter.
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
 * Returns the contents of the shared data, in an order that is the same on every node.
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
 * Waits until a condition is true.
 * @param {string} what
 * @param {() => boolean | Promise<boolean>} holds
 * @param {number} [boundMs]
 */
export async function until(what, holds, boundMs = 30_000) {
  const began = performance.now();
  while (!(await holds())) {
    const waitedMs = performance.now() - began;
    if (waitedMs > boundMs) throw new Error(`not within ${boundMs} ms: ${what}`);
    // Back off, so that polling does not keep the machine busy.
    await new Promise((resolve) => setTimeout(resolve, Math.min(50 + waitedMs / 4, 1000)));
  }
}

/** Call options with a timeout that is long enough even on a busy machine. */
export const PATIENT = { timeoutMs: 60_000 };

/**
 * Collects the values of a stream.
 * @param {AsyncIterable<unknown>} stream
 * @param {number} [most] The number of values after which it stops reading.
 */
export async function collect(stream, most = Infinity) {
  const values = [];
  for await (const value of stream) if (values.push(value) >= most) break;
  return values;
}

/**
 * @param {import("hearsay").HearsayNode} node
 * @param {string} name The name of the map.
 * @param {string} key
 */
export function addOne(node, name, key) {
  /** @type {import("hearsay").ReplicatedMap<number>} */
  const map = node.map(name, { policy: "all" });
  return map.add(key, 1, PATIENT);
}
