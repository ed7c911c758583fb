/**
 * Options of healing: what is remembered of members that are gone, and how often they are
 * contacted.
 *
 * Each node may choose for itself; the bounds on the time in which a cluster heals hold for the
 * slowest.
 * @see docs/protocols/healing.md
 * @module
 */

export interface HealingOptions {
  /**
   * Forgotten members whose last incarnation is remembered, so that old news cannot revive them.
   * Beyond it, the oldest is removed (`forgottenGivenUp`). @default 16384
   */
  readonly maxForgotten: number;
  /** Ms for which these are remembered: longer than any process sleeps. @default 86400000 */
  readonly forgottenMs: number;
  /**
   * Ms for which members that died or left are listed by `members({ gone: true })`. @default
   * 86400000
   */
  readonly goneMs: number;
  /**
   * Listed members that died or left. Beyond it, the oldest is removed (`goneGivenUp`). @default
   * 4096
   */
  readonly maxGone: number;
  /**
   * Dead members that the node still tries to reach. Beyond it, the oldest is given up
   * (`lostGivenUp`). @default 1024
   */
  readonly maxLost: number;
  /**
   * Ms for which the node tries to reach a dead member. It never gives up the last few. @default
   * 86400000
   */
  readonly reconnectTimeoutMs: number;
  /**
   * Ms between two rounds of these attempts, if half of the members are lost; longer if fewer are.
   * Sensible: 5,000..60,000. @default 10000
   */
  readonly reconnectIntervalMs: number;
  /**
   * Lost members, and seeds, contacted in one round; 0 turns healing off. Sensible: 1..5. @default
   * 3
   */
  readonly reconnectNodes: number;
  /**
   * Changes of each member that are remembered with their reasons; 0 for none. Beyond it, the
   * oldest is removed. @default 16
   */
  readonly historyEntries: number;
  /**
   * Estimated bytes of all these changes. Beyond it, the history of the member without changes for
   * longest is removed (`historyGivenUp`). @default 1048576
   */
  readonly maxHistoryBytes: number;
  /** Attempts to join an address that closes the stream. 1..16. @default 4 */
  readonly joinTries: number;
  /** Longest wait in ms before the second attempt; it doubles for each further one. @default 250 */
  readonly joinRetryMs: number;
  /** Ms in which the same name conflict is reported once. @default 60000 */
  readonly conflictIntervalMs: number;
}

/**
 * Defaults for a local network. `goneMs` is Serf's `TombstoneTimeout`, and `reconnectTimeoutMs` its
 * `ReconnectTimeout`. The rest is our choice: shorter intervals heal sooner but send more, and
 * higher limits remember more but take more memory.
 */
export const HEALING: HealingOptions = {
  maxForgotten: 16_384,
  forgottenMs: 86_400_000,
  goneMs: 86_400_000,
  maxGone: 4096,
  maxLost: 1024,
  reconnectTimeoutMs: 86_400_000,
  reconnectIntervalMs: 10_000,
  reconnectNodes: 3,
  historyEntries: 16,
  maxHistoryBytes: 1 << 20,
  joinTries: 4,
  joinRetryMs: 250,
  conflictIntervalMs: 60_000,
};

// Wide, so that they only catch mistakes such as a wrong unit.
export const HEALING_RANGES: Readonly<
  Record<keyof HealingOptions, readonly [min: number, max: number]>
> = {
  maxForgotten: [0, 1_048_576],
  forgottenMs: [0, 31_536_000_000],
  goneMs: [0, 31_536_000_000],
  maxGone: [0, 1_048_576],
  maxLost: [0, 1_048_576],
  reconnectTimeoutMs: [0, 31_536_000_000],
  reconnectIntervalMs: [10, 86_400_000],
  reconnectNodes: [0, 64],
  historyEntries: [0, 65_536],
  maxHistoryBytes: [0, 1_073_741_824],
  joinTries: [1, 16],
  joinRetryMs: [1, 3_600_000],
  conflictIntervalMs: [0, 86_400_000],
};
