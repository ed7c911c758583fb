/**
 * `hearsay/conformance`: suites for transports, samplers, lattices, arbiters and protocols of your own.
 * @module
 */
export * from "../conformance/index.ts";
/** @internal For the fuzzer. */
export { AgreementProtocol } from "../agreement/index.ts";
