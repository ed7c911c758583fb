/**
 * The reasons of a member's state: each change has the node that reported it, or what this node saw
 * itself.
 *
 * Later versions may add fields, but remove none. `descriptions.ts` turns reasons into sentences.
 * @module
 */
import type { Address, Incarnation, Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import type { TcpPingResult } from "./probing/tcp-pinger.ts";

/** The node that passed a claim to this one. It need not be the claim's subject or origin. */
export interface Informant {
  readonly via: "gossip" | "pushPull";
  /** The source of the packet or stream; an address proves no identity. */
  readonly address: Address;
  /** The member at that address, if one is known. */
  readonly name: string | undefined;
}

/** The way and the address by which a claim arrived. */
export type ClaimSource = Pick<Informant, "via" | "address">;

/** Why a member has its state. */
export type Reason =
  /** This node itself has started. */
  | { readonly type: "started" }
  /** The first claim of a member, or a higher incarnation of one that was gone. */
  | { readonly type: "heardAlive"; readonly from: Informant }
  /** The member has refuted a suspicion of incarnation `was`. */
  | { readonly type: "refuted"; readonly was: Incarnation; readonly from: Informant }
  /**
   * This node has refuted a claim about itself: that it is suspect or dead, or something that it
   * never sent.
   */
  | {
      readonly type: "refuting";
      readonly claim: "suspect" | "dead" | "alive";
      /** The incarnation in that claim. */
      readonly was: Incarnation;
      /** The origin, if the claim names it. */
      readonly by: string | undefined;
      readonly from: Informant;
    }
  /** A member has come back under another address. */
  | { readonly type: "moved"; readonly previous: Address; readonly from: Informant }
  /** The member has changed its tags. */
  | { readonly type: "tagsChanged"; readonly from: Informant }
  /** This node has changed its tags. */
  | { readonly type: "tagsSet" }
  /** This node's probe got no answer, directly or through relays. */
  | {
      readonly type: "probeFailed";
      readonly seq: ProbeSeq;
      readonly startedAt: Instant;
      /** The timeout for a direct ack, and for the whole round. */
      readonly timeoutMs: number;
      readonly intervalMs: number;
      /** Names of the members asked. */
      readonly relays: readonly string[];
      /** Nacks that were requested from the relays, and nacks that arrived. */
      readonly nacksExpected: number;
      readonly nacksReceived: number;
      /** The result of the TCP ping. */
      readonly tcp: TcpPingResult;
      /** The local health score when the round began; 0 is healthy. */
      readonly localHealth: number;
      /** Time added because this node was late itself. */
      readonly excusedMs: number;
    }
  /** Another node suspects it. */
  | { readonly type: "accused"; readonly by: string; readonly from: Informant }
  /** A state exchange reported it. `dead` counts only as a suspicion, so the member may refute. */
  | {
      readonly type: "toldByState";
      readonly state: "suspect" | "dead";
      readonly from: Informant;
    }
  /** It has refused a state exchange, because it has another cluster name now. */
  | { readonly type: "otherCluster" }
  /** No refutation came in time. */
  | {
      readonly type: "suspicionExpired";
      readonly startedAt: Instant;
      /** The first accuser. */
      readonly by: string;
      /** Further accusers, and how many could have shortened the suspicion. */
      readonly confirmedBy: readonly string[];
      readonly confirmationsNeeded: number;
      readonly timeoutMs: number;
      /** Time added because this node was late itself. */
      readonly excusedMs: number;
    }
  /** Another node has declared it dead. */
  | { readonly type: "declaredDead"; readonly by: string; readonly from: Informant }
  /** Its process has certainly exited. */
  | { readonly type: "exited" }
  /** It has announced its leave. */
  | { readonly type: "left"; readonly from: Informant }
  /** This node leaves. */
  | { readonly type: "leaving" }
  /** An operator has declared it gone. */
  | { readonly type: "forcedOut" }
  /** Another node claims the name of a member that is there. */
  | { readonly type: "nameTaken"; readonly from: Informant };
