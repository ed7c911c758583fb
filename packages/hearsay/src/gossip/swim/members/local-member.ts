/**
 * This node's own member entry. A node may raise only its own incarnation, and sets only its own
 * metadata.
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import { formatChannels, NO_CHANNELS, optionError, RELEASE } from "../../../core/kernel/index.ts";
import type { ChannelSet, Incarnation } from "../../../core/kernel/index.ts";
import { nameHash } from "../addressee.ts";
import {
  CAPABILITY_TAG,
  CLUSTER_TAG,
  DECLARES_RINGS_LETTER,
  DEGRADED_LETTERS,
  DRAIN_LETTERS,
  encodeTags,
  FORMING,
  processMarkOf,
} from "../tags.ts";
import type { DegradedReason, DrainState, Tags } from "../tags.ts";
import type { Alive, Dead, Suspect } from "../wire.ts";
import type { Member } from "./member.ts";
import { StoredClaim } from "./member.ts";

/**
 * Incarnations have 32 bits on the wire. A node that has reached the highest incarnation cannot
 * refute any claim.
 */
export const LAST_INCARNATION = 0xffff_ffff;

/** The options of `Membership` that determine the node's first metadata. */
interface LocalMemberInit {
  readonly tags?: Tags;
  readonly movedChannels?: (() => ChannelSet) | undefined;
  readonly cluster?: string | undefined;
  readonly isForming?: boolean | undefined;
  readonly knowsDraining?: boolean | undefined;
  readonly knowsCrashes?: boolean | undefined;
}

export class LocalMember {
  readonly member: Member;
  /**
   * Whether this process has received its first state in a join. That state may describe an earlier
   * process with the same name.
   */
  hasFirstState = false;
  /** Whether this node has left, after which it no longer refutes claims. */
  isLeaving = false;
  /** The application's tags. This field and the next four make up the metadata. */
  tags: Tags;
  /** The channels of the node's tenants, and whether the node is still forming its cluster. */
  channels: ChannelSet;
  drainState: DrainState | undefined;
  degradedReason: DegradedReason | undefined;
  private readonly processMark: string;
  readonly #moved: (() => ChannelSet) | undefined;
  readonly #cluster: string | undefined;

  constructor(member: Member, init: LocalMemberInit = {}) {
    this.member = member;
    this.tags = new Map(init.tags);
    this.channels = init.isForming === true ? FORMING : NO_CHANNELS;
    this.drainState = init.knowsDraining === true ? "serving" : undefined;
    // The monotonic clock tells two processes apart that start within the same second.
    const start = `${member.incarnation} ${member.stateChangedAt}`;
    this.processMark = init.knowsCrashes === true ? processMarkOf(nameHash(start)) : "";
    this.#cluster = init.cluster;
    this.#moved = init.movedChannels;
  }

  /** Whether this node announces that it has not yet found its cluster. */
  get isForming(): boolean {
    return (this.channels & FORMING) !== 0;
  }

  /**
   * Encodes the metadata that this node should announce, with its current tags or with new tags.
   * @throws HearsayError `ERR_OPTION`, `ERR_META_TOO_LARGE`
   */
  encodeMeta(tags: Tags = this.tags): Uint8Array {
    const { channels, drainState, degradedReason, processMark } = this;
    const moved = this.#moved?.();
    return ownMeta(tags, channels, this.#cluster, drainState, degradedReason, processMark, moved);
  }

  /**
   * The claim with which this node, after it has left, answers nodes that still consider it alive.
   */
  get leaveClaim(): Dead | undefined {
    if (!this.isLeaving) return undefined;
    const { name, incarnation } = this.member;
    return { type: "dead", incarnation, node: name, from: name };
  }

  /** Creates this node's claim that a member is suspect. */
  suspicionOf(node: string, incarnation: Incarnation): Suspect {
    return { type: "suspect", incarnation, node, from: this.member.name };
  }

  /**
   * Raises the incarnation above both its current value and `accused`. Returns false if the
   * incarnations are exhausted, in which case the accusation cannot be refuted.
   */
  raiseAbove(accused: number): boolean {
    const next = Math.max(this.member.incarnation, accused) + 1;
    if (next > LAST_INCARNATION) return false;
    this.#updateClaim({ incarnation: next as Incarnation });
    return true;
  }

  setMeta(meta: Uint8Array): void {
    this.#updateClaim({ meta });
  }

  #updateClaim(changes: Partial<Alive>): void {
    const { member } = this;
    const { incarnation, node, addr, port, meta, versions } = member.aliveClaim;
    member.setClaim(new StoredClaim({ incarnation, node, addr, port, meta, versions, ...changes }));
  }
}

/**
 * Checks a node's name.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkName(name: string, maxBytes: number): string {
  if (name === "" || utf8Size(name) > maxBytes) {
    throw optionError("name", `a string of 1 to ${maxBytes} bytes`, name);
  }
  return name;
}

/** Checks a node's first incarnation. @throws HearsayError `ERR_OPTION` */
export function checkIncarnation(incarnation: number): Incarnation {
  if (!Number.isInteger(incarnation) || incarnation < 1 || incarnation > LAST_INCARNATION) {
    throw optionError("firstIncarnation", `a whole number in 1..${LAST_INCARNATION}`, incarnation);
  }
  return incarnation as Incarnation;
}

/**
 * This node's metadata: the application's tags, the channels of its tenants, its release number,
 * and the cluster's name.
 * @throws HearsayError `ERR_OPTION`, `ERR_META_TOO_LARGE`
 */
export function ownMeta(
  tags: Tags,
  channels: ChannelSet,
  cluster?: string,
  drainState?: DrainState,
  degraded?: DegradedReason,
  processMark = "",
  moved: ChannelSet = NO_CHANNELS,
): Uint8Array {
  for (const key of [CAPABILITY_TAG, CLUSTER_TAG]) {
    const rule = `another name: ${key} is reserved by hearsay`;
    if (tags.has(key)) throw optionError(`tags.${key}`, rule, tags.get(key));
  }
  const own = new Map(tags);
  const suffix =
    (moved === NO_CHANNELS ? "" : `+${formatChannels(moved)}`) +
    (drainState ? DRAIN_LETTERS[drainState] + DECLARES_RINGS_LETTER : "") +
    (degraded ? DEGRADED_LETTERS[degraded] : "") +
    processMark +
    RELEASE;
  if (channels !== NO_CHANNELS) own.set(CAPABILITY_TAG, formatChannels(channels) + suffix);
  if (cluster !== undefined) own.set(CLUSTER_TAG, cluster);
  return encodeTags(own);
}
