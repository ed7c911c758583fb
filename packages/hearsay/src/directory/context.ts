/**
 * What the parts of the directory get with each input.
 * @module
 */
import type { DirectoryEffects, Instant, Rng, RouteEffects } from "../kernel/index.ts";
import type { DirectoryMessage } from "./wire.ts";

export interface DirectoryContext {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: DirectoryEffects<DirectoryMessage> & RouteEffects;
}
