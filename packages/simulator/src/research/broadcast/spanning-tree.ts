/**
 * Broadcast on a fixed spanning tree: a node forwards a message from one branch to all its other
 * branches.
 *
 *     ack    each copy is resent until it is acknowledged
 *     nak    a node that sees a gap in an origin's sequence numbers requests the missing messages;
 *            the last sequence number of an idle origin is repeated
 *     none   each copy is sent once
 *
 * Guarantee: a message eventually reaches every node that the tree connects. With ack or nak, a
 * lost message is resent, with up to `maxTries` attempts. A dead node disconnects all nodes behind
 * it, and the tree is never repaired. The order is not guaranteed, and nodes that join later do not
 * receive earlier messages. The protocol serves as a baseline, because it sends the minimum of n −
 * 1 copies.
 * @module
 */
import {
  checkParts,
  assertNever,
  Deadlines,
  later,
  NO_PEER,
  restoreState,
  saveState,
  wiring,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type { Broadcaster } from "../../../../hearsay/src/gossip/broadcast/broadcaster.ts";
import { KeptPublications } from "../../../../hearsay/src/gossip/broadcast/kept.ts";
import {
  delivered,
  keyOf,
  MAX_HOPS,
} from "../../../../hearsay/src/gossip/broadcast/publication.ts";
import type {
  Delivered,
  Publication,
  PublicationId,
  PublishCommand,
} from "../../../../hearsay/src/gossip/broadcast/publication.ts";
import { Publisher } from "../../../../hearsay/src/gossip/broadcast/publisher.ts";
import type { PublishRefused } from "../../../../hearsay/src/gossip/broadcast/index.ts";
import { refuses } from "../../../../hearsay/src/gossip/broadcast/refusal.ts";
import { resolveTreeConfig } from "./tree-config.ts";
import type { TreeConfig } from "./tree-config.ts";
import { LEAF, MAX_NAMED, TREE_CHANNEL, TREE_MESSAGES } from "./tree-wire.ts";
import type { Leaf, Named, TreeMessage } from "./tree-wire.ts";

/** Options of `SpanningTree`. */
export interface SpanningTreeOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * The boot time in seconds since 1970, which distinguishes this process's messages from those of
   * an earlier process.
   */
  readonly epoch: number;
  /** This node's parent and children. `branchesOf` computes them from a list of all nodes. */
  readonly branches: readonly PeerId[];
  /** Options that differ from the defaults. */
  readonly config?: Partial<TreeConfig>;
}

/**
 * The parent and the children of the node at index `place`, in a tree of `count` nodes with
 * `degree` children each.
 */
export function branchesOf(place: number, count: number, degree: number): number[] {
  const branches = place === 0 ? [] : [Math.floor((place - 1) / degree)];
  const first = place * degree + 1;
  for (let child = first; child < Math.min(first + degree, count); child++) branches.push(child);
  return branches;
}

type Effects = TenantEffects<TreeMessage, Delivered | PublishRefused>;

/**
 * A message to resend: an unacknowledged copy, a request for a missing message, or an origin's last
 * sequence number.
 */
interface Retransmission {
  readonly peer: PeerId;
  readonly message: TreeMessage;
  tries: number;
}

const WIRE: TenantWire<TreeMessage> = { channel: TREE_CHANNEL, messages: TREE_MESSAGES };

export class SpanningTree implements Broadcaster<TreeMessage> {
  readonly name: string = "tree";
  readonly wire: TenantWire<TreeMessage> = wiring(WIRE);
  readonly #config: TreeConfig;
  readonly #branches: readonly PeerId[];
  private readonly publisher: Publisher;
  private readonly kept: KeptPublications<Leaf>;
  private readonly retransmissions = new Map<string, Retransmission>();
  private readonly deadlines = new Deadlines<string>();
  /**
   * The highest known sequence number of each origin. The origin that has been silent longest comes
   * first.
   */
  private readonly highest = new Map<string, { readonly epoch: number; readonly number: number }>();

  constructor(options: SpanningTreeOptions) {
    const { name, epoch, branches, config } = checkParts(options, { branches: true, config: true });
    this.#config = resolveTreeConfig(config);
    this.#branches = branches;
    const { maxOrigins, maxKept, maxKeptBytes } = this.#config;
    this.publisher = new Publisher({ name, epoch, maxOrigins });
    this.kept = new KeptPublications(maxKept, maxKeptBytes);
  }

  get deadline(): Instant {
    return this.deadlines.next;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<TreeMessage, PublishCommand>,
    now: Instant,
    _rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        return this.#onMessage(input.message, input.peer, now, effects);
      case "timeout":
        return this.#onTimeout(now, effects);
      case "command":
        return this.#publish(input.command, now, effects);
      default:
        return;
    }
  }

  acceptFetched(publication: Publication, hops: number, now: Instant, effects: Effects): boolean {
    this.#receive({ ...publication, type: "leaf", hops }, NO_PEER, now, effects);
    return this.publisher.hasSeen(publication);
  }

  #publish(command: PublishCommand, now: Instant, effects: Effects): void {
    const { topic, payload } = command;
    const leaf: Leaf = { ...this.publisher.next, type: "leaf", topic, payload, hops: 1 };
    const isTooLarge = LEAF.sizeOf(leaf) > this.#config.packetBytes;
    if (refuses(command, isTooLarge && "leafTooLarge", effects)) return;
    this.publisher.publish(command, now);
    this.#spread(leaf, 0, NO_PEER, now, effects);
  }

  #onMessage(message: TreeMessage, from: PeerId, now: Instant, effects: Effects): void {
    if (!this.#branches.includes(from)) return effects.drop("notABranch");
    switch (message.type) {
      case "leaf":
        if (this.#config.repair === "ack") {
          const { origin, epoch, number } = message;
          effects.send(from, { type: "ack", ids: [{ origin, epoch, number }] });
        }
        return this.#receive(message, from, now, effects);
      case "ack":
        for (const id of message.ids) this.#finish(retransmissionKey("leaf", from, id));
        return;
      case "nak":
        return this.#onNak(message, from, effects);
      case "tail":
        if (this.#config.repair === "nak") this.#requestGaps(message, from, true, now, effects);
        return;
      default:
        assertNever(message);
    }
  }

  #receive(leaf: Leaf, from: PeerId, now: Instant, effects: Effects): void {
    if (LEAF.sizeOf(leaf) > this.#config.packetBytes) return effects.drop("leafTooLarge");
    const sighting = this.publisher.see(leaf, now);
    if (sighting !== "new") return effects.drop(sighting);
    for (const peer of this.#branches) this.#finish(retransmissionKey("nak", peer, leaf));
    if (this.#config.repair === "nak" && from !== NO_PEER) {
      this.#requestGaps(leaf, from, false, now, effects);
    }
    this.#spread(leaf, leaf.hops, from, now, effects);
  }

  /**
   * Delivers a publication and forwards it. `hops` is the number of hops that it took to reach this
   * node.
   */
  #spread(
    publication: Publication,
    hops: number,
    from: PeerId,
    now: Instant,
    effects: Effects,
  ): void {
    const { topic, origin, epoch, number, payload } = publication;
    const next = Math.min(hops, MAX_HOPS - 1) + 1;
    const leaf: Leaf = { type: "leaf", topic, origin, epoch, number, payload, hops: next };
    effects.notify(delivered(publication, hops));
    const { repair } = this.#config;
    if (repair === "nak") this.kept.add(leaf, now);
    for (const peer of this.#branches) {
      if (peer === from) continue;
      effects.send(peer, leaf);
      if (repair === "ack")
        this.#begin(retransmissionKey("leaf", peer, leaf), peer, leaf, now, effects);
      if (repair === "nak") this.#repeatTail(leaf, peer, now, effects);
    }
  }

  /**
   * Repeats an origin's last sequence number until a later message follows, because the loss of the
   * last message leaves no visible gap.
   */
  #repeatTail(
    { origin, epoch, number }: PublicationId,
    peer: PeerId,
    now: Instant,
    effects: Effects,
  ): void {
    const key = `tail ${peer} ${origin}`;
    const known = this.retransmissions.get(key)?.message;
    if (known?.type === "tail" && known.epoch === epoch && known.number > number) return;
    this.#finish(key);
    this.#begin(key, peer, { type: "tail", origin, epoch, number }, now, effects);
  }

  /**
   * Requests the missing messages below this sequence number. If `itself` is true, also requests
   * the message with this number if it is missing.
   */
  #requestGaps(
    { origin, epoch, number }: PublicationId,
    from: PeerId,
    itself: boolean,
    now: Instant,
    effects: Effects,
  ): void {
    const known = this.highest.get(origin);
    if (
      known !== undefined &&
      (known.epoch > epoch || (known.epoch === epoch && known.number >= number))
    )
      return;
    const before = known?.epoch === epoch ? known.number : 0;
    this.highest.delete(origin);
    this.highest.set(origin, { epoch, number });
    if (this.highest.size > this.#config.maxOrigins) {
      const [silent] = this.highest.keys();
      if (silent !== undefined) this.highest.delete(silent);
    }
    const last = itself ? number : number - 1;
    for (let one = Math.max(before + 1, number - MAX_NAMED + 1); one <= last; one++) {
      const id = { origin, epoch, number: one };
      if (this.publisher.hasSeen(id)) continue;
      const nak: Named = { type: "nak", ids: [id] };
      if (!this.#begin(retransmissionKey("nak", from, id), from, nak, now, effects)) return;
      effects.send(from, nak);
    }
  }

  #onNak({ ids }: Named, from: PeerId, effects: Effects): void {
    for (const id of ids) {
      const kept = this.kept.get(id);
      if (kept === undefined) effects.drop("nakOfUnknown");
      else effects.send(from, kept.publication);
    }
  }

  /** Schedules retransmissions. Returns false if too many are pending. */
  #begin(key: string, peer: PeerId, message: TreeMessage, now: Instant, effects: Effects): boolean {
    if (this.retransmissions.size >= this.#config.maxChores) {
      effects.drop("tooManyChores");
      return false;
    }
    this.retransmissions.set(key, { peer, message, tries: 1 });
    this.deadlines.set(key, later(now, this.#config.retryMs));
    return true;
  }

  #finish(key: string): void {
    if (this.retransmissions.delete(key)) this.deadlines.delete(key);
  }

  #onTimeout(now: Instant, effects: Effects): void {
    const { maxTries, retryMs } = this.#config;
    for (;;) {
      const key = this.deadlines.takeDue(now);
      const retransmission = key === undefined ? undefined : this.retransmissions.get(key);
      if (key === undefined || retransmission === undefined) return;
      if (retransmission.tries >= maxTries) {
        this.retransmissions.delete(key);
        // A `tail` message is never acknowledged, so running out of attempts is not a failure.
        if (retransmission.message.type !== "tail") effects.drop("gaveUp");
        continue;
      }
      retransmission.tries++;
      effects.send(retransmission.peer, retransmission.message);
      this.deadlines.set(key, later(now, retryMs));
    }
  }
}

function retransmissionKey(kind: "leaf" | "nak", peer: PeerId, id: PublicationId): string {
  return `${kind} ${peer} ${keyOf(id)}`;
}
