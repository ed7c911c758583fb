/**
 * Maps the first bytes of a message to the tenant that reads it.
 *
 *     00 …             memberlist's own message types, with a one-byte prefix
 *     08 letter kind   a tenant's messages, inside a memberlist user message
 *     08 kind          the messages of an application that is built on memberlist, such as Serf
 *
 * The kinds of such an application have lower byte values than all channel letters.
 * @module
 */
import { TYPE_BYTE } from "../codec/index.ts";
import { DecodeError, channelBit, invariant, joinChannels, NO_CHANNELS } from "../kernel/index.ts";
import type { ChannelSet, Message, MessageType, Tenant, TenantWire } from "../kernel/index.ts";
import { checkConflicts } from "./tenant-conflicts.ts";

const BYTE_VALUES = 0x100;

/** The tenant that reads a message, and the message's codec. */
export interface Claim {
  /** Index of the tenant. */
  readonly tenant: number;
  readonly type: MessageType;
}

export class WireRegistry {
  /** The channels of all tenants, which make up this node's capability tag. */
  readonly channels: ChannelSet;
  /**
   * The claims for memberlist's own types, indexed by type byte. An array is used because nearly
   * all messages have these types.
   */
  readonly #byByte: (Claim | undefined)[] = Array.from({ length: BYTE_VALUES }, () => undefined);
  /**
   * The claims for user messages, keyed by letter and kind for a tenant, or by kind alone for a
   * memberlist application.
   */
  readonly #byChannel = new Map<number, Claim>();
  readonly #byMessageType: ReadonlyMap<string, MessageType>[] = [];
  readonly #streams = new Map<number, number>();
  readonly #channelOwners = new Map<number, number>();
  readonly #names: readonly string[];
  readonly #wires: readonly TenantWire[];

  /**
   * @throws HearsayError `ERR_TENANT` if two tenants want the same name, letter, message or stream
   */
  constructor(tenants: readonly Tenant[]) {
    checkConflicts(tenants);
    let channels = NO_CHANNELS;
    for (const [i, { wire }] of tenants.entries()) {
      if (wire.channel !== undefined) {
        this.#channelOwners.set(wire.channel.charCodeAt(0), i);
        channels = joinChannels(channels, channelBit(wire.channel));
      }
      for (const letter of wire.capabilities ?? []) {
        // A tenant with memberlist's streams has no channel, so its own exchanges use this letter.
        if (wire.streams !== undefined) this.#channelOwners.set(letter.charCodeAt(0), i);
        channels = joinChannels(channels, channelBit(letter));
      }
      for (const type of wire.messages) {
        const key = prefixKey(type.prefix);
        if (key < BYTE_VALUES) this.#byByte[key] = { tenant: i, type };
        else this.#byChannel.set(key, { tenant: i, type });
      }
      for (const first of wire.streams ?? []) this.#streams.set(first, i);
      this.#byMessageType.push(new Map(wire.messages.map((type) => [type.type, type])));
    }
    this.channels = channels;
    this.#names = tenants.map(({ name }) => name);
    this.#wires = tenants.map(({ wire }) => wire);
  }

  /**
   * A registry for these tenants. Nodes with the same tenants share one, which saves memory in
   * simulations.
   */
  static of(tenants: readonly Tenant[]): WireRegistry {
    if (latest === undefined || !latest.#isOf(tenants)) latest = new WireRegistry(tenants);
    return latest;
  }

  /** The codecs of a tenant's messages, by their `type`. */
  codecsOf(tenant: number): ReadonlyMap<string, MessageType> {
    return this.#byMessageType[tenant] as ReadonlyMap<string, MessageType>;
  }

  /** The codec of a tenant's message. */
  typeOf(tenant: number, message: Message): MessageType {
    const type = this.#byMessageType[tenant]?.get(message.type);
    if (type !== undefined) return type;
    throw new Error(`BUG: tenant ${tenant} has no message ${message.type} in its wire`);
  }

  /**
   * Finds the reader of the message in `bytes[start, end)`.
   * @throws DecodeError `unknownType` or `unclaimed` if no tenant reads it, `truncated`, `empty`
   */
  claim(bytes: Uint8Array, start: number, end: number): Claim {
    if (start >= end) throw new DecodeError("empty", "empty message");
    const first = bytes[start] as number;
    const isUser = first === TYPE_BYTE.user;
    if (isUser && end - start < 3)
      throw new DecodeError("truncated", "user message without a header");
    const key = isUser ? userKey(bytes[start + 1] as number, bytes[start + 2] as number) : first;
    const claim = this.#find(key);
    if (claim !== undefined) return claim;
    // Other programs that are built on memberlist send such messages, so this is normal and not an
    // attack.
    if (isUser)
      throw new DecodeError("unclaimed", "a user message that no protocol of this node reads");
    throw new DecodeError(
      "unknownType",
      `no protocol of this node reads messages of type ${first}`,
    );
  }

  /** The reader of messages with this prefix. */
  find(prefix: readonly number[]): Claim | undefined {
    return this.#find(prefixKey(prefix));
  }

  /** The tenant that answers streams which open with this byte. */
  streamOwner(first: number): number | undefined {
    return this.#streams.get(first);
  }

  /** The tenant of a channel letter. */
  channelOwner(letter: number): number | undefined {
    return this.#channelOwners.get(letter);
  }

  #find(key: number): Claim | undefined {
    return key < BYTE_VALUES ? this.#byByte[key] : this.#byChannel.get(key);
  }

  #isOf(tenants: readonly Tenant[]): boolean {
    if (tenants.length !== this.#wires.length) return false;
    return this.#wires.every(({ channel, messages, streams = [], capabilities = [] }, i) => {
      const { name, wire: other } = tenants[i] as Tenant;
      const isSame = name === this.#names[i] && channel === other.channel;
      return (
        isSame &&
        areSame(messages, other.messages) &&
        areSame(streams, other.streams ?? []) &&
        areSame(capabilities, other.capabilities ?? [])
      );
    });
  }
}

/**
 * The most recently built registry. Sharing it is safe, because a registry is immutable and holds
 * no reference to a tenant.
 */
let latest: WireRegistry | undefined;

function areSame<T>(some: readonly T[], others: readonly T[]): boolean {
  return some.length === others.length && some.every((one, i) => one === others[i]);
}

function prefixKey(prefix: readonly number[]): number {
  const first = prefix[0];
  invariant(first !== undefined, "a message type needs a prefix");
  if (first !== TYPE_BYTE.user) return first;
  const letter = prefix[1];
  invariant(letter !== undefined, "a user message needs a longer prefix");
  const [, , kind = 0] = prefix;
  invariant(
    prefix.length === (letter < FIRST_LETTER ? 2 : 3),
    "a channel's message needs a prefix of three bytes, and an application's message a prefix of two bytes",
  );
  return userKey(letter, kind);
}

/** The ASCII code of `a`. */
const FIRST_LETTER = 0x61;

/**
 * Returns the lookup key of a user message, which is greater than every one-byte prefix. In a
 * message of a memberlist application, the byte after the kind belongs to the body and is ignored.
 */
function userKey(letter: number, kind: number): number {
  return letter < FIRST_LETTER ? 0x20000 | letter : 0x10000 | (letter << 8) | kind;
}
