/**
 * The checkers, which verify invariants that must hold in every run.
 * @module
 */
export { agreementBoundMs } from "./liveness.ts";
export { Promises } from "./promises.ts";
