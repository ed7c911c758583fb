/**
 * Tracks the peers that run hearsay before 0.5, which a node of `createNode` refuses.
 *
 * An old peer keeps a row in the member table, because every node must halt its exclusive work for
 * as long as that peer lives. Other protocols and the application do not see the row.
 * @see docs/protocols/swim.md#old-peers
 * @module
 */
import { LazySet, NO_CHANNELS } from "../../../core/kernel/index.ts";
import type { CurrentCall } from "../current-call.ts";
import { channelsIn, isOldVersion } from "../tags.ts";
import type { Member } from "./member.ts";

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
  /** All old peers in the member table. */
  private readonly names = new LazySet<string>();
  /** Whether this node has been in a cluster with other hearsay nodes, and without old peers. */
  private hasHadCluster = false;
  readonly #call: CurrentCall;

  constructor(call: CurrentCall) {
    this.#call = call;
  }

  has(name: string): boolean {
    return this.names.has(name);
  }

  /** Called when another member's row has been added, renewed, or marked as gone. */
  handleMember({ name, meta, state, peer }: Member): void {
    const isOld = isOldVersion(meta);
    if (isOld) this.names.add(name);
    else this.names.delete(name);
    this.hasHadCluster ||= !isOld && this.live.length === 0 && channelsIn(meta) !== NO_CHANNELS;
    const isLive = isOld && (state === "alive" || state === "suspect");
    if (isLive === this.live.includes(name)) return;
    const others = this.live.filter((other) => other !== name);
    const names = (this.live = isLive ? [...others, name].toSorted() : others);
    this.#call.effects.signal({ type: "oldPeersChanged", peer, names });
    this.#call.effects.notify<OldPeersChanged>({ type: "oldPeersChanged", names });
  }

  handleForgotten(name: string): void {
    this.names.delete(name);
  }

  /**
   * Whether this node should look like a plain memberlist node, so that old peers do not wait for
   * its answers. A node that works with other hearsay nodes needs its channels for them.
   */
  hidesChannels(hasHearsayMember: () => boolean): boolean {
    if (this.isStartHalted) return true;
    return this.live.length > 0 && !this.hasHadCluster && !hasHearsayMember();
  }
}
