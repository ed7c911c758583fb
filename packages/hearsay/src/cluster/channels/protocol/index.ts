/**
 * Application channels: reliable, ordered messages between the members that have opened the same
 * name.
 * @module
 */
export { Channels } from "./channels.ts";
export type {
  ChannelDownEvent,
  ChannelEnd,
  ChannelsCommand,
  ChannelsEvent,
  ChannelValueEvent,
} from "./events.ts";
export { MAX_CHANNEL_NAME_BYTES, MAX_CHANNEL_VALUE_BYTES } from "./wire.ts";
export type { ChannelValue } from "./wire.ts";
