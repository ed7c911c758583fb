/**
 * Request names that the library uses itself.
 * @module
 */

/**
 * The name of the requests that carry map updates to a leader. It is also the name of the ring that
 * defines the policy and tags for all maps.
 */
export const UPDATE_REQUESTS = "hearsay.maps";
