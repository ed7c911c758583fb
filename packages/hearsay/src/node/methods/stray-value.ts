/**
 * Rejects a second argument to a method that takes only a name. Callers who know Redis write
 * `node.set("theme", "dark")`, which would store nothing, and `{ durable: true }` works only for maps.
 * @module
 */
import { checkOptions, optionError } from "../../core/kernel/index.ts";

const REMEDIES = {
  set: "To store a value, use node.map(name).set(key, value); to add an element, use node.set(name).add(element)",
  counter: "To change the counter, use node.counter(name).add(amount)",
  presence: "To enter the room, use node.presence(room).track(key, meta)",
};

/**
 * Throws if the second argument looks like a value or has an option. Numbers are allowed, because
 * `names.map(node.set, node)` passes an index.
 * @param rest the arguments after the name
 * @throws HearsayError `ERR_OPTION`
 */
export function checkNoValue(method: keyof typeof REMEDIES, rest: readonly unknown[]): void {
  const [value, collection] = rest;
  // `forEach` of a `Set` or a `Map` passes a key, and then the collection.
  if (collection instanceof Set || collection instanceof Map) return;
  if (typeof value === "string" || typeof value === "boolean" || Array.isArray(value)) {
    const expected = `none, because node.${method}() takes only a name`;
    throw optionError("value", expected, value, REMEDIES[method]);
  }
  if (typeof value === "object") checkOptions(value, {});
}
