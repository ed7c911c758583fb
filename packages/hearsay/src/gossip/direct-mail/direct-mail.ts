/**
 * Direct mail: the publisher sends a message once to every known member.
 *
 *     origin ──▶ b   ──▶ c   ──▶ d   ──✗ e   …      one packet per member, no acknowledgement
 *
 * Guarantee: best effort. A known member gets the message if its packet arrives. Nothing is
 * retransmitted, so unknown members and nodes that join later get nothing. The order is not
 * guaranteed. Wrap the protocol in `Repaired` to recover lost messages.
 *
 * A message must fit into one packet.
 * @see Demers et al. 1987, section 1.2
 * @module
 */
import { channelMessage } from "../../core/codec/index.ts";
import type { WireMessage, Traced } from "../../core/codec/index.ts";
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
  Channel,
  Instant,
  Message,
  PeerSampler,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { delivered, TRACED_PUBLICATION_FIELDS, withTraceOf } from "../broadcast/publication.ts";
import type { Publication, PublishCommand } from "../broadcast/publication.ts";
import { Publisher } from "../broadcast/publisher.ts";
import { refuses } from "../broadcast/refusal.ts";
import { resolveMailConfig } from "./config.ts";
import type { MailConfig } from "./config.ts";
import { PacedSender } from "./paced-sender.ts";

/** Options of `DirectMail`. */
export interface MailOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * The boot time in seconds since 1970. It distinguishes this process's publications from those
   * made before a restart.
   */
  readonly epoch: number;
  /** The source of the receivers. Every message is sent to all peers that the sampler knows. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<MailConfig>;
}

export interface Mail extends Message, Publication, Traced {
  readonly type: "mail";
  readonly hops: number;
}

/** The channel of direct mail. */
export const MAIL_CHANNEL: Channel = registeredChannel("mail");
const MAIL: WireMessage<Mail> = channelMessage<Mail>(
  MAIL_CHANNEL,
  1,
  "mail",
  TRACED_PUBLICATION_FIELDS,
  undefined,
  1,
);
const WIRE: TenantWire<Mail> = { channel: MAIL_CHANNEL, messages: [MAIL] };

export class DirectMail implements Broadcaster<Mail> {
  readonly name: string = "mail";
  readonly wire: TenantWire<Mail> = wiring(WIRE);
  readonly #config: MailConfig;
  readonly #sampler: PeerSampler;
  private readonly publisher: Publisher;
  private sender: PacedSender<Mail> | undefined;

  constructor(options: MailOptions) {
    const { name, epoch, sampler, config } = checkParts(options, { config: true });
    this.#config = resolveMailConfig(config);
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
    input: TenantInput<Mail, PublishCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<Mail>,
  ): void {
    switch (input.type) {
      case "message":
        this.acceptFetched(input.message, input.message.hops, now, effects);
        return;
      case "timeout":
        return this.sender?.onTimeout(now, effects);
      case "command":
        return this.#publish(input.command, now, rng, effects);
      case "signal":
        return this.publisher.onSignal(input.signal);
      default:
        return;
    }
  }

  /** Delivers a publication locally. Direct mail never forwards a publication. */
  acceptFetched(
    publication: Publication,
    hops: number,
    now: Instant,
    effects: TenantEffects<Mail>,
  ): boolean {
    const sighting = this.publisher.see(publication, now);
    if (sighting === "new") effects.notify(delivered(publication, hops));
    else effects.drop(sighting);
    return sighting !== "tooManyOrigins";
  }

  #publish(command: PublishCommand, now: Instant, rng: Rng, effects: TenantEffects<Mail>): void {
    const { topic, payload, trace } = command;
    const mail: Mail = { ...this.publisher.next, type: "mail", topic, payload, hops: 1, trace };
    this.sender ??= new PacedSender(this.#config);
    const isTooLarge = MAIL.sizeOf(mail) > this.#config.packetBytes;
    if (
      refuses(command, isTooLarge ? "mailTooLarge" : this.sender.isFull && "tooMuchMail", effects)
    )
      return;
    effects.notify(delivered(withTraceOf(command, this.publisher.publish(command, now)), 0));
    const everybody = this.#sampler.sample(this.#sampler.size, NO_PEER, rng);
    this.sender.post(mail, everybody, now, effects);
  }
}
