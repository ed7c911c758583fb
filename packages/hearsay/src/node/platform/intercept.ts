/**
 * Wraps a method of one object without changing its class.
 * @module
 */

export type Method = (...args: any[]) => any;

/** Does nothing if the object lacks the method. Returns a function that restores the method. */
export function intercept(
  target: object,
  name: PropertyKey,
  wrap: (original: Method) => Method,
): () => void {
  const original: unknown = Reflect.get(target, name);
  if (typeof original !== "function") return () => {};
  const before = Object.getOwnPropertyDescriptor(target, name);
  const value = wrap(original.bind(target));
  Object.defineProperty(target, name, { value, configurable: true, writable: true });
  return () => {
    // Another wrapper, such as a test's spy, may have been installed on top of this wrapper.
    if (Reflect.get(target, name) !== value) return;
    if (before === undefined) Reflect.deleteProperty(target, name);
    else Object.defineProperty(target, name, before);
  };
}
