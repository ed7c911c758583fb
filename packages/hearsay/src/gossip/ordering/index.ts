/**
 * Ordered delivery on top of a broadcast protocol.
 * @module
 */
export { Ordered } from "./ordered.ts";
export type { OrderOptions } from "./config.ts";
export type { OrderCommand, Skipped } from "./ordered.ts";
