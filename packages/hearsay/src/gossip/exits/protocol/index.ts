/**
 * Evidence that a process has exited.
 * @module
 */
export { Exits, EXITS_TENANT } from "./exits.ts";
export type { ExitsCommand, ProcessWanted } from "./exits.ts";
export { formatProcessId, isDescription, parseProcessId } from "./process-id.ts";
