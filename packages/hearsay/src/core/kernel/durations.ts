/**
 * The base durations from which fixed timeouts are derived. Timeouts of membership are options,
 * and come from its presets.
 * @module
 */

export const SECOND_MS = 1000;
export const MINUTE_MS: number = 60 * SECOND_MS;
export const HOUR_MS: number = 60 * MINUTE_MS;
export const DAY_MS: number = 24 * HOUR_MS;

/** The time of a round trip between continents. */
export const ROUND_TRIP_MS = 250;

/** A healthy peer answers within this time, even on a new connection. */
export const RESPONSE_MS: number = 4 * ROUND_TRIP_MS;

/** The interval at which a few members call a seed, which may have restarted. */
export const SEED_CALL_MS: number = 2000;

/** The interval at which nodes with maps call a seed, which may have restarted. */
export const MAP_CALL_MS: number = 1000;

/** How long the maps of a new seed wait for such a call. One call may be lost. */
export const MAP_WAIT_MS: number = 2.5 * MAP_CALL_MS;

/** Gossip reaches every member within this time, and a small cluster detects a crash. */
export const CONVERGENCE_MS: number = 5 * RESPONSE_MS;

/** State about a silent peer is kept for this time, so that a shorter outage loses nothing. */
export const OUTAGE_MS: number = 60 * SECOND_MS;

/** A problem that persists is reported again after this time. */
export const REPORT_INTERVAL_MS: number = 60 * SECOND_MS;
