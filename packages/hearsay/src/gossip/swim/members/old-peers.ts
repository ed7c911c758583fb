/**
 * Tracks the peers that run hearsay before 0.5, which a node of `createNode` refuses.
 *
 * An old peer keeps a row in the member table, because every node must halt its exclusive work for
 * as long as that peer lives. Other protocols and the application do not see the row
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

/** The live old peers have changed. @internal */
export interface OldPeersChanged {
  readonly type: "oldPeersChanged";
  readonly names: readonly string[];
}

export class OldPeers {
  /** The names of the old peers that are alive or suspect, sorted. The array is replaced, never changed. */
  live: readonly string[] = [];
  /** The node has met an old peer while it was starting, and runs only membership from then on. */
  isStartHalted = false;
  /** Whether this node looks like a plain memberlist node, so that old peers do not wait for its answers. */
  hidesChannels = false;
  /** All old peers in the member table. */
  private readonly names = new LazySet<string>();
  /** Whether this node has been in a cluster with other hearsay nodes, and without old peers. */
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

  /** Returns whether the start is halted. */
  haltStart(): boolean {
    return (this.isStartHalted = this.#refuses);
  }

  /** Called when another member's row has been added, renewed, or marked as gone. */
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
    // A node that works with other hearsay nodes needs its channels for them.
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
   * Fails a join whose state lists a live old peer. The rows are merged all the same, so that this
   * node learns when that peer has gone. Old rows come first, because any other row can make a
   * starting node ready.
   */
  checkState(
    rows: Rows,
    isJoin: boolean,
    merge: (rows: Rows) => void,
  ): ExchangeFailure | undefined {
    if (!this.#refuses) return undefined;
    const ownName = this.#self.member.name;
    // A halted node proves no cluster, and after its leave it would list exited old peers as alive.
    if (this.isStartHalted && (isJoin || this.#self.isLeaving)) {
      return { reason: "incompatible", detail: `${ownName} ${START_HALTED}` };
    }
    const oldRows = rows.filter(({ name, state, meta, incarnation }) => {
      if (state !== NODE_STATE.alive || name === ownName) return false;
      // Most rows are known, and their tags need not be decoded again.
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

  /** Only `membership` may talk to old peers, or to any peer once the start is halted. */
  admission(membership: Tenant, peers: Peers): Admission | undefined {
    if (!this.#refuses) return undefined;
    const admits = (name: string): boolean => !this.isStartHalted && !this.has(name);
    return {
      // A node of 0.3 sends its writes at once, before membership can know its version.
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
