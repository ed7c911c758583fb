/**
 * Gives the application's protocols a namespace of their own, beside the node's protocols.
 *
 * A guest keeps whatever the node does not use itself. What both want, the guest gives up:
 *
 *     name               antiEntropy      ─▶  own.antiEntropy
 *     message            08 letter kind   ─▶  08 letter+80 kind
 *     memberlist's type  type             ─▶  08 E0 type
 *     stream             any opener       ─▶  E0 letter+80
 *
 * Commands, events and signals never cross between guests and the node's protocols, except that
 * guests receive the signals about members. `BoundEffects` enforces that.
 * @see docs/protocols/your-own.md#channel-letters
 * @module
 */
import { TYPE_BYTE } from "../codec/index.ts";
import { channelBit, MOVED_BIT, movedChannel } from "../kernel/index.ts";
import type { Channel, ChannelSet, Instant, MessageType, PeerId } from "../kernel/index.ts";
import type { Tenant, TenantWire } from "../kernel/index.ts";
import { checkConflicts } from "./tenant-conflicts.ts";

/** The character before `a`, which no channel has. It marks memberlist's own message types. */
const NO_LETTER = 0x60;

/** The application's protocols, as tenants of one node. */
export interface Guests {
  readonly tenants: readonly Tenant[];
  /** The letters that both the node and a guest use. */
  readonly moved: ChannelSet;
}

/**
 * @param hosts the node's own protocols
 * @param movedAt returns the letters that a peer has moved
 * @throws HearsayError `ERR_TENANT` if two of the application's protocols conflict
 */
export function admitGuests(
  own: readonly Tenant[],
  hosts: readonly Tenant[],
  movedAt: (peer: PeerId) => ChannelSet,
): Guests {
  checkConflicts(own);
  const taken = new Set(hosts.flatMap(({ wire }) => lettersOf(wire)));
  const names = new Set(hosts.map(({ name }) => name));
  let moved = 0;
  const tenants = own.map((tenant) => {
    if (tenant.playsBuiltIn) return tenant;
    const { name, wire } = tenant;
    const [letter] = lettersOf(wire);
    const ownName = names.has(name) ? `own.${name}` : name;
    if (letter === undefined || !taken.has(letter)) return guest(tenant, ownName, wire);
    for (const one of lettersOf(wire)) moved |= channelBit(one);
    const isReadBy = (peer: PeerId): boolean => (movedAt(peer) & channelBit(letter)) !== 0;
    return guest(tenant, ownName, movedWire(wire, letter), isReadBy);
  });
  return { tenants, moved: moved as ChannelSet };
}

/** The letters that a protocol announces. The first one identifies it. */
function lettersOf({ channel, capabilities = [] }: TenantWire): readonly Channel[] {
  return channel === undefined ? capabilities : [channel, ...capabilities];
}

/** A guest has only the members of `Tenant` that concern itself, and none that steer the node. */
function guest(
  tenant: Tenant,
  name: string,
  wire: TenantWire,
  isReadBy?: (peer: PeerId) => boolean,
): Tenant {
  return {
    name,
    wire,
    guest: { name: tenant.name, isReadBy },
    get deadline(): Instant {
      return tenant.deadline;
    },
    handle: (input, now, rng, effects) => tenant.handle(input, now, rng, effects),
    ...(tenant.handleSession && { handleSession: tenant.handleSession.bind(tenant) }),
    ...(tenant.attach && { attach: tenant.attach.bind(tenant) }),
    ...(tenant.save && { save: tenant.save.bind(tenant) }),
    ...(tenant.restore && { restore: tenant.restore.bind(tenant) }),
  };
}

function movedWire(wire: TenantWire, letter: Channel): TenantWire {
  const moved = { ...wire, channel: movedChannel(letter), messages: wire.messages.map(movedType) };
  // Without this list, the tenant's streams open with its channel.
  delete moved.streams;
  return moved;
}

function movedType(codec: MessageType): MessageType {
  const [first, letter = NO_LETTER] = codec.prefix;
  const isUser = first === TYPE_BYTE.user;
  const head = [TYPE_BYTE.user, MOVED_BIT | (isUser ? letter : NO_LETTER)];
  const added = isUser ? 0 : head.length;
  return {
    type: codec.type,
    prefix: [...head, ...codec.prefix.slice(head.length - added)],
    sizeOf: (message) => added + codec.sizeOf(message),
    encodeInto(message, target, offset) {
      const end = codec.encodeInto(message, target, offset + added);
      target.set(head, offset);
      return end;
    },
    decode: (bytes, start, end) => codec.decode(bytes, start, end),
  };
}
