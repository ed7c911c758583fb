/**
 * Defines a member's row in the table, and the snapshot of it that applications receive.
 *
 * Rows are kept small, because each node has one row per member: nothing is allocated before it is
 * needed, and common values (empty metadata, the usual versions) are shared.
 * @module
 */
import { addressParts, DecodeError, stateClass, Slab } from "../../../core/kernel/index.ts";
import type {
  Address,
  ChannelSet,
  Incarnation,
  Instant,
  PeerId,
} from "../../../core/kernel/index.ts";
import type { Reason } from "../reasons.ts";
import {
  FORMING,
  CAPABILITY_TAG,
  CLUSTER_TAG,
  channelsIn,
  conditionIn,
  decodeTags,
  drainStateIn,
  haveDifferentProcesses,
} from "../tags.ts";
import type { Tags } from "../tags.ts";
import { OWN_VERSIONS, equalBytes } from "../versions.ts";
import type { Alive } from "../wire.ts";

/**
 * The state of a member. A member that stops responding goes from `alive` to `suspect`, and then to
 * `dead` unless it refutes the suspicion. A member that leaves gracefully becomes `left`. Dead and
 * left members are eventually forgotten, or become `alive` again with a higher incarnation.
 */
export type MemberState = "alive" | "suspect" | "dead" | "left";

export const NO_META: Uint8Array = /* @__PURE__ */ new Uint8Array(0);

export class Member {
  static {
    stateClass("Member", this);
  }

  // Probes and state exchanges read these five fields. They come first, so that they share one or
  // two cache lines.
  peer: PeerId;
  /**
   * The member's own alive claim, as it was received. It is forwarded unchanged, and never
   * modified.
   */
  aliveClaim: StoredClaim;
  /** The incarnation of the latest accepted claim about this member, from any node. */
  incarnation: Incarnation;
  state: MemberState = "alive";
  /** The cached size of this member's row in a state exchange, or 0 if it is unknown. */
  rowBytes = 0;
  address: Address;
  stateChangedAt: Instant;
  /** The reason for the current state. */
  reason: Reason;
  /** The member's index in `StateOrder`, which owns this field. */
  index = -1;
  /**
   * Whether the member's only history entry, its join, is derived from this row instead of being
   * stored. `History` owns this field.
   */
  isOwnHistory = false;

  constructor(
    aliveClaim: StoredClaim,
    peer: PeerId,
    address: Address,
    reason: Reason,
    now: Instant,
  ) {
    this.peer = peer;
    this.address = address;
    this.aliveClaim = aliveClaim;
    this.incarnation = aliveClaim.incarnation;
    this.stateChangedAt = now;
    this.reason = reason;
  }

  get name(): string {
    return this.aliveClaim.node;
  }

  /** Stores a new alive claim that the member has made about itself. */
  setClaim(aliveClaim: StoredClaim): void {
    this.aliveClaim = aliveClaim;
    this.setIncarnation(aliveClaim.incarnation);
  }

  /** Sets the incarnation, and invalidates `rowBytes`. */
  setIncarnation(incarnation: Incarnation): void {
    this.incarnation = incarnation;
    this.rowBytes = 0;
  }

  get meta(): Uint8Array {
    return this.aliveClaim.meta ?? NO_META;
  }

  /** The member's protocol versions, as six bytes. See `versions.ts`. */
  get versions(): Uint8Array {
    return this.aliveClaim.versions;
  }
}

/** Creates an alive claim without metadata. */
export function aliveClaimAt(
  name: string,
  address: Address,
  incarnation: Incarnation,
  versions: Uint8Array = OWN_VERSIONS,
): Alive {
  const { ip: addr, port } = addressParts(address);
  return { type: "alive", incarnation, node: name, addr, port, meta: NO_META, versions };
}

/** The fields of a member that a state exchange needs. */
export type StateMember = { readonly aliveClaim: Alive } & Pick<Member, "incarnation" | "state"> &
  Partial<Pick<Member, "rowBytes" | "peer">>;

/** An immutable snapshot of a member. */
export interface MemberView {
  readonly name: string;
  readonly address: Address;
  /** The member's peer id, or `NO_PEER` if the member has been gone for a long time. */
  readonly peer: PeerId;
  readonly state: MemberState;
  readonly incarnation: Incarnation;
  readonly stateChangedAt: Instant;
  readonly reason: Reason;
  /**
   * The member's tags, excluding hearsay's internal tags. Empty if the member's metadata is missing
   * or has another format.
   */
  readonly tags: Tags;
  readonly meta: Uint8Array;
  readonly versions: Uint8Array;
  /** The protocol channels that the member handles. Empty unless the member is a hearsay node. */
  readonly channels: ChannelSet;
}

type Viewed = Pick<
  Member,
  "name" | "address" | "peer" | "state" | "incarnation" | "stateChangedAt" | "reason" | "versions"
> & { readonly meta: Uint8Array | undefined };

/**
 * Longer metadata is decoded once and cached: a thousand members with a hundred tags each would
 * block the event loop. For shorter metadata, a cache entry costs more than it saves.
 */
const SHORT_META_BYTES = 64;
const readMetas = /* @__PURE__ */ new WeakMap<Uint8Array, readonly [Tags, ChannelSet]>();

export function viewOf(member: Viewed): MemberView {
  const meta = member.meta ?? NO_META;
  const read = readMetas.get(meta) ?? [tagsOf(meta), channelsIn(meta)];
  if (meta.length > SHORT_META_BYTES) readMetas.set(meta, read);
  return {
    name: member.name,
    address: member.address,
    peer: member.peer,
    state: member.state,
    incarnation: member.incarnation,
    stateChangedAt: member.stateChangedAt,
    reason: member.reason,
    tags: read[0],
    meta: meta.length === 0 ? NO_META : meta.slice(),
    versions: member.versions.slice(),
    channels: read[1],
  };
}

/**
 * Returns whether the metadata differs only in the capability `FORMING`, in whether the member is
 * degraded, or in the mark of its process. Such a change is no change of tags.
 */
export function isSilentChange(before: Uint8Array | undefined, after: Uint8Array): boolean {
  if (before === undefined || equalBytes(before, after)) return false;
  const channels = channelsIn(before) ^ channelsIn(after);
  if (channels !== 0 && channels !== FORMING) return false;
  const hasNewCondition = conditionIn(before) !== conditionIn(after);
  if (channels === 0 && !hasNewCondition && !haveDifferentProcesses(before, after)) return false;
  if (drainStateIn(before) !== drainStateIn(after)) return false;
  const [old, present] = [tagsOf(before), tagsOf(after)];
  return old.size === present.size && [...old].every(([key, value]) => present.get(key) === value);
}

const NO_TAGS: Tags = /* @__PURE__ */ new Map<string, string>();

/**
 * Returns the tags in `meta`, excluding hearsay's internal tags. The result is empty if the
 * metadata has another format.
 */
export function tagsOf(meta: Uint8Array): Tags {
  if (meta.length === 0) return NO_TAGS;
  try {
    const tags = new Map(decodeTags(meta));
    tags.delete(CAPABILITY_TAG);
    tags.delete(CLUSTER_TAG);
    return tags;
  } catch (error) {
    if (error instanceof DecodeError) return NO_TAGS;
    throw error;
  }
}

// `StoredClaim` is an alive claim in the form in which the member table stores it. An IPv4 address
// is stored as a number, because a four-byte array takes more memory than the rest of the claim.
//
// `addr` is nevertheless an own, enumerable property, because the claim is also a message, which
// applications may copy or compare. In a restored claim, `addr` is a plain byte array.

const IPV4_BYTES = 4;

/**
 * Each slab holds 64 IPv6 addresses. A separate buffer for each address would take six times as
 * much memory.
 */
const LONG_IPS = /* @__PURE__ */ new Slab(1 << 10);

export class StoredClaim implements Alive {
  static {
    stateClass("StoredClaim", this);
  }

  /** All claims use the same getter, so that they share a hidden class. */
  static readonly #ipv4Addr: PropertyDescriptor = {
    enumerable: true,
    get(this: StoredClaim): Uint8Array {
      const addr = new Uint8Array(IPV4_BYTES);
      for (let i = 0; i < IPV4_BYTES; i++) addr[i] = (this.#ipv4 as number) >> (8 * i);
      return addr;
    },
  };

  readonly type = "alive" as const;
  readonly incarnation: Incarnation;
  readonly node: string;
  declare readonly addr: Uint8Array;
  readonly port: number;
  readonly meta: Uint8Array | undefined;
  readonly versions: Uint8Array;
  readonly #ipv4: number | undefined;

  constructor({ incarnation, node, addr, port, meta, versions }: Omit<Alive, "type">) {
    this.incarnation = incarnation;
    this.node = node;
    this.port = port;
    this.meta = meta;
    this.versions = versions;
    if (addr.length === IPV4_BYTES) {
      this.#ipv4 = numberOf(addr);
      Object.defineProperty(this, "addr", StoredClaim.#ipv4Addr);
    } else this.addr = LONG_IPS.copyOf(addr);
    // Nodes share claims, so `restoreState` must replace a claim instead of overwriting it.
    Object.freeze(this);
  }

  /** Returns whether the claim has this port and exactly these address bytes. */
  isAt(addr: Uint8Array, port: number): boolean {
    if (port !== this.port) return false;
    const ipv4 = #ipv4 in this ? this.#ipv4 : undefined;
    if (ipv4 === undefined) return equalBytes(this.addr, addr);
    return addr.length === IPV4_BYTES && numberOf(addr) === ipv4;
  }
}

function numberOf(addr: Uint8Array): number {
  let ip = 0;
  for (let i = 0; i < IPV4_BYTES; i++) ip |= (addr[i] as number) << (8 * i);
  return ip;
}

export function isGone({ state }: Member): boolean {
  return state === "dead" || state === "left";
}
