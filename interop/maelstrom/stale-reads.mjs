// @ts-check
/**
 * Injects a fault that the `lin-kv` checker must detect: `latest` reads the local replica, which
 * may be stale.
 * @module
 */
import { HearsayNode } from "hearsay";

const { map } = HearsayNode.prototype;

Object.assign(HearsayNode.prototype, {
  /** @type {(this: HearsayNode, ...args: Parameters<typeof map>) => unknown} */
  map(...args) {
    const opened = map.apply(this, args);
    opened.latest = async (key) => opened.get(key);
    return opened;
  },
});
