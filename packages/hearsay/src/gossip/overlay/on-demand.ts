/**
 * Delays the links of an overlay until some node floods a topic.
 *
 * Subscribers do not know how a topic is delivered, so a node that floods declares that in the
 * directory, and every node that sees the declaration opens its links. A 0.3 node floods without a
 * declaration, so a subscriber also opens its links while such a member is alive.
 * @see docs/protocols/publish-subscribe.md#the-overlay
 * @module
 */
import {
  earlier,
  HAS_DIRECTORY,
  later,
  LazySet,
  NEVER,
  registeredChannel,
} from "../../core/kernel/index.ts";
import { restoreState, ROUND_TRIP_MS, saveState } from "../../core/kernel/index.ts";
import type { DirectoryEffects, DirectoryInput, DirectoryView } from "../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers, Rng, Saved } from "../../core/kernel/index.ts";
import type { Message, Tenant, TenantInput, TenantWire } from "../../core/kernel/index.ts";

/** This node is going to flood. The event `overlayStarted` follows when `hasStarted` turns true. */
interface FloodCommand {
  readonly type: "flood";
}

/** Makes an overlay that was created with `awake: false` start to open links. */
export interface WakeCommand {
  readonly type: "wake";
}

const WAKE = { type: "command", command: { type: "wake" } } as const;

/** 0.4 nodes do not have this capability. */
const PLUMTREE_RUNS = registeredChannel("plumtreeRuns");

export class OnDemandOverlay implements Tenant<Message, FloodCommand> {
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  private readonly overlay: Tenant;
  /** The live 0.3 members that have topics. */
  private readonly undeclared = new LazySet<PeerId>();
  private hasSubscribed = false;
  private phase: "unused" | "declaring" | "linking" | "started" = "unused";
  private linkedAt: Instant = NEVER;

  /** @param overlay opens no link before the command `wake`, or a peer's request */
  constructor(overlay: Tenant, peers: Peers, directory: DirectoryView) {
    this.overlay = overlay;
    this.#peers = peers;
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
    if (input.type === "signal") this.#onSignal(input.signal, now, rng, effects);
    if (input.type !== "timeout" || now < this.linkedAt) return;
    this.linkedAt = NEVER;
    this.phase = "started";
    effects.notify({ type: "overlayStarted" });
  }

  handleDirectory(input: DirectoryInput, now: Instant, rng: Rng, effects: DirectoryEffects): void {
    if (input.type === "settled") {
      // A node that was alone declares its names again when it finds others.
      if (input.isFirst && this.phase !== "unused") this.phase = "declaring";
      if (this.phase !== "declaring" || !this.#directory.isSettled("flood", "")) return;
      this.phase = "linking";
      this.linkedAt = later(now, ROUND_TRIP_MS);
    } else if (input.type === "changed" && input.kind === "flood" && input.isOpen) {
      this.overlay.handle(WAKE, now, rng, effects);
    } else if (input.type === "declare" && input.kind === "topic") {
      this.hasSubscribed = true;
      if (this.undeclared.size > 0) this.overlay.handle(WAKE, now, rng, effects);
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #onSignal({ type, peer }: NodeSignal, now: Instant, rng: Rng, effects: DirectoryEffects): void {
    if (type !== "peerUp" && type !== "peerDown" && type !== "channelsLearnt") return;
    this.undeclared.delete(peer);
    if (type === "peerDown" || !this.#peers.understands(peer, PLUMTREE_RUNS)) return;
    if (!this.#peers.understands(peer, HAS_DIRECTORY)) return;
    this.undeclared.add(peer);
    if (this.hasSubscribed) this.overlay.handle(WAKE, now, rng, effects);
  }
}
