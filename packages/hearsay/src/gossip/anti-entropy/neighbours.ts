/**
 * The interface through which a protocol without a member list runs `AntiEntropy` among a few
 * neighbours, each on a reliable link. That protocol chooses where each change is forwarded,
 * without a hop limit. Anti-entropy sends every message with `post`, so it uses neither datagrams
 * nor streams of its own.
 *
 * The protocol itself performs the initial sync and finds a successor, because the replicas that
 * these need may not be neighbours.
 * @see docs/protocols/anti-entropy.md
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import type { AntiEntropyMessage } from "./messages.ts";
import type { AntiEntropyCommand } from "./store.ts";

/** The decisions that anti-entropy delegates to the protocol that chooses its neighbours. */
export interface Neighbours {
  /**
   * Returns the neighbours to which a change is forwarded after it has been merged. `from` is
   * `NO_PEER` for a local change.
   */
  receivers(store: string, from: PeerId, isNew: boolean): readonly PeerId[];
  /** Returns the partner for this round, or `undefined` to choose a random neighbour. */
  partner(): PeerId | undefined;
  /**
   * Returns the stores that this round compares, given the stores that are next in the rotation.
   */
  storesOfRound(inTurn: readonly string[]): readonly string[];
  /** Whether a comparison may begin. Answers and the pulls of hand-overs are always allowed. */
  mayCompare(store: string, peer: PeerId): boolean;
  /** Whether this node answers offers, and so counts among the copies of a change. */
  mayConfirm(): boolean;
  /**
   * The peers whose wall clocks vote on the cluster time, including peers whose clocks are still
   * unknown.
   */
  voters(): readonly PeerId[];
}

/** An input that the protocol that chooses the neighbours passes to anti-entropy. */
export type NeighbourInput =
  /** The peer has been added to the sampler, or removed from it. */
  | { readonly type: "neighbour"; readonly peer: PeerId; readonly isUp: boolean }
  | { readonly type: "message"; readonly peer: PeerId; readonly message: AntiEntropyMessage }
  | { readonly type: "command"; readonly command: AntiEntropyCommand }
  | { readonly type: "timeout" };
