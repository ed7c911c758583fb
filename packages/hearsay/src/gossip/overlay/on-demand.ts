/**
 * Delays the links of an overlay until some node floods a topic.
 *
 * Subscribers do not know how a topic is delivered, so a node that floods declares that in the
 * directory, and every node that sees the declaration opens its links.
 * @see docs/protocols/publish-subscribe.md#the-overlay
 * @module
 */
import { earlier, later, NEVER } from "../../core/kernel/index.ts";
import { restoreState, ROUND_TRIP_MS, saveState } from "../../core/kernel/index.ts";
import type { DirectoryEffects, DirectoryInput, DirectoryView } from "../../core/kernel/index.ts";
import type { Instant, Rng, Saved } from "../../core/kernel/index.ts";
import type { Message, Tenant, TenantInput, TenantWire } from "../../core/kernel/index.ts";

/**
 * Announces that this node is going to flood. The event `overlayStarted` follows when `hasStarted`
 * becomes true.
 */
interface FloodCommand {
  readonly type: "flood";
}

/** Makes an overlay that was created with `awake: false` start to open links. */
export interface WakeCommand {
  readonly type: "wake";
}

const WAKE = { type: "command", command: { type: "wake" } } as const;

export class OnDemandOverlay implements Tenant<Message, FloodCommand> {
  readonly #directory: DirectoryView;
  private readonly overlay: Tenant;
  private phase: "unused" | "declaring" | "linking" | "started" = "unused";
  private linkedAt: Instant = NEVER;

  /**
   * @param overlay an overlay that opens no link until it receives the command `wake` or a request
   * from a peer
   */
  constructor(overlay: Tenant, directory: DirectoryView) {
    this.overlay = overlay;
    this.#directory = directory;
  }

  get name(): string {
    return this.overlay.name;
  }

  get wire(): TenantWire {
    return this.overlay.wire;
  }

  get deadline(): Instant {
    return earlier(this.overlay.deadline, this.linkedAt);
  }

  /** Whether all members know that this node floods, and have had time to open their links. */
  get hasStarted(): boolean {
    return this.phase === "started" && this.#directory.isComplete;
  }

  handle(input: TenantInput, now: Instant, rng: Rng, effects: DirectoryEffects): void {
    if (input.type === "command") {
      if (this.phase !== "unused") return;
      this.phase = "declaring";
      effects.signalDirectory({ type: "declare", kind: "flood", name: "", isOpen: true });
      return this.overlay.handle(WAKE, now, rng, effects);
    }
    this.overlay.handle(input, now, rng, effects);
    if (input.type !== "timeout" || now < this.linkedAt) return;
    this.linkedAt = NEVER;
    this.phase = "started";
    effects.notify({ type: "overlayStarted" });
  }

  handleDirectory(input: DirectoryInput, now: Instant, rng: Rng, effects: DirectoryEffects): void {
    if (input.type === "settled") {
      // A node that was alone declares its names again when it finds other nodes, so return to the
      // declaring phase.
      if (input.isFirst && this.phase !== "unused") this.phase = "declaring";
      if (this.phase !== "declaring" || !this.#directory.isSettled("flood", "")) return;
      this.phase = "linking";
      this.linkedAt = later(now, ROUND_TRIP_MS);
    } else if (input.type === "changed" && input.kind === "flood" && input.isOpen) {
      this.overlay.handle(WAKE, now, rng, effects);
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }
}
