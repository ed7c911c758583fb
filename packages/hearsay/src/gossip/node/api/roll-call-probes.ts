/**
 * Sends the roll call of `PeerFinder` as probes of the overlay, because nodes of every release answer
 * those probes.
 * @module
 */
import type { Address, Instant, TenantEffects, TenantInput } from "../../../core/kernel/index.ts";
import { HyParView } from "../../hyparview/index.ts";
import type { HyParViewOptions } from "../../hyparview/index.ts";
import type { ContactMessage, PeerEntry } from "../../overlay/index.ts";
import type { KnownPeers } from "../../peer-finder/index.ts";

/** The event `rollCall` of `PeerFinder`. */
interface RollCallCommand {
  readonly type: "rollCall";
  readonly addresses: readonly Address[];
}

/** The probe names no node, so that its receiver does not refer other nodes to the sender. */
const PROBE = { type: "probe", number: 0, target: "" } as const;

/** Returns whether the input belongs to the roll call alone, so that the overlay must not get it. */
export function handleRollCall(
  input: TenantInput,
  self: PeerEntry,
  known: KnownPeers,
  now: Instant,
  effects: TenantEffects<ContactMessage>,
): boolean {
  if (input.type === "command" && input.command.type === "rollCall") {
    for (const address of (input.command as RollCallCommand).addresses)
      effects.sendTo(address, { ...PROBE, sender: self }, "alone");
    return true;
  }
  if (input.type !== "message") return false;
  const message = input.message as ContactMessage;
  if (message.type !== "probeReply") return false;
  // A listed address can be a load balancer that leads to this node.
  if (message.sender.name !== self.name)
    known.onProbeReply(message.sender, input.from, now, effects);
  return message.number === PROBE.number;
}

/** HyParView as the overlay of a gossip node. */
export class CallingHyParView extends HyParView {
  readonly #self: PeerEntry;
  readonly #known: () => KnownPeers;

  constructor(options: HyParViewOptions, known: () => KnownPeers) {
    super({ ...options, isGone: (peer) => known().isGone(peer) });
    this.#self = options.self;
    this.#known = known;
  }

  override handle(...[input, now, rng, effects]: Parameters<HyParView["handle"]>): void {
    if (!handleRollCall(input, this.#self, this.#known(), now, effects))
      super.handle(input, now, rng, effects);
  }
}
