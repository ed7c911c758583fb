/**
 * Answers the Plumtree that 0.3 nodes run on the overlay. This node never publishes on it.
 *
 * - `topic.ready()` of a 0.3 node waits for a digest from its first neighbour.
 * - A 0.3 node publishes on that tree for up to ten minutes after the last 0.2 node is gone. This
 *   node delivers such publications and floods them on, so that a quick second upgrade loses none.
 * @module
 */
import {
  HAS_DIRECTORY,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
  SeenOrigins,
} from "../../core/kernel/index.ts";
import type {
  DirectoryView,
  Instant,
  PeerId,
  Peers,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import { Neighbours } from "../broadcast/neighbours.ts";
import { PLUMTREE_DEFAULTS } from "./config.ts";
import { gossipOf, PLUMTREE_CHANNEL, PLUMTREE_MESSAGES } from "./wire.ts";
import type { Gossip, PlumtreeMessage } from "./wire.ts";
import { delivered, MAX_HOPS } from "../broadcast/publication.ts";
import { repairWire } from "../repair/wire.ts";
import type { RepairMessage } from "../repair/wire.ts";

type Message = PlumtreeMessage | RepairMessage;
type Effects = TenantEffects<Message>;

/** An empty log. The neighbour answers with its publications of the last seconds. */
const GREETING: Message = { type: "digest", asks: false, complete: true, origins: [], isNew: true };

const REPAIR = repairWire(PLUMTREE_CHANNEL);

/** Without the capability `plumtreeRuns`, 0.3 nodes send neither batches nor ranges. */
const WIRE: TenantWire<Message> = {
  channel: PLUMTREE_CHANNEL,
  messages: [...PLUMTREE_MESSAGES, REPAIR.digest, REPAIR.delta],
};

export class PlumtreeRelay implements Tenant<Message> {
  readonly name = "plumtree";
  readonly deadline: Instant = NEVER;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  private readonly neighbours: Neighbours;
  private readonly seen = new SeenOrigins(PLUMTREE_DEFAULTS.maxOrigins);

  constructor(overlay: string, peers: Peers, directory: DirectoryView) {
    this.#peers = peers;
    this.#directory = directory;
    this.neighbours = new Neighbours(overlay);
  }

  get wire(): TenantWire<Message> {
    return WIRE;
  }

  handle(input: TenantInput<Message>, now: Instant, _rng: Rng, effects: Effects): void {
    if (input.type === "signal") this.neighbours.onSignal(input.signal);
    if (input.type !== "message") return;
    const { message, peer } = input;
    if (message.type === "gossip") return this.#relay(message, peer, now, effects);
    if (message.type === "delta") {
      for (const one of message.publications) {
        this.#relay(gossipOf(one, one.hops + 1, "", 0, one.ageMs), peer, now, effects);
      }
    } else if (!this.neighbours.has(peer)) effects.drop("notANeighbour");
    else if (message.type === "digest" && message.isNew) effects.sendLinked(peer, GREETING);
    else if (message.type === "announce") {
      for (const { origin, epoch, number, tree } of message.announcements) {
        if (this.seen.has(origin, epoch, number) || this.#isTooOld(origin)) continue;
        const wanted = { origin, epoch, number };
        effects.sendLinked(peer, { type: "graft", wanted, tree: tree || origin });
      }
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #relay(gossip: Gossip, from: PeerId, now: Instant, effects: Effects): void {
    if (this.#isTooOld(gossip.origin)) return effects.drop("oldVersion");
    const sighting = this.seen.see(gossip.origin, gossip.epoch, gossip.number, now);
    if (sighting !== "new") return effects.drop(sighting);
    const hops = Math.min(gossip.hops, MAX_HOPS - 1);
    effects.notify(delivered(gossip, hops));
    const onward = { ...gossip, hops: hops + 1 };
    for (const peer of this.neighbours.members) if (peer !== from) effects.sendLinked(peer, onward);
  }

  /** Whether the publisher is known to run 0.1 or 0.2. */
  #isTooOld(origin: string): boolean {
    if (this.#directory.member(origin) !== undefined) return false;
    const peer = this.#peers.firstNamed(origin);
    return peer !== NO_PEER && !this.#peers.understands(peer, HAS_DIRECTORY);
  }
}
