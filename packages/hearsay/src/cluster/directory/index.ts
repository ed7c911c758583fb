/**
 * The directory: which members have which topic or store open.
 * @module
 */
export { Directory } from "./directory.ts";
export type { DirectoryCommand } from "./directory.ts";
export type { RingsDeclared } from "./table.ts";
