/**
 * Every code that a `trouble` event can have, with the count 0. Prometheus sees no increase in a
 * series that begins at 1, so it would miss the first event of a code.
 * @module
 */
import type { ErrorCode } from "hearsay";

/**
 * The type makes the compiler require an entry for each new code. Only the simulator throws the two
 * omitted codes.
 */
export const NO_TROUBLES: Readonly<Record<Exclude<ErrorCode, "ERR_STALLED" | "ERR_TRIAL">, 0>> = {
  ERR_ADDRESS: 0,
  ERR_ADDRESS_IN_USE: 0,
  ERR_ADDRESS_UNAVAILABLE: 0,
  ERR_ARBITER: 0,
  ERR_CLOCK: 0,
  ERR_DATABASE: 0,
  ERR_DECODE: 0,
  ERR_DISCOVERY: 0,
  ERR_HALTED: 0,
  ERR_HANDLER: 0,
  ERR_INTERNAL: 0,
  ERR_INVALID: 0,
  ERR_JOIN: 0,
  ERR_KEY: 0,
  ERR_KIND: 0,
  ERR_LEASE_LOST: 0,
  ERR_LINK_BROKEN: 0,
  ERR_MEMORY_LOST: 0,
  ERR_MESSAGE_TOO_LARGE: 0,
  ERR_META_TOO_LARGE: 0,
  ERR_MISSED: 0,
  ERR_NAME_TAKEN: 0,
  ERR_NO_HANDLER: 0,
  ERR_NO_OWNER: 0,
  ERR_OPTION: 0,
  ERR_PATH_STALLED: 0,
  ERR_PEER_INCAPABLE: 0,
  ERR_PLATFORM: 0,
  ERR_QUEUE_FULL: 0,
  ERR_RECORDING: 0,
  ERR_RESOLVE: 0,
  ERR_SEND: 0,
  ERR_SEPARATED: 0,
  ERR_SNAPSHOT: 0,
  ERR_SOCKET: 0,
  ERR_STATE: 0,
  ERR_STRANGER: 0,
  ERR_TENANT: 0,
  ERR_TICK_SKIPPED: 0,
  ERR_TIMEOUT: 0,
  ERR_TOO_MANY_MEMBERS: 0,
  ERR_UNANSWERED: 0,
  ERR_UNKNOWN_MEMBER: 0,
};
