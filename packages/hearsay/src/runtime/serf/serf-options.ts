/**
 * Options of Serf's layer.
 * @module
 */
import { checkInteger, checkNames, optionError } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import type { MemberView } from "../../membership/index.ts";
import type { PatternMatcher, SerfConfig } from "../../serf/index.ts";

/** Options of `node.serf`. */
export interface SerfOptions {
  /**
   * Bytes of the largest event, encoded, 64 to 9216; the same on every node. Events above 1,300
   * bytes arrive late. @default 512
   */
  readonly maxEventBytes?: number;
  /** Bytes of the largest query and answer, encoded, 64 to 9216. @default 1024 */
  readonly maxQueryBytes?: number;
  /**
   * Whether the node keeps network coordinates like Serf agents, from which `node.serf.rtt`
   * estimates round-trip times. They add 134 bytes to each ack, and the node emits events `probed`.
   * @default false
   */
  readonly coordinates?: boolean;
  /**
   * Finds a regular expression of RE2 in a text, for filters of queries by tag. Expressions come
   * from other members, so it must take linear time: use `re2js`, not `RegExp`. For what it does not
   * understand it returns `undefined`, and such a query is refused. Without a matcher, only plain text
   * matches; other filters match no node, and are counted as `unreadableFilter`.
   */
  readonly matchPattern?: PatternMatcher;
  /**
   * Ms after which `members()` no longer lists a dead member, like Serf's `reconnect_timeout`.
   * `membership.goneMs` limits it. @default Infinity
   */
  readonly reapDeadMs?: number;
  /** The same for a member that has left, like Serf's `tombstone_timeout`. @default Infinity */
  readonly reapLeftMs?: number;
}

export interface ResolvedSerfOptions {
  readonly config: Partial<SerfConfig>;
  readonly matchPattern: PatternMatcher | undefined;
  /** Whether `members()` lists this member. */
  readonly isListed: (member: MemberView, now: Instant) => boolean;
}

const NAMES = {
  maxEventBytes: true,
  maxQueryBytes: true,
  matchPattern: true,
  coordinates: true,
  reapDeadMs: true,
  reapLeftMs: true,
};

// Below it, the fixed fields leave no room for a name.
const MIN_BYTES = 64;

/** Bytes that `maxEventBytes` and `maxQueryBytes` may be set to; Serf's `UserEventSizeLimit`. */
const MAX_BYTES = 9216;

/** @throws HearsayError `ERR_OPTION` */
export function resolveSerfOptions(options: SerfOptions): ResolvedSerfOptions {
  if (typeof options !== "object" || options === null)
    throw optionError("serf", "an object", options);
  checkNames(options, NAMES, "serf");
  const { matchPattern, reapDeadMs = Infinity, reapLeftMs = Infinity, ...config } = options;
  for (const [name, ms] of Object.entries({ reapDeadMs, reapLeftMs })) {
    if (ms !== Infinity) checkInteger(`serf.${name}`, ms, 0, Number.MAX_SAFE_INTEGER);
  }
  const { coordinates = false, ...limits } = config;
  for (const [name, value] of Object.entries(limits)) {
    checkInteger(`serf.${name}`, value, MIN_BYTES, MAX_BYTES);
  }
  if (typeof coordinates !== "boolean") {
    throw optionError("serf.coordinates", "true or false", coordinates);
  }
  if (matchPattern !== undefined && typeof matchPattern !== "function") {
    throw optionError("serf.matchPattern", "a function", matchPattern);
  }
  const listedMs = { alive: Infinity, suspect: Infinity, dead: reapDeadMs, left: reapLeftMs };
  return {
    config,
    matchPattern,
    isListed: ({ state, stateChangedAt }, now) => now - stateChangedAt <= listedMs[state],
  };
}
