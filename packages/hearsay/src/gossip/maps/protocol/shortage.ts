/**
 * Describes which memory limit of maps was reached, and the remedy.
 * @module
 */

/** A memory limit that would be exceeded. */
export interface Shortage {
  readonly option: "maps.maxBytes" | "maps.maxMapBytes";
  readonly limit: number;
  /** The bytes that are in use. */
  readonly used: number;
}

/** Returns advice on what the application can do about a limit that it has reached. */
export function adviceFor({ option }: Pick<Shortage, "option">): string {
  return option === "maps.maxBytes"
    ? "Delete keys, use fewer maps, or raise maps.maxBytes; its default is a quarter of the heap (--max-old-space-size), for all nodes of the process together. To keep one map from filling it, set maps.maxMapBytes"
    : "Delete keys, or raise maps.maxMapBytes";
}
