/**
 * Tracks a node's neighbours in an overlay, from the overlay's signals.
 * @module
 */
import type { NodeSignal, PeerId } from "../../core/kernel/index.ts";

export class Neighbours {
  readonly #overlay: string;
  readonly members: PeerId[] = [];

  constructor(overlay: string) {
    this.#overlay = overlay;
  }

  has(peer: PeerId): boolean {
    return this.members.includes(peer);
  }

  /** Applies a signal of this overlay. Returns the change, if there is one. */
  onSignal(signal: NodeSignal): "up" | "down" | undefined {
    if (signal.type !== "neighbourUp" && signal.type !== "neighbourDown") return undefined;
    if (signal.overlay !== this.#overlay) return undefined;
    const index = this.members.indexOf(signal.peer);
    if (signal.type === "neighbourUp") {
      if (index < 0) this.members.push(signal.peer);
      return index < 0 ? "up" : undefined;
    }
    if (index < 0) return undefined;
    this.members.splice(index, 1);
    return "down";
  }
}
