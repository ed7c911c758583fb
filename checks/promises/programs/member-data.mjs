// The actions of a member that use topics, channels, maps and state.
import { PATIENT, addOne } from "./shared.mjs";

/** @param {import("hearsay").HearsayNode} node */
export function dataActions(node) {
  /**
   * The received topic messages, keyed by topic.
   * @type {Record<string, unknown[]>}
   */
  const heard = {};
  /** @type {Map<string, import("hearsay").Topic<unknown>>} */
  const topics = new Map();
  /**
   * The received channel messages, keyed by sender.
   * @type {Record<string, unknown[]>}
   */
  const received = {};
  /** @type {import("hearsay").ReliableChannel<unknown>} */
  let channel;
  /** @type {Record<string, (...args: any[]) => unknown>} */
  const actions = {
    async subscribe(name, options) {
      const topic = node.topic(name, options);
      topics.set(name, topic);
      topic.subscribe(({ value }) => void (heard[name] ??= []).push(value));
      await topic.ready();
    },
    publish: (name, value) => topics.get(name)?.publish(value),
    heard: (name) => heard[name] ?? [],
    async openChannel() {
      channel = node.channel("orders", {
        message: (value, from) => void (received[from] ??= []).push(value),
      });
      await channel.ready();
    },
    channelMembers: () => channel.members().length,
    async sendToAll(values) {
      for (const value of values) await channel.publish(value);
      await channel.flush();
    },
    received: () => received,
    open: (map) => node.map(map).ready(),
    set: (map, key, value, copies) => node.map(map).set(key, value, { copies, ...PATIENT }),
    delete: (map, key, copies) => node.map(map).delete(key, { copies, ...PATIENT }),
    get: (map, key) => node.map(map).get(key),
    entries: (map) => Object.fromEntries(node.map(map).entries()),
    add: (map, key) => addOne(node, map, key),
    append: (map, key) =>
      node
        .map(map, { policy: "all" })
        .update(key, (/** @type {any} */ names = []) => [...names, node.name], PATIENT),
    setState: (key, value) => node.state.set(key, value),
    stateOf: (member, key) => node.state.get(member, key),
  };
  return actions;
}
