/**
 * Centralised multicast: a publisher sends its message to one fixed coordinator, which forwards the
 * message to all nodes.
 *
 *     origin ── post ──▶ coordinator ── copy ──▶ b, c, d, the origin …
 *
 * Guarantee: delivery is best effort, and nothing is delivered while the coordinator is
 * unavailable. The protocol serves as a baseline: one node sends n packets, the latency is two
 * hops, and the other nodes need to know only the coordinator.
 * @module
 */
import { channelMessage } from "../../../../hearsay/src/core/codec/index.ts";
import type { WireMessage } from "../../../../hearsay/src/core/codec/index.ts";
import {
  checkParts,
  NEVER,
  NO_PEER,
  registeredChannel,
  restoreState,
  saveState,
  wiring,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type {
  Instant,
  Message,
  PeerId,
  PeerSampler,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type { Broadcaster } from "../../../../hearsay/src/gossip/broadcast/broadcaster.ts";
import { resolveMailConfig } from "../../../../hearsay/src/gossip/direct-mail/config.ts";
import type { MailConfig } from "../../../../hearsay/src/gossip/direct-mail/config.ts";
import { PacedSender } from "../../../../hearsay/src/gossip/direct-mail/paced-sender.ts";
import {
  delivered,
  MAX_HOPS,
  PUBLICATION_FIELDS,
} from "../../../../hearsay/src/gossip/broadcast/publication.ts";
import type {
  Delivered,
  Publication,
  PublishCommand,
} from "../../../../hearsay/src/gossip/broadcast/publication.ts";
import { Publisher } from "../../../../hearsay/src/gossip/broadcast/publisher.ts";
import type { PublishRefused } from "../../../../hearsay/src/gossip/broadcast/index.ts";
import { refuses } from "../../../../hearsay/src/gossip/broadcast/refusal.ts";

/** Options of `Coordinated`. */
export interface CoordinatedOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * The boot time in seconds since 1970, which distinguishes this process's messages from those of
   * an earlier process.
   */
  readonly epoch: number;
  /** The node that sends to all other nodes, or `NO_PEER` on the coordinator itself. */
  readonly coordinator: PeerId;
  /** The sampler that supplies all nodes to which the coordinator forwards messages. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<MailConfig>;
}

export interface Post extends Message, Publication {
  readonly type: "post" | "copy";
  readonly hops: number;
}

const COORDINATED_CHANNEL = registeredChannel("coordinated");
const POST: WireMessage<Post> = channelMessage<Post>(
  COORDINATED_CHANNEL,
  1,
  "post",
  PUBLICATION_FIELDS,
);
const COPY: WireMessage<Post> = channelMessage<Post>(
  COORDINATED_CHANNEL,
  2,
  "copy",
  PUBLICATION_FIELDS,
);
const WIRE: TenantWire<Post> = { channel: COORDINATED_CHANNEL, messages: [POST, COPY] };

export class Coordinated implements Broadcaster<Post> {
  readonly name: string = "coordinated";
  readonly wire: TenantWire<Post> = wiring(WIRE);
  readonly #config: MailConfig;
  readonly #coordinator: PeerId;
  readonly #sampler: PeerSampler;
  private readonly publisher: Publisher;
  private sender: PacedSender<Post> | undefined;

  constructor(options: CoordinatedOptions) {
    const { name, epoch, coordinator, sampler, config } = checkParts(options, {
      coordinator: true,
      config: true,
    });
    this.#config = resolveMailConfig(config);
    this.#coordinator = coordinator;
    this.#sampler = sampler;
    this.publisher = new Publisher({ name, epoch, maxOrigins: this.#config.maxOrigins });
  }

  get deadline(): Instant {
    return this.sender?.deadline ?? NEVER;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<Post, PublishCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<Post, Delivered | PublishRefused>,
  ): void {
    switch (input.type) {
      case "message": {
        const { message, peer } = input;
        if (message.type === "post") return this.#onPost(message, peer, now, rng, effects);
        this.acceptFetched(message, message.hops, now, effects);
        return;
      }
      case "timeout":
        return this.sender?.onTimeout(now, effects);
      case "command":
        return this.#publish(input.command, now, rng, effects);
      default:
        return;
    }
  }

  /** Delivers a message. Only the coordinator forwards it. */
  acceptFetched(
    publication: Publication,
    hops: number,
    now: Instant,
    effects: TenantEffects<Post, Delivered | PublishRefused>,
  ): boolean {
    const sighting = this.publisher.see(publication, now);
    if (sighting === "new") effects.notify(delivered(publication, hops));
    else effects.drop(sighting);
    return sighting !== "tooManyOrigins";
  }

  #publish(
    command: PublishCommand,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<Post, Delivered | PublishRefused>,
  ): void {
    const { topic, payload } = command;
    const post: Post = { ...this.publisher.next, type: "post", topic, payload, hops: 1 };
    const isTooLarge = POST.sizeOf(post) > this.#config.packetBytes;
    if (refuses(command, isTooLarge && "mailTooLarge", effects)) return;
    effects.notify(delivered(this.publisher.publish(command, now), 0));
    if (this.#coordinator === NO_PEER) this.#copy({ ...post, hops: 0 }, NO_PEER, now, rng, effects);
    else effects.send(this.#coordinator, post);
  }

  #onPost(
    post: Post,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<Post, Delivered | PublishRefused>,
  ): void {
    if (this.#coordinator !== NO_PEER) return effects.drop("notTheCoordinator");
    const sighting = this.publisher.see(post, now);
    if (sighting !== "new") return effects.drop(sighting);
    effects.notify(delivered(post, post.hops));
    this.#copy(post, from, now, rng, effects);
  }

  #copy(
    post: Post,
    except: PeerId,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<Post, Delivered | PublishRefused>,
  ): void {
    this.sender ??= new PacedSender(this.#config);
    if (this.sender.isFull) return effects.drop("tooMuchMail");
    const others = this.#sampler.sample(this.#sampler.size, except, rng);
    const copy: Post = { ...post, type: "copy", hops: Math.min(post.hops, MAX_HOPS - 1) + 1 };
    this.sender.post(copy, others, now, effects);
  }
}
