/**
 * What the parts of `PubSub` get with each input.
 * @module
 */
import type { DirectoryEffects, Instant } from "../kernel/index.ts";
import type { PubSubMessage } from "./wire.ts";

export interface PubSubContext {
  readonly now: Instant;
  readonly effects: DirectoryEffects<PubSubMessage>;
}
