/**
 * The contract of sessions: the one reliable, ordered way to each peer. Programs know it as `node.channel`.
 *
 * A session is a conversation with one process of a peer. It outlives its connections, and goes through a third member while the
 * direct link is broken. What a tenant posts arrives once and in the order of its flow, or the tenant gets `sessionDown`. What has
 * arrived by then is a beginning of what was posted, without a gap. The next `post` begins a new session.
 * @see docs/protocols/sessions.md
 * @module
 */
import type { PeerId } from "./ids.ts";

/** The flow for short messages that steer others: no later message of any flow overtakes them. */
export const CONTROL_FLOW = 0;
/** The flow of a `post` that names none. */
export const MAIN_FLOW = 1;

/** What a tenant that uses sessions declares in its `wire`. */
export interface SessionUse {
  /** Bytes for one peer that are not acknowledged yet, from which on the tenant gets `sessionFull`. */
  readonly fullBytes: number;
  /**
   * Whether peers without sessions (9fb040c and earlier) read these messages on a link. They then get them there, unnumbered, and
   * the session ends with the link. Otherwise the tenant gets `sessionDown` with the reason `incapable`.
   */
  readonly isReadByOldPeers: boolean;
  /** Links that the node dials for the sessions of all tenants. Beyond it, peers take turns. @default 512 */
  readonly maxLinks?: number;
}

/** Why a session has ended. */
export type SessionEnd =
  /** The cluster has declared the peer dead, or has forgotten it. */
  | "dead"
  /** Its address refuses connections, also those of other members: the process has ended. */
  | "refused"
  /** The peer does not know the session: it is a new process, or had declared this node dead. It can be reached. */
  | "replaced"
  /** The link to a peer without sessions has ended. It may be reachable again. */
  | "linkDown"
  /** A tenant went on posting long after `sessionFull`, or the node may have no link at all. */
  | "overLimit"
  /** The peer has no sessions, and does not read the messages of this tenant. */
  | "incapable";

/** What `handleSession` of a tenant receives. */
export type SessionInput =
  /** Once, to each tenant that has used the session. All else of the session is void: no `flushed` or `sessionFree` follows. */
  | {
      readonly type: "sessionDown";
      readonly peer: PeerId;
      readonly reason: SessionEnd;
      /** Tickets of messages that have certainly not arrived. Others that were not acknowledged may have. */
      readonly unsent: readonly number[];
    }
  /** `fullBytes` of this tenant wait for this peer. Other peers and other tenants are not affected. */
  | { readonly type: "sessionFull"; readonly peer: PeerId }
  /** After `sessionFull`: half of them have been acknowledged. */
  | { readonly type: "sessionFree"; readonly peer: PeerId }
  /** The answer to `flush`. A peer without sessions acknowledges nothing: then all has only been handed to its link. */
  | {
      readonly type: "flushed";
      readonly peer: PeerId;
      readonly ticket: number;
      readonly isAcknowledged: boolean;
    }
  /** The answer to `recall`, unless the session has ended before. */
  | {
      readonly type: "recalled";
      readonly peer: PeerId;
      readonly ticket: number;
      readonly wasSent: boolean;
    };
