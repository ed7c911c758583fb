/**
 * The Serf layer: join and leave intents, user events and queries.
 * @module
 */
export * from "./commands.ts";
export { SERF_DEFAULTS } from "./config.ts";
export type { SerfConfig } from "./config.ts";
export { MAX_MATCHED_FILTERS, MAX_PATTERN_BYTES } from "./filters.ts";
export type { PatternMatcher, QueryFilter } from "./filters.ts";
export type { SerfMembers } from "./intents.ts";
export type { Coordinate } from "./coordinate.ts";
export { NetworkMap } from "./network-map.ts";
export type { Distance } from "./network-map.ts";
export * from "./key-messages.ts";
export { decodeConflictAnswer } from "./conflict.ts";
export { SerfLayer } from "./serf.ts";
export {
  CONFLICT_QUERY,
  INTERNAL_PREFIX,
  MAX_LAMPORT_TIME,
  PING_QUERY,
  SERF_MESSAGES,
} from "./wire.ts";
export type { SerfMessage } from "./wire.ts";
