/**
 * This node's end of one session. `sessions.ts` and `routes.ts` have the rules.
 * @module
 */
import { NO_PEER } from "../../kernel/index.ts";
import type { Instant, PeerId } from "../../kernel/index.ts";
import { SendQueue } from "./send-queue.ts";

/** One tenant's use of a session. */
export interface TenantQuota {
  /** Its unacknowledged bytes. */
  bytes: number;
  /** It has got `sessionFull`, and not yet `sessionFree`. */
  isFull: boolean;
  isExpecting: boolean;
}

/** The search for a route that works. */
export interface RouteSearch {
  /** When the wait for the peer began. */
  readonly since: Instant;
  round: number;
  /** Whether the peer has been silent for so long that relays are asked. */
  isLate: boolean;
  /** Whether the peer's address has refused the latest dial. */
  isRefused: boolean;
  /** Members that were asked to pass on a ping, and have not failed. */
  relays: readonly PeerId[];
  /** Whether a relay has reported that it cannot reach the peer either. */
  isUnreachable: boolean;
}

export interface Session {
  readonly peer: PeerId;
  /** The random id of this end. */
  readonly id: number;
  /** The id of the other end; 0 until it is known. It never changes after that. */
  otherId: number;
  /** Number of received pieces. */
  received: number;
  /** Received bytes that are not acknowledged yet, and the route that they came on. */
  unackedBytes: number;
  ackRoute: PeerId;
  /** The link that pieces are sent on: the peer's, or a relay's. `NO_PEER` while none is known to work. */
  route: PeerId;
  search: RouteSearch | undefined;
  /** When the peer's link was last asked for. */
  dialedAt: number;
  /** When the peer last acknowledged something, or the wait for that began. */
  progressAt: Instant;
  /** When a piece was last sent or received. */
  usedAt: Instant;
  /** The time between the first and the last byte of the latest received message. */
  transferMs: number;
  /** The link has ended unannounced while something is expected: the peer may have crashed. */
  isInDoubt: boolean;
  /** One end has announced that it closes the link on purpose. */
  isClosedOnPurpose: boolean;
  /**
   * Whether a pong came through the relay since the last check, and in how many checks only the
   * relay answered.
   */
  hasRelayedPong: boolean;
  relayedChecks: number;
  /** Whether the next `Sessions.settle` will advance it. */
  isDue: boolean;
  readonly queue: SendQueue;
  /** By tenant. */
  readonly quotas: Map<number, TenantQuota>;
}

export function newSession(peer: PeerId, id: number, now: Instant): Session {
  return {
    peer,
    id,
    otherId: 0,
    received: 0,
    unackedBytes: 0,
    ackRoute: NO_PEER,
    route: NO_PEER,
    search: undefined,
    dialedAt: -Infinity,
    progressAt: now,
    usedAt: now,
    transferMs: 0,
    isInDoubt: false,
    isClosedOnPurpose: false,
    hasRelayedPong: false,
    relayedChecks: 0,
    queue: new SendQueue(),
    quotas: new Map(),
    isDue: false,
  };
}

export function isRelayed({ route, peer }: Session): boolean {
  return route !== NO_PEER && route !== peer;
}

export function isExpecting({ quotas }: Session): boolean {
  for (const quota of quotas.values()) if (quota.isExpecting) return true;
  return false;
}
