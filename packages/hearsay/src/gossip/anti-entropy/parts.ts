/**
 * The state and functions that `AntiEntropy` shares with the classes that implement its changes,
 * searches, summaries and hand-overs.
 * @module
 */
import type { PeerId, Peers, PeerSampler } from "../../core/kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { Doubts } from "./doubts.ts";
import type { HostedStores } from "./hosted-stores.ts";
import type { Inflow } from "./inflow.ts";
import type { InputContext } from "./input-context.ts";
import type { NamedReplicas } from "./named-replicas.ts";
import type { Neighbours } from "./neighbours.ts";
import type { ListedReplicas, LostReplicas } from "./replicas.ts";
import type { StoreTurn } from "./store.ts";
import type { ThrottledSender } from "./throttled-sender.ts";

export interface AntiEntropyParts {
  /** The name of this node. */
  readonly name: string;
  readonly config: AntiEntropyConfig;
  readonly peers: Peers;
  readonly replicas: ListedReplicas;
  readonly lost: LostReplicas;
  readonly doubts: Doubts;
  /**
   * The members that may have any store. These are all members in a machine without a directory,
   * and no members otherwise.
   */
  readonly unlisted: PeerSampler;
  /** The replicas that the program has named for stores. They replace `unlisted` for those stores. */
  readonly named: NamedReplicas;
  /**
   * The protocol that chooses the neighbours, if the unlisted members are only the neighbours of
   * this node.
   */
  readonly neighbours?: Neighbours | undefined;
  readonly stores: HostedStores;
  readonly throttled: ThrottledSender;
  readonly inflow: Inflow;
  /** All members, except suspects, with which this node can exchange data. */
  members(): PeerId[];
  turn(store: string, context: InputContext): StoreTurn;
  /**
   * Begins to compare stores with a peer. With `isPosted`, the whole comparison uses the session.
   */
  compare(stores: readonly string[], peer: PeerId, context: InputContext, isPosted?: boolean): void;
  /** Whether this peer, by default any peer, is handing the store over to this node. */
  isOffered(store: string, peer?: PeerId): boolean;
}
