/**
 * Controls how `console.log` shows a node and its parts. It shows a name and a state, but never
 * options or values, which can be secret.
 * @module
 */

/**
 * Node.js, Bun and Deno call a method with this name. With `isolatedDeclarations`, a class cannot
 * declare it.
 */
const INSPECT = Symbol.for("nodejs.util.inspect.custom");

/** @param show returns `false` for an object without the class's private fields, such as a proxy */
export function showAs(prototype: object, show: (instance: object) => string | false): void {
  function value(this: object): unknown {
    return show(this) || this;
  }
  Object.defineProperty(prototype, INSPECT, { value, configurable: true, writable: true });
}

/**
 * `inspection("Topic", { name: "news" })` is `Topic { name: "news" }`. Undefined fields are left
 * out.
 */
export function inspection(
  type: string,
  fields: Readonly<Record<string, string | number | boolean | undefined>>,
): string {
  const shown = Object.entries(fields).filter(([, value]) => value !== undefined);
  return `${type} { ${shown.map(([key, value]) => `${key}: ${JSON.stringify(value)}`).join(", ")} }`;
}
