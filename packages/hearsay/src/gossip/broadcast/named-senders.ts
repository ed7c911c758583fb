/**
 * Adds the sender's name to the datagrams of a broadcast protocol.
 *
 *     08 id e2 length name message
 *
 * The views of peer sampling are not symmetric, so most datagrams come from nodes that the receiver
 * does not know. With the name, the wrapped protocol can answer such a node, and open a link to it.
 * @module
 */
import { decodeUtf8, TYPE_BYTE, utf8Size, writeUtf8 } from "../../core/codec/index.ts";
import { checkParts, DecodeError, invariant, MAX_NAME_BYTES } from "../../core/kernel/index.ts";
import { restoreState, saveState, wiring } from "../../core/kernel/index.ts";
import type { Instant, Message, MessageType, PeerId, Peers } from "../../core/kernel/index.ts";
import type { Rng, Saved, Tenant, TenantEffects } from "../../core/kernel/index.ts";
import type { NodeEvent, TenantInput, TenantWire } from "../../core/kernel/index.ts";
import { InterceptedEffects } from "./intercepted-effects.ts";
import type { PublishCommand } from "./publication.ts";

/** Options of `NamedSenders`. */
export interface NamedSendersOptions {
  /** The name of this node. */
  readonly name: string;
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
}

interface Named extends Message {
  readonly type: "named";
  readonly sender: string;
  readonly message: Message;
}

/**
 * The number of recent datagrams whose senders are kept in the peer table, so that a sender keeps
 * its `PeerId` during a conversation. Beyond the limit, the oldest sender is released.
 */
const MAX_RETAINED_SENDERS = 64;

/** Lets a broadcast protocol answer nodes outside its partial view. Use it on every node. */
export class NamedSenders implements Tenant<Message, PublishCommand> {
  readonly name: string;
  readonly wire: TenantWire;
  private readonly inner: Tenant<Message, PublishCommand>;
  private readonly senders: PeerId[] = [];
  readonly #peers: Peers;
  readonly #naming: NamingEffects;
  /** The effects of the `handle` call in progress. */
  #effects: TenantEffects | undefined;

  constructor(inner: Tenant<Message, PublishCommand>, options: NamedSendersOptions) {
    const { name, peers } = checkParts(options, {});
    this.name = inner.name;
    this.wire = wiring({
      ...inner.wire,
      messages: [...inner.wire.messages, namedType(inner.wire)],
    });
    this.inner = inner;
    this.#peers = peers;
    this.#naming = new NamingEffects(name, (event) => this.#effects?.notify(event));
  }

  get deadline(): Instant {
    return this.inner.deadline;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<Message, PublishCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects,
  ): void {
    this.#effects = effects;
    this.inner.handle(this.#unwrap(input), now, rng, this.#naming.to(effects));
  }

  #unwrap(input: TenantInput<Message, PublishCommand>): TenantInput<Message, PublishCommand> {
    if (input.type !== "message" || input.message.type !== "named") return input;
    const { sender, message } = input.message as Named;
    const { from, carrier } = input;
    const peer = this.#peers.intern(sender, from);
    if (this.senders.push(peer) > MAX_RETAINED_SENDERS) {
      this.#peers.release(this.senders.shift() as PeerId);
    }
    return { type: "message", message, from, peer, carrier };
  }
}

class NamingEffects extends InterceptedEffects<Message> {
  readonly #sender: string;

  constructor(sender: string, onEvent: (event: NodeEvent) => void) {
    super(onEvent);
    this.#sender = sender;
  }

  override send(peer: PeerId, message: Message, second?: Message): void {
    const named: Named = { type: "named", sender: this.#sender, message };
    super.send(peer, named, second);
  }
}

function namedType({ channel, messages }: TenantWire): MessageType<Named> {
  invariant(channel !== undefined, "only a tenant with its own channel letter can name senders");
  const prefix = [TYPE_BYTE.user, channel.charCodeAt(0), 0xe2];
  const typeOf = ({ type }: Message): MessageType => {
    const found = messages.find((one) => one.type === type);
    invariant(found !== undefined, "a tenant has sent a message that its wire does not list");
    return found;
  };
  return {
    type: "named",
    prefix,
    sizeOf: ({ sender, message }) =>
      prefix.length + 1 + utf8Size(sender) + typeOf(message).sizeOf(message),
    encodeInto({ sender, message }, target, offset) {
      target.set([...prefix, utf8Size(sender)], offset);
      const at = writeUtf8(sender, target, offset + prefix.length + 1);
      return typeOf(message).encodeInto(message, target, at);
    },
    decode(bytes, start, end) {
      const length = bytes[start] ?? 0;
      const at = start + 1 + length;
      const type = messages.find((one) => one.prefix.every((byte, i) => bytes[at + i] === byte));
      if (type === undefined || at + type.prefix.length > end || length > MAX_NAME_BYTES) {
        throw new DecodeError("malformed", "expected a sender's name and a message");
      }
      const message = type.decode(bytes, at + type.prefix.length, end);
      return { type: "named", sender: decodeUtf8(bytes, start + 1, at), message };
    },
  };
}
