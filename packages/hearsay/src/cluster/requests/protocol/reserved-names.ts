/**
 * Request names that the library uses itself.
 * @module
 */

/** The name of the requests that carry calls, and of the ring that has the policy and tags of all maps. */
export const UPDATE_REQUESTS = "hearsay.maps";
