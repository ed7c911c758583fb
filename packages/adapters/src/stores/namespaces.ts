/**
 * Namespaced store keys, such as `4:keyvprice`. The length comes first, so that no namespace is a
 * prefix of another.
 * @module
 */

export function prefixOf(namespace: string): string {
  return `${namespace.length}:${namespace}`;
}

export function splitKey(stored: string): [namespace: string, key: string] {
  const start = stored.indexOf(":") + 1;
  const end = start + Number.parseInt(stored, 10);
  return [stored.slice(start, end), stored.slice(end)];
}
