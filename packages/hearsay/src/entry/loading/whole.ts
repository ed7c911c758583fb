/**
 * `hearsay` as bundlers import it. Nothing is loaded later, so their output can stay one file.
 * @module
 */
export * from "../index.ts";
