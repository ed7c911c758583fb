/**
 * `hearsay/conformance`: suites for transports, samplers, lattices, arbiters and protocols of your own.
 * @module
 */
export * from "../conformance/index.ts";
