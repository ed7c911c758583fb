/**
 * A gossip node publishes under its name and a random prefix. The messages of a restarted node
 * therefore never look like duplicates, whatever its clock shows.
 * @module
 */
import type { Rng } from "../../core/kernel/index.ts";

/** 41 random bits in base 36. */
export const RUN_ID_LENGTH = 8;

export function newOrigin(name: string, rng: Rng): string {
  return Array.from({ length: RUN_ID_LENGTH }, () => rng.below(36).toString(36)).join("") + name;
}

export function nameOfOrigin(origin: string): string {
  return origin.slice(RUN_ID_LENGTH);
}
