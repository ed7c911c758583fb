/**
 * Flooding: a node forwards every new message to all its neighbours except the sender.
 *
 * Guarantee: a message reaches every node that the overlay connects at that moment. Flooding sends
 * one copy per link and direction, which is the baseline that broadcast trees are compared with.
 * @module
 */
import type { Traced } from "../../core/codec/index.ts";
import { channelMessage } from "../../core/codec/index.ts";
import {
  checkParts,
  NEVER,
  NO_PEER,
  registeredChannel,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Instant,
  Message,
  PeerId,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { Neighbours } from "../broadcast/neighbours.ts";
import {
  delivered,
  MAX_HOPS,
  TRACED_PUBLICATION_FIELDS,
  withTraceOf,
} from "../broadcast/publication.ts";
import type { Publication, PublishCommand } from "../broadcast/publication.ts";
import { Publisher } from "../broadcast/publisher.ts";
import { maxLinkedPayload, refuses } from "../broadcast/refusal.ts";

/** Options of `Flood`. */
export interface FloodOptions {
  /** The name of this node. */
  readonly name: string;
  /** The boot time in seconds since 1970. */
  readonly epoch: number;
  /** The name of the overlay whose links carry the messages. @default "hyparview" */
  readonly overlay?: string;
  /** The composition's `maxFrameBytes`, which limits the size of a payload. @default 1 MiB */
  readonly frameBytes?: number;
  /** The maximum number of publishers that the node tracks. @default 4096 */
  readonly maxOrigins?: number;
}

interface FloodMessage extends Message, Publication, Traced {
  readonly type: "flood";
  readonly hops: number;
}

const FLOOD_CHANNEL = registeredChannel("flood");
const FLOOD = channelMessage<FloodMessage>(
  FLOOD_CHANNEL,
  1,
  "flood",
  TRACED_PUBLICATION_FIELDS,
  undefined,
  1,
);

const WIRE: TenantWire<FloodMessage> = { channel: FLOOD_CHANNEL, messages: [FLOOD] };

export class Flood implements Broadcaster<FloodMessage> {
  readonly name = "flood";
  readonly wire: TenantWire<FloodMessage> = wiring(WIRE);
  readonly deadline: Instant = NEVER;
  readonly #maxPayloadBytes: number;
  private readonly publisher: Publisher;
  private readonly neighbours: Neighbours;

  // `maxOrigins` has the same default as in Plumtree.
  constructor(options: FloodOptions) {
    const {
      name,
      epoch,
      overlay = "hyparview",
      maxOrigins = 4096,
      frameBytes,
    } = checkParts(options, { overlay: true, frameBytes: true, maxOrigins: true });
    this.#maxPayloadBytes = maxLinkedPayload(frameBytes);
    this.publisher = new Publisher({ name, epoch, maxOrigins });
    this.neighbours = new Neighbours(overlay);
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<FloodMessage, PublishCommand>,
    now: Instant,
    _rng: Rng,
    effects: TenantEffects<FloodMessage>,
  ): void {
    switch (input.type) {
      case "message": {
        const { message, peer } = input;
        return this.#receive(message, message.hops, peer, now, effects);
      }
      case "command":
        return this.#publish(input.command, now, effects);
      case "signal":
        this.neighbours.onSignal(input.signal);
        this.publisher.onSignal(input.signal);
        return;
      default:
        return;
    }
  }

  acceptFetched(
    publication: Publication,
    hops: number,
    now: Instant,
    effects: TenantEffects<FloodMessage>,
  ): boolean {
    this.#receive(publication, hops, NO_PEER, now, effects);
    return this.publisher.hasSeen(publication);
  }

  #publish(command: PublishCommand, now: Instant, effects: TenantEffects<FloodMessage>): void {
    const isTooLarge = command.payload.length > this.#maxPayloadBytes;
    if (refuses(command, isTooLarge && "payloadTooLarge", effects)) return;
    this.#spread(withTraceOf(command, this.publisher.publish(command, now)), 0, NO_PEER, effects);
  }

  #receive(
    received: Publication & Traced,
    hops: number,
    from: PeerId,
    now: Instant,
    effects: TenantEffects<FloodMessage>,
  ): void {
    const { topic, origin, epoch, number, payload } = received;
    const publication = withTraceOf(received, { topic, origin, epoch, number, payload });
    const sighting = this.publisher.see(publication, now);
    if (sighting !== "new") return effects.drop(sighting);
    this.#spread(publication, Math.min(hops, MAX_HOPS - 1) + 1, from, effects);
  }

  #spread(
    publication: Publication,
    hops: number,
    from: PeerId,
    effects: TenantEffects<FloodMessage>,
  ): void {
    effects.notify(delivered(publication, hops));
    const message: FloodMessage = { ...publication, type: "flood", hops };
    for (const peer of this.neighbours.members) {
      if (peer !== from) effects.sendLinked(peer, message);
    }
  }
}
