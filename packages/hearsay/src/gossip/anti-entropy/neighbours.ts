/**
 * The interface through which a protocol without a member list runs `AntiEntropy` among a few
 * neighbours, each on a reliable link. That protocol chooses where each change is forwarded, without
 * a limit of hops. Anti-entropy sends every message with `post`, so it uses neither datagrams nor
 * streams of its own.
 *
 * The protocol itself finds a first copy and a successor, because both can be beyond the neighbours.
 * @see docs/protocols/anti-entropy.md
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import type { AntiEntropyMessage } from "./messages.ts";
import type { AntiEntropyCommand } from "./store.ts";

/** What anti-entropy asks the protocol that chooses its neighbours. */
export interface Neighbours {
  /** The neighbours that get a change after its merge. `from` is `NO_PEER` for a local change. */
  receivers(store: string, from: PeerId, isNew: boolean): readonly PeerId[];
  /** The partner of this round, or `undefined` for any neighbour. */
  partner(): PeerId | undefined;
  /** The stores that this round compares, given those whose turn it is. */
  storesOfRound(inTurn: readonly string[]): readonly string[];
  /** Whether a comparison may begin. Answers and the pulls of hand-overs are always allowed. */
  mayCompare(store: string, peer: PeerId): boolean;
  /** Whether this node answers offers, and so counts among the copies of a change. */
  mayConfirm(): boolean;
  /** The peers whose wall clocks vote on the cluster time, even if they are still unknown. */
  voters(): readonly PeerId[];
}

/** What that protocol tells anti-entropy. */
export type NeighbourInput =
  /** The sampler has gained or lost the peer. */
  | { readonly type: "neighbour"; readonly peer: PeerId; readonly isUp: boolean }
  | { readonly type: "message"; readonly peer: PeerId; readonly message: AntiEntropyMessage }
  | { readonly type: "command"; readonly command: AntiEntropyCommand }
  | { readonly type: "timeout" };
