/**
 * The contract of sessions, which provide reliable, ordered delivery to each peer. Applications use
 * sessions through `node.channel`.
 *
 * A session connects to one process of a peer. It outlives connections, and uses a third member as
 * a relay while the direct link is broken. A posted message arrives once and in the order of its
 * flow, or the tenant receives `sessionDown`. The messages that have arrived by then are a prefix
 * of the posted messages. The next `post` begins a new session.
 * @see docs/protocols/sessions.md
 * @module
 */
import type { PeerId } from "./ids.ts";

/** The flow for short control messages. No later message in any flow overtakes them. */
export const CONTROL_FLOW = 0;
/** The default flow of `post`. */
export const MAIN_FLOW = 1;

/** What a tenant that uses sessions declares in its `wire`. */
export interface SessionUse {
  /**
   * The back-pressure threshold: the tenant receives `sessionFull` when this many bytes for one
   * peer are unacknowledged.
   */
  readonly fullBytes: number;
  /**
   * Whether the threshold is lower on a slow path, where it is two of the session's windows.
   * @internal
   */
  readonly followsWindow?: boolean;
  /**
   * The maximum number of links that the node dials for the sessions of all tenants. Beyond this
   * limit, peers take turns.
   * @default 512
   */
  readonly maxLinks?: number;
  /**
   * Whether acknowledgements may be delayed longer, so that more messages share one
   * acknowledgement. Set it if the sender waits for an acknowledgement only when it flushes.
   * @internal
   */
  readonly acksLate?: boolean;
}

/** Why a session has ended. */
export type SessionEnd =
  /** The cluster has declared the peer dead, or has forgotten it. */
  | "dead"
  /**
   * The peer's address refuses connections, including those of other members. The process has
   * exited, unless a proxy or a firewall refuses them.
   */
  | "refused"
  /**
   * The peer is reachable but does not know the session, because it is a new process or had
   * declared this node dead.
   */
  | "replaced"
  /** A tenant kept posting long after `sessionFull`, or the node's limits allow no link at all. */
  | "overLimit";

/** What `handleSession` of a tenant receives. */
export type SessionInput =
  /** Sent once to each tenant that has used the session. No `flushed` or `sessionFree` follows. */
  | {
      readonly type: "sessionDown";
      readonly peer: PeerId;
      readonly reason: SessionEnd;
      /**
       * The tickets of the messages that certainly did not arrive. Other unacknowledged messages
       * may have arrived.
       */
      readonly unsent: readonly number[];
    }
  /**
   * This tenant has `fullBytes` of unacknowledged data for this peer. Other peers and other tenants
   * are not affected.
   */
  | { readonly type: "sessionFull"; readonly peer: PeerId }
  /** Follows `sessionFull` when half of those bytes have been acknowledged. */
  | { readonly type: "sessionFree"; readonly peer: PeerId }
  /** The answer to `flush`. */
  | {
      readonly type: "flushed";
      readonly peer: PeerId;
      readonly ticket: number;
    }
  /** The answer to `recall`, unless the session ends first. */
  | {
      readonly type: "recalled";
      readonly peer: PeerId;
      readonly ticket: number;
      readonly wasSent: boolean;
    };
