// @ts-check
/**
 * A planted fault, which the checker of `lin-kv` must find: `latest` reads the local replica.
 * @module
 */
import { HearsayNode } from "hearsay/runtime";

const { map } = HearsayNode.prototype;

Object.assign(HearsayNode.prototype, {
  /** @type {(this: HearsayNode, ...args: Parameters<typeof map>) => unknown} */
  map(...args) {
    const opened = map.apply(this, args);
    opened.latest = async (key) => opened.get(key);
    return opened;
  },
});
