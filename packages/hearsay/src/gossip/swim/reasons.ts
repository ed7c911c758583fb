/**
 * The reasons for a member's state. Each reason names the node that reported the change, or
 * describes what this node observed.
 *
 * Later versions may add fields, but remove none. `explanation.ts` turns reasons into sentences.
 * @module
 */
import type { Address, Incarnation, Instant, ProbeSeq } from "../../core/kernel/index.ts";
import type { TcpPingResult } from "./probing/tcp-pinger.ts";

/** The node from which this node received a claim. It need not be the claim's subject or origin. */
export interface Informant {
  readonly via: "gossip" | "pushPull";
  /**
   * The source address of the packet or stream. An address does not prove the sender's identity.
   */
  readonly address: Address;
  /** The member at that address, if one is known. */
  readonly name: string | undefined;
}

/** The transport and the address from which a claim arrived. */
export type ClaimSource = Pick<Informant, "via" | "address">;

/** Why a member has its state. */
export type Reason =
  /** This node has started. */
  | { readonly type: "started" }
  /** The member was announced for the first time, or has returned with a higher incarnation. */
  | { readonly type: "heardAlive"; readonly from: Informant }
  /** The member has refuted a suspicion of incarnation `was`. */
  | { readonly type: "refuted"; readonly was: Incarnation; readonly from: Informant }
  /**
   * This node has refuted gossip about itself: that it is suspect or dead, or an announcement that
   * it never made.
   */
  | {
      readonly type: "refuting";
      readonly claim: "suspect" | "dead" | "alive";
      /** The incarnation in the refuted message. */
      readonly was: Incarnation;
      /** The origin of the refuted message, if the message names it. */
      readonly by: string | undefined;
      readonly from: Informant;
    }
  /** The member has returned with a different address. */
  | { readonly type: "moved"; readonly previous: Address; readonly from: Informant }
  /** A new process has taken the member's name before the old process was declared dead. */
  | { readonly type: "restarted" }
  /** The member has changed its tags. */
  | { readonly type: "tagsChanged"; readonly from: Informant }
  /** This node has changed its tags. */
  | { readonly type: "tagsSet" }
  /** This node's probe got no answer, directly or through relays. */
  | {
      readonly type: "probeFailed";
      readonly seq: ProbeSeq;
      readonly startedAt: Instant;
      /** The timeout for a direct ack. `intervalMs` is the timeout for the whole round. */
      readonly timeoutMs: number;
      readonly intervalMs: number;
      /** The names of the members that were asked to relay the ping. */
      readonly relays: readonly string[];
      /** The number of nacks that were requested from the relays. */
      readonly nacksExpected: number;
      readonly nacksReceived: number;
      /** The result of the TCP ping. */
      readonly tcp: TcpPingResult;
      /** The local health score when the round began; 0 is healthy. */
      readonly localHealth: number;
      /** The milliseconds that were added to the round because this node was itself delayed. */
      readonly excusedMs: number;
    }
  /** Another node suspects the member. */
  | { readonly type: "accused"; readonly by: string; readonly from: Informant }
  /**
   * A state exchange reported the member's state. A reported `dead` counts only as a suspicion, so
   * that the member can refute it.
   */
  | {
      readonly type: "toldByState";
      readonly state: "suspect" | "dead";
      readonly from: Informant;
    }
  /** The member has rejected a state exchange, because it now has a different cluster name. */
  | { readonly type: "otherCluster" }
  /** The member did not refute a suspicion in time. */
  | {
      readonly type: "suspicionExpired";
      readonly startedAt: Instant;
      /** The first member that raised the suspicion. */
      readonly by: string;
      /** The other members that confirmed the suspicion. */
      readonly confirmedBy: readonly string[];
      readonly confirmationsNeeded: number;
      readonly timeoutMs: number;
      /** The milliseconds that were added to the timeout because this node was itself delayed. */
      readonly excusedMs: number;
    }
  /** Another node has declared the member dead. */
  | { readonly type: "declaredDead"; readonly by: string; readonly from: Informant }
  /**
   * A connection to the member has ended, and neither its watcher nor other members could reach it.
   * Unlike an exit, a crash is not certain, and the member can refute it.
   */
  | {
      readonly type: "crashed";
      /** The member whose watch has ended. */
      readonly by: string;
      /** The members that could not reach it, starting with `by`. */
      readonly witnesses: readonly string[];
    }
  /** The member's process has certainly exited. */
  | { readonly type: "exited" }
  /** The member has announced a graceful leave. */
  | { readonly type: "left"; readonly from: Informant }
  /** This node is leaving. */
  | { readonly type: "leaving" }
  /** An operator has removed the member. */
  | { readonly type: "forcedOut" }
  /** Another node claims the name of an existing member. */
  | { readonly type: "nameTaken"; readonly from: Informant };
