// What a member does with topics, maps and state.
import { PATIENT, addOne } from "./shared.mjs";

/** @param {import("hearsay").HearsayNode} node */
export function dataActions(node) {
  /** @type {unknown[]} */
  const heard = [];
  /** @type {Record<string, (...args: any[]) => unknown>} */
  const actions = {
    async subscribe() {
      node.topic("news").subscribe(({ value }) => void heard.push(value));
      // The topics of 0.1 have no `ready`.
      await node.topic("news").ready?.();
    },
    publish: (value) => node.topic("news").publish(value),
    heard: () => heard,
    open: (map) => node.map(map).ready(),
    set: (map, key, value, copies) => node.map(map).set(key, value, { copies, ...PATIENT }),
    delete: (map, key, copies) => node.map(map).delete(key, { copies, ...PATIENT }),
    get: (map, key) => node.map(map).get(key),
    entries: (map) => Object.fromEntries(node.map(map).entries()),
    add: (map, key) => addOne(node, map, key),
    append: (map, key) =>
      node.map(map).update(key, (/** @type {any} */ names = []) => [...names, node.name], PATIENT),
    setState: (key, value) => node.state.set(key, value),
    stateOf: (member, key) => node.state.get(member, key),
  };
  return actions;
}
