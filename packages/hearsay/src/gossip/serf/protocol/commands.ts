/**
 * Commands and events of Serf's layer.
 * @module
 */
import type { Address, ErrorCode, Instant } from "../../../core/kernel/index.ts";
import type { QueryFilter } from "./filters.ts";

/** The outcome repeats `id`. The caller must not change the bytes afterwards. */
export type SerfCommand =
  | {
      readonly type: "event";
      readonly id: number;
      readonly name: string;
      readonly payload: Uint8Array;
      readonly coalesce: boolean;
    }
  | {
      readonly type: "query";
      readonly id: number;
      readonly name: string;
      readonly payload: Uint8Array;
      readonly filter: QueryFilter;
      /** Whether members confirm at once that the query has arrived. */
      readonly acks: boolean;
      /** The number of members that relay each answer, in addition to the direct reply. */
      readonly relayFactor: number;
      /** 0 for the default. */
      readonly timeoutMs: number;
    }
  | {
      readonly type: "respond";
      readonly id: number;
      /** The `key` of the event `serfQuery`. */
      readonly query: string;
      readonly payload: Uint8Array;
    }
  /**
   * Announces that this node leaves. The outcome follows when the announcement has had time to
   * spread.
   */
  | { readonly type: "announceLeave"; readonly id: number }
  /** The first join delivers earlier events, too. */
  | { readonly type: "replay"; readonly id: number }
  /**
   * This node has restarted, and its program has handled all events and queries up to these Lamport
   * times.
   */
  | {
      readonly type: "resume";
      readonly id: number;
      readonly members: number;
      readonly events: number;
      readonly queries: number;
    }
  /** Announces that another member counts as left. */
  | {
      readonly type: "announceGone";
      readonly id: number;
      readonly name: string;
      readonly prune: boolean;
    };

/** A user event of any member. */
export interface SerfEvent {
  readonly type: "serfEvent";
  readonly name: string;
  readonly payload: Uint8Array;
  /** Lamport time of the event. */
  readonly ltime: number;
  /** Whether the sender allows receivers to keep only the latest event with this name. */
  readonly coalesce: boolean;
  readonly at: Instant;
}

/** A query that this node may answer. */
export interface SerfQueryEvent {
  readonly type: "serfQuery";
  /** The id for the command `respond`. */
  readonly key: string;
  readonly name: string;
  readonly payload: Uint8Array;
  readonly ltime: number;
  /**
   * The name of the member that sent the query. It is empty if the sender is a Serf agent older
   * than 0.9.
   */
  readonly from: string;
  readonly address: Address;
  /** The time after which responses are rejected. */
  readonly deadline: Instant;
  readonly at: Instant;
}

/** Results of a query of this node, with the `id` of its command. */
export type SerfQueryProgress =
  | { readonly type: "serfAck"; readonly id: number; readonly from: string }
  | {
      readonly type: "serfAnswer";
      readonly id: number;
      readonly from: string;
      readonly payload: Uint8Array;
    }
  /** All members have responded, or the query has timed out. */
  | {
      readonly type: "serfQueryDone";
      readonly id: number;
      /** Members that match and have not answered. */
      readonly unanswered: readonly string[];
    };

/** The outcome of a command. */
export type SerfOutcome =
  | { readonly type: "serfDone"; readonly id: number }
  | {
      readonly type: "serfRefused";
      readonly id: number;
      readonly code: ErrorCode;
      readonly message: string;
    };

/** Everything that the layer reports. */
export type SerfLayerEvent = SerfEvent | SerfQueryEvent | SerfQueryProgress | SerfOutcome;
