/**
 * Publish and subscribe: messages go to the members that have their topic open.
 * @module
 */
export type * from "./events.ts";
export { PubSub } from "./pub-sub.ts";
export type { PubSubConfig } from "./pub-sub.ts";
export {
  packedSize,
  packPayload,
  unpackPayloads,
} from "../../../gossip/broadcast/packed-payloads.ts";
