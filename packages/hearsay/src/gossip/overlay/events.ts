/**
 * The events that overlays report to the application.
 * @module
 */
import type {
  Address,
  Message,
  NodeEvent,
  PeerId,
  Peers,
  TenantEffects,
} from "../../core/kernel/index.ts";

/** A link of an overlay has opened or closed. */
export interface NeighbourEvent extends NodeEvent {
  readonly type: "neighbourUp" | "neighbourDown";
  readonly overlay: "hyparview" | "randomLinks";
  readonly name: string;
}

/** A contact has answered a probe, and either has a new name or was unreachable before. */
export interface ContactAnswered extends NodeEvent {
  readonly type: "contactAnswered";
  readonly name: string;
  /** The address that the `join` command gave. */
  readonly address: Address;
}

/**
 * A node with a different name than `expects` has answered at a contact's address, so the overlay
 * has dropped the contact.
 */
export interface ContactReplaced extends NodeEvent {
  readonly type: "contactReplaced";
  readonly address: Address;
}

/** Reports a change of the neighbours to the other protocols and to the application. */
export function reportNeighbour(
  type: NeighbourEvent["type"],
  overlay: NeighbourEvent["overlay"],
  peer: PeerId,
  peers: Peers,
  effects: Pick<TenantEffects<Message>, "signal" | "notify">,
): void {
  effects.signal({ type, peer, overlay });
  effects.notify({ type, overlay, name: peers.nameOf(peer) } satisfies NeighbourEvent);
}
