/**
 * Names of the queries that Serf's agents ask each other.
 * @module
 */

/** Prefix of Serf's own queries. */
export const INTERNAL_PREFIX = "_serf_";

/** The query for the address of a member. */
export const CONFLICT_QUERY: string = `${INTERNAL_PREFIX}conflict`;

/** Serf's query for a sign of life. Its answers are acknowledgements. */
export const PING_QUERY = "_serf_ping";
