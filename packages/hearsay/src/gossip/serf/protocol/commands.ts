/**
 * The commands and events of the Serf layer.
 * @module
 */
import type { Address, ErrorCode, Instant } from "../../../core/kernel/index.ts";
import type { QueryFilter } from "./filters.ts";

/**
 * A command for the Serf layer. Its outcome has the same `id`. The caller must not modify the
 * payload afterwards.
 */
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
      /** Whether members immediately acknowledge that the query has arrived. */
      readonly acks: boolean;
      /** The number of members that relay each response, in addition to the direct response. */
      readonly relayFactor: number;
      /** The timeout of the query in milliseconds, or 0 for the default timeout. */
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
   * Announces that this node is leaving. The outcome follows when the announcement has had time to
   * spread.
   */
  | { readonly type: "announceLeave"; readonly id: number }
  /** Makes the first join also deliver events from before the join. */
  | { readonly type: "replay"; readonly id: number }
  /**
   * Tells a restarted node that its application has handled all events and queries up to these
   * Lamport times.
   */
  | {
      readonly type: "resume";
      readonly id: number;
      readonly members: number;
      readonly events: number;
      readonly queries: number;
    }
  /** Announces on behalf of another member that it has left. */
  | {
      readonly type: "announceGone";
      readonly id: number;
      readonly name: string;
      readonly prune: boolean;
    };

/** A user event that any member has sent. */
export interface SerfEvent {
  readonly type: "serfEvent";
  readonly name: string;
  readonly payload: Uint8Array;
  /** The Lamport time of the event. */
  readonly ltime: number;
  /** Whether the sender allows receivers to keep only the latest event with this name. */
  readonly coalesce: boolean;
  readonly at: Instant;
}

/** A query that this node may answer. */
export interface SerfQueryEvent {
  readonly type: "serfQuery";
  /** The key that identifies the query in the `respond` command. */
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

/**
 * The results of a query that this node has sent. Each result has the `id` of the query command.
 */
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
      /** The members that match the filter but have not responded. */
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

/** Any event that the Serf layer emits. */
export type SerfLayerEvent = SerfEvent | SerfQueryEvent | SerfQueryProgress | SerfOutcome;
