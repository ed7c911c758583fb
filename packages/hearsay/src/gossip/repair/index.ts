/**
 * Repair of lost messages on top of a broadcast protocol.
 * @module
 */
export { Repaired } from "./repaired.ts";
export { resolveRepairConfig } from "./config.ts";
export type { RepairConfig, RepairOptions } from "./config.ts";
