/**
 * The messages of anti-entropy. Their encoding is in `wire.ts`.
 * @module
 */
import type { Message } from "../../core/kernel/index.ts";
import type { ClockReading } from "./cluster-time.ts";

/** One store's part of a `ComparisonMessage`. */
export interface ComparisonPart {
  readonly store: string;
  /** The number of earlier messages in this comparison. */
  readonly step: number;
  readonly payload: Uint8Array | undefined;
}

/** A message that carries one step of a comparison, for one or more stores. */
export interface ComparisonMessage extends Message {
  readonly type: "comparison";
  readonly parts: readonly ComparisonPart[];
}

/** An update that spreads as a rumor: each node forwards it once. */
export interface News extends Message {
  readonly type: "news";
  readonly store: string;
  readonly hops: number;
  readonly delta: Uint8Array | undefined;
}

/** An update whose writer waits for replicas to confirm it. */
export interface Offer extends Message {
  readonly type: "offer";
  readonly store: string;
  readonly hops: number;
  readonly delta: Uint8Array | undefined;
  readonly ticket: number;
}

/** The positive answer to an offer: the replica has the write. */
export interface Confirmed extends Message {
  readonly type: "confirmed";
  readonly store: string;
  readonly ticket: number;
  /**
   * The name of the replica. It is empty in an answer to `change`, because the session identifies
   * the sender.
   */
  readonly replica: string;
}

/** The negative answer to an offer: the writer must ask another replica. */
export interface Declined extends Message {
  readonly type: "declined";
  readonly store: string;
  readonly ticket: number;
  /** Whether the replica has the write, but is about to shut down or to close the store. */
  readonly isEnding: boolean;
}

/** A write that is forwarded along the multicast tree of the replicas. */
export interface Change extends Message {
  readonly type: "change";
  readonly store: string;
  readonly delta: Uint8Array | undefined;
  /** The part of the ring to which the receiver forwards the write. */
  readonly reach: number;
  /** The id for the confirmation, or 0 if no confirmation is requested. */
  readonly ticket: number;
}

/** An acknowledged multicast of a write that waits for all replicas. */
export interface ChangeMulticast extends Message {
  readonly type: "changeMulticast";
  readonly store: string;
  readonly delta: Uint8Array | undefined;
  readonly reach: number;
  /** The id for the acknowledgement, or 0 if no acknowledgement is requested. */
  readonly id: number;
}

/** The acknowledgement of a `ChangeMulticast`, for all replicas in the sender's subtree. */
export interface ChangeAck extends Message {
  readonly type: "changeAck";
  readonly id: number;
  /** The number of replicas in the subtree, including unresponsive replicas. */
  readonly replicas: number;
  /** The number of replicas that have refused the write. */
  readonly refusals: number;
  /** The number of replicas that have answered, including refusals. */
  readonly answers: number;
  /** The names of the replicas that were skipped because they did not respond. */
  readonly silent: readonly string[];
}

/**
 * A sync request: a node that has opened a store asks whether the receiver has the store's
 * contents.
 */
export interface SyncRequest extends Message {
  readonly type: "syncRequest";
  /**
   * @internal The sender's clocks, which let a replica check its own clock before it loads a
   * snapshot.
   */
  readonly clock?: ClockReading | undefined;
  readonly store: string;
  /**
   * Tells the receiver to end its search, because no replica is complete and the receiver has seen
   * the most writes.
   */
  readonly isChosen: boolean;
  /**
   * If `isChosen` is set, the `IncompleteReason` with which the receiver's search ends. It is empty if
   * there is no such reason.
   */
  readonly gap: string;
}

/** A dead member that may have rows of a store. See missing-replicas.ts. */
export interface MissingReplica {
  readonly name: string;
  readonly address: string;
  /** The time since the member was declared dead. */
  readonly ageMs: number;
  /** Whether the sender's copy is complete without the member. */
  readonly isCovered: boolean;
}

/**
 * The answer to `syncRequest`. It is sent again when the sender's state changes, and before the
 * answer to a pull if it has `missing`.
 */
export interface SyncResponse extends Message {
  readonly type: "syncResponse";
  /**
   * @internal The sender's clocks, which let a replica check its own clock before it loads a
   * snapshot.
   */
  readonly clock?: ClockReading | undefined;
  readonly store: string;
  /**
   * The state of the sender's store. `opening` means that the sender has not read its snapshot yet,
   * or does not know the members yet.
   */
  readonly state: "opening" | "searching" | "complete" | "closed";
  /**
   * The number of rows that the sender has. While the sender is searching, the number also includes
   * the writes that its snapshot has seen but no longer contains.
   */
  readonly rows: number;
  /**
   * An `IncompleteReason`, or an empty string. In the state `complete`, it says why the sender's
   * contents may be incomplete. In other states, it reports what the sender has observed so far,
   * such as a lost replica.
   */
  readonly gap: string;
  /** @internal */
  readonly missing?: readonly MissingReplica[] | undefined;
}

/** The fingerprints of the stores that both the sender and the receiver have. */
export interface Summary extends Message {
  readonly type: "summary";
  /** The sender's cluster time, in ms since 1970. */
  readonly wallMs: number;
  /** @internal See `ClockReading`. */
  readonly ageMs?: number | undefined;
  /** @internal */
  readonly ownMs?: number | undefined;
  /** Two 32-bit sums for each bucket of store names. */
  readonly sums: readonly number[];
}

/** A closing store's request that a replica become its successor. */
export interface HandOver extends Message {
  readonly type: "handOver";
  readonly store: string;
  readonly ticket: number;
  /** The fingerprint of the sender's store. */
  readonly high: number;
  readonly low: number;
}

/**
 * The answer to `handOver`. It is sent again whenever the state changes, until the state is
 * `complete`, `refused` or `full`.
 */
export interface HandOverAnswer extends Message {
  readonly type: "handOverAnswer";
  readonly store: string;
  readonly ticket: number;
  readonly state: "searching" | "comparing" | "complete" | "refused" | "full";
  /** Whether the sender refuses only because its replica is closing, while its node stays. @internal */
  readonly isTemporary?: boolean | undefined;
}

/** A hint that precedes the refusal of a hand-over, and names a replica that may accept. */
export interface HandOverHint extends Message {
  readonly type: "handOverHint";
  readonly store: string;
  readonly ticket: number;
  readonly member: string;
}

/** A message of anti-entropy. */
export type AntiEntropyMessage =
  | ComparisonMessage
  | News
  | Offer
  | Confirmed
  | Declined
  | Change
  | ChangeMulticast
  | ChangeAck
  | SyncRequest
  | SyncResponse
  | Summary
  | HandOver
  | HandOverAnswer
  | HandOverHint;
