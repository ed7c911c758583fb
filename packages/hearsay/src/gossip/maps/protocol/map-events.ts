/**
 * Mutations that go to the store of a map, and events that come from it: plain data, so that recordings can hold them.
 *
 *     ReplicatedMap ── mutation ──▶ MapStore ── event ──▶ Maps ──▶ ReplicatedMap
 *
 * @module
 */
import type { SearchGap } from "../../anti-entropy/index.ts";
import type { Delta, SnapshotPage } from "../../crdt/index.ts";
import type { Shortage } from "./shortage.ts";

/** A write of the application. */
export type MapWrite = (
  | {
      readonly type: "set";
      readonly key: string;
      readonly value: Uint8Array;
      /** Ms after which the value is gone. @default it stays */
      readonly ttlMs?: number | undefined;
      readonly awaited: AwaitedCopies | undefined;
    }
  | { readonly type: "delete"; readonly key: string; readonly awaited: AwaitedCopies | undefined }
  | { readonly type: "add"; readonly amount: number; readonly awaited: AwaitedCopies | undefined }
) & {
  /**
   * How it goes to other nodes. `gathered`: with the next `spread`. `frequent`: at once, and receivers pass it on only where the
   * network is larger than what this node reaches itself. @default at once, and receivers pass it on
   */
  readonly pace?: "frequent" | "gathered" | undefined;
};

/** In a counter, this key stands for the latest sums of this node, whose names change. */
export const OWN_SUMS = "";

/** What the members of a map have agreed on: see `MapStore`. */
export type AgreedMutation =
  /** Committed rows. */
  | { readonly type: "agreed"; readonly records: readonly Uint8Array[] }
  /** The store has all rows that were committed before this checkpoint. */
  | { readonly type: "checkpoint"; readonly checkpoint: string }
  /** From now on, this node's writes have this name, which no other node uses. */
  | { readonly type: "writeAs"; readonly writer: string }
  /** The next comparison also brings the checkpoints of the other node. */
  | { readonly type: "askSeen" };

/** A row of a durable map, for replicas without the option. `order` is above the stamp of the key in the store. */
export interface CommittedRow {
  readonly key: string;
  readonly order: number;
  /** `undefined` for a deletion. */
  readonly value: Uint8Array | undefined;
  /** Ms since 1970. */
  readonly expires: number | undefined;
}

/** The contents of a snapshot. A store merges `encoded` rows in steps: see `SnapshotLoading`. */
export interface SavedContents extends Delta<unknown> {
  /** Further rows, with their number and the memory that they will take. */
  readonly encoded?: {
    readonly pages: readonly SnapshotPage[];
    readonly rowCount: number;
    readonly weight: number;
  };
}

/** What a store can be asked to do. */
export type MapMutation =
  | MapWrite
  | AgreedMutation
  /** Writes rows that the database has committed, and sends them. */
  | { readonly type: "committed"; readonly rows: readonly CommittedRow[] }
  /**
   * The rows of a snapshot. The store takes them up after a comparison with another node, so that it knows which of them
   * were deleted meanwhile; or after `patienceMs` without a comparison.
   */
  | { readonly type: "load"; readonly saved: SavedContents; readonly patienceMs: number }
  /** The map is a cache of this size: it forgets tombstones early, and drops the values that they might have deleted. */
  | { readonly type: "cache"; readonly maxBytes: number }
  /** There is no snapshot, or it cannot be read. */
  | { readonly type: "noSnapshot" }
  /**
   * Takes up the loaded snapshot now, without waiting for a comparison. It ends the search, unless `keepsSearching` is set. With
   * `isNextStep`, it only answers `mapLoading`.
   */
  | { readonly type: "takeUp"; readonly keepsSearching?: boolean; readonly isNextStep?: boolean }
  /** Sends the writes that were gathered. `isMany` if there are many, perhaps in several maps. */
  | { readonly type: "spread"; readonly isMany?: boolean }
  /**
   * Marks the store as ending, and starts its hand-over. `mapHandedOn` follows. The fields are not read.
   * @deprecated Use the mutation `ending`, then the command `handOver`.
   */
  | { readonly type: "handOn"; readonly needsHolder: boolean; readonly isSliced?: boolean }
  /** The present rows of a key wait for copies, and are sent with the next `offer`. @deprecated Use the command `handOver`. */
  | { readonly type: "await"; readonly key: string; readonly awaited: AwaitedCopies }
  /** Sends these writes once more; `peers` is not read. @deprecated The machine asks further members by itself. */
  | { readonly type: "offer"; readonly tickets: readonly number[]; readonly peers?: number }
  /** The application no longer waits for `mapHandedOn`. @deprecated The command `handOver` has a time limit. */
  | { readonly type: "giveUp" }
  /** Whether the store is about to end. */
  | { readonly type: "ending"; readonly isEnding: boolean }
  /** The application no longer waits for the copies of this write. */
  | { readonly type: "unawait"; readonly ticket: number };

/** How many other nodes must confirm a write before the event `mapKept` with this ticket. */
export interface AwaitedCopies {
  readonly ticket: number;
  readonly copies: number;
  /** Whether it waits for all replicas instead. `copies` is 0 then. @default false */
  readonly isForAll?: boolean;
}

/** The outcome of the mutation `handOn`. */
export interface HandedOn {
  /** Whether a replica that stays has confirmed that it has everything. */
  readonly isComplete: boolean;
  /** 1 if this node has made writes that no other node is known to have, otherwise 0. */
  readonly unconfirmed: number;
}

/** A changed key, with its encoded values. */
export interface MapRowChange {
  readonly key: string;
  /** None after a deletion; several after concurrent writes, the one that `get` returns first. */
  readonly values: readonly Uint8Array[];
}

/** What a store reports to its node. */
export type MapEvent =
  /** `map` is the name of the store in the cluster, here and in the other events. */
  | {
      readonly type: "mapChanged";
      readonly map: string;
      readonly changes: readonly MapRowChange[];
      /** Whether the write was made on this node. */
      readonly isLocal: boolean;
    }
  /** A write that has waited for all replicas also has the number of its `copies`, and the names of the `unconfirmed` replicas. */
  | {
      readonly type: "mapKept";
      readonly map: string;
      readonly ticket: number;
      readonly copies?: number;
      readonly unconfirmed?: readonly string[];
    }
  /** The hand-over that the mutation `handOn` started has ended. */
  | ({ readonly type: "mapHandedOn"; readonly map: string } & HandedOn)
  /** The store has taken up a part of its snapshot, and waits for the host to ask for the next step. */
  | { readonly type: "mapLoading"; readonly map: string }
  /** The store has taken up its snapshot. */
  | { readonly type: "mapLoaded"; readonly map: string }
  /** For the first time, this node lacks nothing that another replica has. */
  | { readonly type: "mapInStep"; readonly map: string; readonly holder: string }
  /** Another node has nothing more than this one, but searches for the map, too. */
  | { readonly type: "mapSearched"; readonly map: string; readonly holder: string }
  /** No other node has more of the map, or there is no room for it. */
  | { readonly type: "mapSearchEnded"; readonly map: string }
  /** The search has ended with contents that may be incomplete. `lostRows` is 0 if the number is unknown. */
  | {
      readonly type: "mapPartial";
      readonly map: string;
      readonly lostRows: number;
      readonly gap?: SearchGap;
    }
  /** The search has waited a minute for these members. */
  | { readonly type: "mapWaits"; readonly map: string; readonly members: readonly string[] }
  /** The node knows the stores of all members that answer. */
  | { readonly type: "storesListed" }
  /** This node's clock differs from the others by more than clocks may, or no longer does. */
  | { readonly type: "mapClockOff"; readonly map: string; readonly offMs: number }
  /** Another node has opened, or sent a message about, a store that is not open here. */
  | { readonly type: "storeUnknown"; readonly store: string }
  /** Another node searches for a store of which this node has only a snapshot. */
  | { readonly type: "storeSought"; readonly store: string }
  /**
   * The map has twice as many keys as it may have, or twice the bytes of `shortage`, and refuses further rows of other nodes; or no
   * longer does.
   */
  | {
      readonly type: "mapFull";
      readonly map: string;
      readonly isFull: boolean;
      readonly shortage?: Shortage;
    }
  /**
   * Other nodes have folded the sums of a counter while this node, or its snapshot, was separated from them. `addedAgain` is what this
   * node had added since.
   */
  | { readonly type: "mapSeparated"; readonly map: string; readonly addedAgain: number }
  /** Another node has sent a key or a value that exceeds this node's limits. `detail` has the size and the limit. */
  | { readonly type: "mapTooLarge"; readonly map: string; readonly detail: string }
  /** The store has taken rows that are further in the future than clocks may differ. */
  | { readonly type: "mapFromFuture"; readonly map: string; readonly rows: number };

/**
 * So many writes at once go out in sessions: a burst of datagrams would overflow the buffer of the
 * receiver.
 */
export const MANY_WRITES = 16;
