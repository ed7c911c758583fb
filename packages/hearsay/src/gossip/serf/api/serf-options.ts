/**
 * The options of `node.serf`, and their validation.
 * @module
 */
import { option, optionTable } from "../../../core/kernel/index.ts";
import type { Instant, OptionTable } from "../../../core/kernel/index.ts";
import type { MemberView } from "../../swim/index.ts";
import { SERF_DEFAULTS } from "../protocol/index.ts";
import type { PatternMatcher, SerfConfig } from "../protocol/index.ts";

/** Options of `node.serf`. */
export interface SerfOptions {
  /**
   * The maximum size of an encoded event, in bytes. Events larger than 1,300 bytes arrive late. Use
   * the same limit on every node.
   * @default 512
   */
  readonly maxEventBytes?: number;
  /** The maximum size of an encoded query or response, in bytes. @default 1024 */
  readonly maxQueryBytes?: number;
  /**
   * Whether the node maintains network coordinates as Serf agents do, so that `node.serf.rtt` can
   * estimate round-trip times. Coordinates add 134 bytes to each ack, and make the node emit
   * `probed` events.
   * @default false
   */
  readonly coordinates?: boolean;
  /**
   * Matches an RE2 regular expression against a string, for queries that filter by tag. The
   * expressions come from other members, so matching must take linear time: use `re2js`, not
   * `RegExp`. Return `undefined` for an unsupported expression, which rejects the query. Without a
   * matcher, only literal strings match; other filters match no node, and are counted as
   * `unreadableFilter`.
   */
  readonly matchPattern?: PatternMatcher;
  /**
   * The time in milliseconds after which `members()` stops listing a dead member, like Serf's
   * `reconnect_timeout`. The time is capped by `membership.goneMs`.
   * @default Infinity
   */
  readonly reapDeadMs?: number;
  /**
   * The time in milliseconds after which `members()` stops listing a member that has left, like
   * Serf's `tombstone_timeout`.
   * @default Infinity
   */
  readonly reapLeftMs?: number;
  /**
   * Whether `seeds` and `join` first try the port of `bind` for an address that has no port, as
   * Serf does, before they try port 7946.
   * @default false
   */
  readonly ownPortFirst?: boolean;
}

export interface ResolvedSerfOptions {
  readonly config: Partial<SerfConfig>;
  readonly matchPattern: PatternMatcher | undefined;
  readonly ownPortFirst?: boolean;
  /** Whether `members()` lists this member. */
  readonly isListed: (member: MemberView, now: Instant) => boolean;
}

// Below this size, the fixed fields leave no space for a name.
const MIN_BYTES = 64;

/**
 * The largest allowed value of `maxEventBytes` and `maxQueryBytes`. It is Serf's
 * `UserEventSizeLimit`.
 */
const MAX_BYTES = 9216;

const LISTED_MS = option.rule<number>(
  `a whole number in 0..${Number.MAX_SAFE_INTEGER}, or Infinity`,
  (ms) => ms === Infinity || (Number.isSafeInteger(ms) && (ms as number) >= 0),
  Infinity,
);

type AllSerfOptions = Required<Omit<SerfOptions, "matchPattern">> &
  Pick<ResolvedSerfOptions, "matchPattern">;

export const SERF_OPTIONS: OptionTable<AllSerfOptions> = optionTable<AllSerfOptions>(
  {
    maxEventBytes: option.integer(MIN_BYTES, MAX_BYTES, SERF_DEFAULTS.maxEventBytes),
    maxQueryBytes: option.integer(MIN_BYTES, MAX_BYTES, SERF_DEFAULTS.maxQueryBytes),
    coordinates: option.boolean(SERF_DEFAULTS.coordinates),
    matchPattern: option.function(undefined),
    reapDeadMs: LISTED_MS,
    reapLeftMs: LISTED_MS,
    ownPortFirst: option.boolean(false),
  },
  { needsObject: true, group: "serf", isQualified: true },
);

/** @throws HearsayError `ERR_OPTION` */
export function resolveSerfOptions(options: SerfOptions): ResolvedSerfOptions {
  const { matchPattern, reapDeadMs, reapLeftMs, ownPortFirst, ...config } =
    SERF_OPTIONS.resolve(options);
  const listedMs = { alive: Infinity, suspect: Infinity, dead: reapDeadMs, left: reapLeftMs };
  return {
    config,
    matchPattern,
    ownPortFirst,
    isListed: ({ state, stateChangedAt }, now) => now - stateChangedAt <= listedMs[state],
  };
}
