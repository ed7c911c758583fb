/**
 * Tracks _old peers_: peers that run a hearsay version before 0.5, which a node created by
 * `createNode` refuses.
 *
 * An old peer keeps a row in the member table, because every node must suspend its exclusive work
 * for as long as that peer is live. Other protocols and the application do not see the row
 * (visible-members.ts).
 * @see docs/protocols/swim.md#old-peers
 * @module
 */
import type { Admission } from "../../../core/composition/index.ts";
import {
  channelBit,
  HAS_DIRECTORY,
  includesChannels,
  LazySet,
  NO_CHANNELS,
  NO_PEER,
} from "../../../core/kernel/index.ts";
import type { ChannelSet, InternalSignal, Peers, Tenant } from "../../../core/kernel/index.ts";
import { ADDRESSED } from "../addressee.ts";
import type { CurrentCall } from "../current-call.ts";
import type { ExchangeFailure } from "../exchange/state-check.ts";
import type { RemoteState } from "../exchange/state-stream.ts";
import { channelsIn, isOldVersion, UPGRADE_PATH } from "../tags.ts";
import { NODE_STATE } from "../wire.ts";
import type { LocalMember } from "./local-member.ts";
import type { Member } from "./member.ts";
import type { MemberTable } from "./member-table.ts";

type Rows = RemoteState["rows"];

export const START_HALTED =
  "has met a hearsay version before 0.5 at its start, and must be restarted";

/** Reports that the set of live peers with a hearsay version before 0.5 has changed. */
export interface OldPeersChanged {
  readonly type: "oldPeersChanged";
  readonly names: readonly string[];
}

export class OldPeers {
  /**
   * The sorted names of the old peers that are alive or suspect. The array is replaced, never
   * mutated.
   */
  live: readonly string[] = [];
  /**
   * Whether this node encountered an old peer while it was starting. From then on it runs only the
   * membership protocol.
   */
  isStartHalted = false;
  /**
   * Whether this node presents itself as a plain memberlist node, so that old peers do not wait for
   * its answers.
   */
  hidesChannels = false;
  /** All old peers in the member table. */
  private readonly names = new LazySet<string>();
  /** Whether this node has ever been in a cluster that had other hearsay nodes and no old peers. */
  private hasHadCluster = false;
  /** Whether this node refuses old peers. Otherwise it treats them like any other member. */
  readonly #refuses: boolean;
  readonly #call: CurrentCall;
  readonly #table: MemberTable;
  readonly #self: LocalMember;

  constructor(refuses: boolean, call: CurrentCall, table: MemberTable, self: LocalMember) {
    this.#refuses = refuses;
    this.#table = table;
    this.#self = self;
    this.#call = call;
  }

  has(name: string): boolean {
    return this.names.has(name);
  }

  isRefused(meta: Uint8Array | undefined): boolean {
    return this.#refuses && isOldVersion(meta);
  }

  /** The channels on which the other protocols may send to the member. */
  channelsOf({ name, meta }: Member): ChannelSet {
    return this.isStartHalted || this.has(name) ? NO_CHANNELS : channelsIn(meta);
  }

  /** Halts the startup if this node refuses old peers, and returns whether it did. */
  haltStart(): boolean {
    return (this.isStartHalted = this.#refuses);
  }

  /** Called when another member's row has been added, updated, or marked as dead or left. */
  handleMember({ name, meta, state, peer }: Member): void {
    if (!this.#refuses) return;
    const isOld = isOldVersion(meta);
    if (isOld) this.names.add(name);
    else this.names.delete(name);
    this.hasHadCluster ||= !isOld && this.live.length === 0 && channelsIn(meta) !== NO_CHANNELS;
    const isLive = isOld && (state === "alive" || state === "suspect");
    if (isLive === this.live.includes(name)) return;
    const others = this.live.filter((other) => other !== name);
    const names = (this.live = isLive ? [...others, name].toSorted() : others);
    const effects: { signal(signal: InternalSignal): void } = this.#call.effects;
    effects.signal({ type: "oldPeersChanged", peer, names });
    this.#call.effects.notify<OldPeersChanged>({ type: "oldPeersChanged", names });
  }

  handleForgotten(name: string): void {
    this.names.delete(name);
  }

  /** Updates `hidesChannels`, and returns whether it has changed. */
  settleHiding(): boolean {
    // A node that works with other hearsay nodes must keep announcing its channels to them.
    const hides =
      this.isStartHalted ||
      (this.live.length > 0 &&
        !this.hasHadCluster &&
        !this.#table.hasReaders(channelBit(ADDRESSED)));
    if (hides === this.hidesChannels || this.#self.isLeaving) return false;
    this.hidesChannels = hides;
    return true;
  }

  /**
   * Fails a join whose state lists a live old peer. The rows are merged anyway, so that this node
   * learns when that peer has gone. The rows of old peers are merged first, because any other row
   * can make a starting node ready.
   */
  checkState(
    rows: Rows,
    isJoin: boolean,
    merge: (rows: Rows) => void,
  ): ExchangeFailure | undefined {
    if (!this.#refuses) return undefined;
    const ownName = this.#self.member.name;
    // A halted node must not be taken as proof that a cluster exists. After it has left, it would
    // also list old peers as alive that have since exited.
    if (this.isStartHalted && (isJoin || this.#self.isLeaving)) {
      return { reason: "incompatible", detail: `${ownName} ${START_HALTED}` };
    }
    const oldRows = rows.filter(({ name, state, meta, incarnation }) => {
      if (state !== NODE_STATE.alive || name === ownName) return false;
      // Most rows are already known, so their tags need not be decoded again.
      return this.#table.get(name)?.incarnation === incarnation
        ? this.has(name)
        : isOldVersion(meta);
    });
    merge(oldRows);
    const refused = oldRows.find(({ name }) => this.live.includes(name));
    if (!isJoin || refused === undefined) return undefined;
    merge(rows);
    const detail = `${refused.name} runs a hearsay version before 0.5. ${UPGRADE_PATH}`;
    return { reason: "incompatible", detail };
  }

  /**
   * Returns the filter that lets only `membership` communicate with old peers, or with any peer
   * once the startup is halted.
   */
  admission(membership: Tenant, peers: Peers): Admission | undefined {
    if (!this.#refuses) return undefined;
    const admits = (name: string): boolean => !this.isStartHalted && !this.has(name);
    return {
      // A node that runs 0.3 sends its writes immediately, before membership can know its version.
      admitsHello: ({ channels, identity }) =>
        identity !== undefined || !includesChannels(channels, channelBit(HAS_DIRECTORY)),
      admitsLink: admits,
      admitsStream: (to) => to === membership || !this.isStartHalted,
      admitsMessage: (to, _message, from) => {
        if (to === membership) return true;
        const peer = peers.at(from);
        return peer === NO_PEER || admits(peers.nameOf(peer));
      },
    };
  }
}
