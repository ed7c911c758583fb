/**
 * Adds the intended receiver to each datagram of a protocol, except to replies.
 *
 *     08 id e3 [hash of the receiver's name] · the protocol's message
 *
 * A view can hold the address of a peer that has exited, and a node of another application may be
 * using that address. Such a node drops the rest of the packet, so the two clusters stay separate.
 * @module
 */
import { channelMessage, uint32 } from "../../core/codec/index.ts";
import { HASHER, invariant, wiring } from "../../core/kernel/index.ts";
import type {
  Address,
  Command,
  Instant,
  Message,
  PeerId,
  Peers,
  Rng,
} from "../../core/kernel/index.ts";
import type { Tenant, TenantEffects, TenantInput, TenantWire } from "../../core/kernel/index.ts";
import { InterceptedEffects } from "./intercepted-effects.ts";

export interface AddressedOptions {
  /** The name of this node. */
  readonly name: string;
  readonly peers: Peers;
  /** The size of the largest message that fits into a datagram. */
  readonly datagramBytes: number;
}

interface Addressee extends Message {
  readonly type: "addressee";
  readonly hash: number;
}

/** The number of bytes that the hash of the receiver's name adds to a packet. */
export const ADDRESSEE_BYTES = 11;

export class Addressed<C extends Command> implements Tenant<Message, C> {
  readonly name: string;
  readonly wire: TenantWire;
  readonly #inner: Tenant<Message, C>;
  readonly #options: AddressedOptions;
  readonly #hash: number;
  readonly #addressing: AddressingEffects;
  /** The effects of the `handle` call in progress. */
  #effects: TenantEffects | undefined;
  #requester: Address | undefined;

  constructor(inner: Tenant<Message, C>, options: AddressedOptions) {
    const { channel, messages } = inner.wire;
    invariant(
      channel !== undefined,
      "only a tenant with its own channel letter can name receivers",
    );
    const addressee = channelMessage<Addressee>(channel, 0xe3, "addressee", { hash: uint32() });
    this.name = inner.name;
    this.wire = wiring({ ...inner.wire, messages: [...messages, addressee] });
    this.#inner = inner;
    this.#options = options;
    this.#hash = hashOf(options.name);
    this.#addressing = new AddressingEffects((event) => this.#effects?.notify(event));
    this.#addressing.addresseeOf = (peer, message) => this.#addresseeOf(peer, message);
  }

  get deadline(): Instant {
    return this.#inner.deadline;
  }

  isForAnother(message: Message): boolean {
    return message.type === "addressee" && (message as Addressee).hash !== this.#hash;
  }

  handle(input: TenantInput<Message, C>, now: Instant, rng: Rng, effects: TenantEffects): void {
    if (input.type === "message" && input.message.type === "addressee") return;
    this.#effects = effects;
    this.#requester = input.type === "message" ? input.from : undefined;
    this.#inner.handle(input, now, rng, this.#addressing.to(effects));
  }

  #addresseeOf(peer: PeerId, message: Message): Addressee | undefined {
    const { peers, datagramBytes } = this.#options;
    // A reply is for whichever process sent the request, even if it has a new name.
    if (peers.addressOf(peer) === this.#requester) return undefined;
    // With some options, a message can fill the whole packet. Omit the addressee then, because the
    // message matters more.
    const bytes =
      this.wire.messages.find(({ type }) => type === message.type)?.sizeOf(message) ?? 0;
    if (bytes + ADDRESSEE_BYTES > datagramBytes) return undefined;
    return { type: "addressee", hash: hashOf(peers.nameOf(peer)) };
  }
}

class AddressingEffects extends InterceptedEffects<Message> {
  addresseeOf!: (peer: PeerId, message: Message) => Addressee | undefined;

  override send(peer: PeerId, message: Message): void {
    const addressee = this.addresseeOf(peer, message);
    if (addressee === undefined) super.send(peer, message);
    else super.send(peer, addressee, message);
  }
}

function hashOf(name: string): number {
  return HASHER.begin(0).text(name).high;
}
