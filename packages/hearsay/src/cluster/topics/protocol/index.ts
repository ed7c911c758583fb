/**
 * Publish and subscribe: messages go to the members that have their topic open.
 * @module
 */
export type * from "./events.ts";
export { PubSub } from "./pub-sub.ts";
export type { PubSubConfig } from "./pub-sub.ts";
export {
  MAX_BATCH_MESSAGES as MAX_RUN_MESSAGES,
  packedSize,
  packPayload,
  unpackPayloads,
} from "../../../gossip/broadcast/packed-payloads.ts";
