/**
 * `hearsay/membership`: the members of a cluster, by SWIM with Lifeguard, as a pure machine.
 * @module
 */
export * from "../membership/index.ts";
