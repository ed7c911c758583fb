/**
 * Flooding over an overlay.
 * @module
 */
export { Flood } from "./flood.ts";
export type { FloodOptions } from "./flood.ts";
