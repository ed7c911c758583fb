/**
 * Events of overlays for the application.
 * @module
 */
import type { NodeEvent } from "../kernel/index.ts";

/** A link of an overlay has opened or closed. */
export interface NeighbourEvent extends NodeEvent {
  readonly type: "neighbourUp" | "neighbourDown";
  readonly overlay: "hyparview" | "randomLinks";
  readonly name: string;
}
