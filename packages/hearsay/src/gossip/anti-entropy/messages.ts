/**
 * The messages of anti-entropy. Their bytes are in `wire.ts`.
 * @module
 */
import type { Message } from "../../core/kernel/index.ts";
import type { ClockReading } from "./cluster-time.ts";

/** One store's part of a message of comparisons. */
export interface TalkPart {
  readonly store: string;
  /** Messages before this one in the comparison. */
  readonly step: number;
  readonly words: Uint8Array | undefined;
}

/** A message of the comparisons between two nodes. */
export interface Talk extends Message {
  readonly type: "talk";
  readonly parts: readonly TalkPart[];
}

/** A new write, which each node passes on once. */
export interface News extends Message {
  readonly type: "news";
  readonly store: string;
  readonly hops: number;
  readonly delta: Uint8Array | undefined;
}

/** News that waits for copies. */
export interface Offer extends Message {
  readonly type: "offer";
  readonly store: string;
  readonly hops: number;
  readonly delta: Uint8Array | undefined;
  readonly ticket: number;
}

/** The answer to an offer: the replica has the write. */
export interface Confirmed extends Message {
  readonly type: "confirmed";
  readonly store: string;
  readonly ticket: number;
  /** Empty in answer to a `change`: the session names the sender. */
  readonly holder: string;
}

/** The other answer to an offer: the sender must find its copy elsewhere. */
export interface Declined extends Message {
  readonly type: "declined";
  readonly store: string;
  readonly ticket: number;
  /** Whether the receiver has the write, but is about to end or to close the store. */
  readonly isEnding: boolean;
}

/** A write on its way along the tree of the replicas. */
export interface Change extends Message {
  readonly type: "change";
  readonly store: string;
  readonly delta: Uint8Array | undefined;
  /** The part of the ring for which the receiver passes it on. */
  readonly reach: number;
  /** 0 if the receiver is not to confirm it. */
  readonly ticket: number;
}

/** A write that waits for all replicas. */
export interface ChangeWave extends Message {
  readonly type: "changeWave";
  readonly store: string;
  readonly delta: Uint8Array | undefined;
  readonly reach: number;
  /** Names it in the echo; 0 if none is wanted. */
  readonly id: number;
}

/** The replicas within the reach of a wave have answered. */
export interface ChangeEcho extends Message {
  readonly type: "changeEcho";
  readonly id: number;
  /** How many there were, with those that were passed over. */
  readonly holders: number;
  /** How many of them have refused the write. */
  readonly refusals: number;
  /** How many of them have answered, with the refusals. Nodes of 0.3 send neither this nor `silent`. */
  readonly answers: number;
  /** The names of those that were passed over. */
  readonly silent: readonly string[];
}

/** A node that has opened a store asks whether the receiver has its contents. */
export interface Seek extends Message {
  readonly type: "seek";
  /** @internal Lets a replica check its clock before it loads a snapshot. Nodes up to 0.4.1 send none. */
  readonly clock?: ClockReading | undefined;
  readonly store: string;
  /** All replicas search, and the receiver has seen the most writes: it is to end its search. */
  readonly isChosen: boolean;
  /** With `isChosen`: the `SearchGap` with which the search ends, or empty. Added in 0.4. */
  readonly gap: string;
}

/** The answer to `seek`. It is sent again when the state changes. */
export interface Sought extends Message {
  readonly type: "sought";
  /** @internal Lets a replica check its clock before it loads a snapshot. Nodes up to 0.4.1 send none. */
  readonly clock?: ClockReading | undefined;
  readonly store: string;
  /** `opening`: the sender has not read its snapshot, or does not know its members. */
  readonly state: "opening" | "searching" | "complete" | "closed";
  /** Its rows, and while it searches, the writes that its snapshot has seen. */
  readonly rows: number;
  /** With `complete`: the `SearchGap` of the sender, or empty. Added in 0.4. */
  readonly gap: string;
}

/** Fingerprints of the stores that sender and receiver both hold. */
export interface Summary extends Message {
  readonly type: "summary";
  /** The sender's cluster time, in ms since 1970. */
  readonly wallMs: number;
  /** @internal See `ClockReading`. */
  readonly ageMs?: number | undefined;
  /** @internal */
  readonly ownMs?: number | undefined;
  /** Two lanes for each bucket of names. */
  readonly sums: readonly number[];
}

/** A store that ends asks a replica to be its successor. */
export interface HandOver extends Message {
  readonly type: "handOver";
  readonly store: string;
  readonly ticket: number;
  /** The fingerprint of the sender's store. */
  readonly high: number;
  readonly low: number;
}

/** The answer to `handOver`. It is sent again when the state changes, until that is `complete`, `refused` or `full`. */
export interface HandOverAnswer extends Message {
  readonly type: "handOverAnswer";
  readonly store: string;
  readonly ticket: number;
  readonly state: "searching" | "comparing" | "complete" | "refused" | "full";
}

/** Comes before a refusal, and names a replica that may accept. */
export interface HandOverHint extends Message {
  readonly type: "handOverHint";
  readonly store: string;
  readonly ticket: number;
  readonly member: string;
}

/** A message of anti-entropy. */
export type AntiEntropyMessage =
  | Talk
  | News
  | Offer
  | Confirmed
  | Declined
  | Change
  | ChangeWave
  | ChangeEcho
  | Seek
  | Sought
  | Summary
  | HandOver
  | HandOverAnswer
  | HandOverHint;
