import {
  addressBytes,
  formatAddress,
  NEVER,
  parseAddress,
  Sfc32,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  Incarnation,
  Instant,
  NodeEvent,
  NodeSignal,
  PeerId,
  ProbeSeq,
} from "../../../core/kernel/index.ts";
import { Claims } from "../claims/claims.ts";
import { MEMBERSHIP_PRESETS } from "../config.ts";
import { CurrentCall } from "../current-call.ts";
import type { MembershipEvent } from "../events.ts";
import type { MembershipHooks } from "../hooks.ts";
import { LocalMember } from "../members/local-member.ts";
import { aliveClaimAt } from "../members/member.ts";
import { MemberTable } from "../members/member-table.ts";
import { Pinger } from "../probing/pinger.ts";
import { OWN_VERSIONS } from "../versions.ts";
import type { Alive, Dead, MembershipMessage, Suspect } from "../wire.ts";
import { TestPeers } from "./test-peers.ts";

/** The address of a member, unless a test says otherwise: the number of its letter. */
export function addressOf(name: string): Address {
  return parseAddress(`10.0.0.${name.charCodeAt(0) - 96}:7946`);
}

export interface AliveDetails {
  /** The bytes of the address, where they are not the usual ones. */
  readonly addr?: Uint8Array;
  readonly address?: Address;
  readonly meta?: readonly number[];
  readonly versions?: Uint8Array;
}

/**
 * The rules at node `a`, incarnation 10, with three others told alive under incarnation 1. Calls return what
 * was done as lines: `spread` to all, `event` to the application, `signal` to other tenants.
 */
export class ClaimsScene {
  readonly peers = new TestPeers();
  readonly table: MemberTable;
  readonly local: LocalMember;
  readonly claims: Claims;
  readonly suspicions: Claims["suspicions"];
  readonly forgotten: Claims["forgotten"];
  readonly lost: Claims["lost"];
  /** Every event so far. */
  readonly events: MembershipEvent[] = [];
  readonly #call = new CurrentCall();
  readonly #inquiries: Pinger["inquiries"];
  #lastPing = 0 as ProbeSeq;
  #lines: string[] = [];

  constructor(
    others = "bcd",
    deadNodeReclaimMs = 0,
    maxMembers = 100,
    admit?: MembershipHooks["admit"],
    lastCall = false,
  ) {
    const config = {
      ...MEMBERSHIP_PRESETS.lan,
      deadNodeReclaimMs,
      maxMembers,
      maxNameBytes: 16,
      maxForgotten: 2,
      forgottenMs: 60_000,
      // Confirmations are the suspicions' affair: here they run for a fixed time.
      confirmations: false,
      lastCall,
    };
    const { peers } = this;
    const call = Object.assign(this.#call, { now: 0, rng: new Sfc32(1), effects: this });
    const table = (this.table = new MemberTable(config, peers));
    const address = addressOf("a");
    const aliveClaim = aliveClaimAt("a", address, 10 as Incarnation);
    this.local = new LocalMember(table.addSelf(aliveClaim, address, { type: "started" }, this.now));
    const health = { change: () => this.#lines.push("refuted") };
    const pinger = new Pinger(config, { peers }, call, table, this.local, () => {});
    this.#inquiries = pinger.inquiries;
    this.claims = new Claims(config, { peers, admit }, call, table, this.local, health, pinger);
    ({ suspicions: this.suspicions, forgotten: this.forgotten, lost: this.lost } = this.claims);
    for (const name of others) this.alive(name, 1);
  }

  get now(): Instant {
    return this.#call.now;
  }

  alive(node: string, incarnation: number, details: AliveDetails = {}): string[] {
    const { address = addressOf(node), meta = [], versions = OWN_VERSIONS } = details;
    const { addr = addressBytes(address) } = details;
    const port = Number(address.slice(address.lastIndexOf(":") + 1));
    const claim: Alive = {
      type: "alive",
      incarnation: incarnation as Incarnation,
      node,
      addr,
      port,
      meta: Uint8Array.from(meta),
      versions,
    };
    return this.#run(() => this.hear(claim));
  }

  suspect(node: string, incarnation: number, from: string): string[] {
    return this.#run(() =>
      this.hear({ type: "suspect", incarnation: incarnation as Incarnation, node, from }),
    );
  }

  dead(node: string, incarnation: number, from: string): string[] {
    return this.#run(() =>
      this.hear({ type: "dead", incarnation: incarnation as Incarnation, node, from }),
    );
  }

  rumour(node: string, incarnation: number, state: "suspect" | "dead"): string[] {
    const reported = { via: "pushPull", address: addressOf("d") } as const;
    const claim = { node, incarnation: incarnation as Incarnation };
    return this.#run(() => this.claims.handleStateRow(claim, state, reported));
  }

  /** The member that was pinged last answers. */
  answer(): string[] {
    return this.#run(() => this.#inquiries.handleAck(this.#lastPing));
  }

  /** After `ms`, the address that was pinged last refuses the connection. */
  refuse(ms: number): void {
    this.wait(ms);
    this.#inquiries.handleTcpPinged(this.#lastPing, "refused");
  }

  /** No member answers the pings for a name that is claimed at another address. */
  silence(): string[] {
    return this.#run(() => {
      while (this.#inquiries.deadline < NEVER) {
        this.#call.now = this.#inquiries.deadline;
        this.#inquiries.handleTimeout(this.now);
      }
    });
  }

  /** Lets time pass. */
  wait(ms: number): string[] {
    this.#call.now = (this.now + ms) as Instant;
    return this.#run(() => this.suspicions.handleTimeout(this.now, this.claims));
  }

  act(what: (claims: Claims) => void): string[] {
    return this.#run(() => what(this.claims));
  }

  /** `b suspect@2`, ordered by name. */
  view(): string[] {
    return this.table
      .all()
      .map(({ name, state, incarnation }) => `${name} ${state}@${incarnation}`)
      .sort();
  }

  hear(claim: Alive | Suspect | Dead): void {
    const reported = { via: "gossip", address: addressOf("c") } as const;
    switch (claim.type) {
      case "alive":
        return this.claims.handleAlive(claim, reported);
      case "suspect":
        return this.claims.handleSuspect(claim, reported);
      case "dead":
        return this.claims.handleDead(claim, reported);
    }
  }

  // The effects of the tenant.

  sendTo(address: Address, message: MembershipMessage): void {
    if (message.type === "ping") {
      this.#lastPing = message.seq;
      this.#lines.push(`ping ${message.node} at ${address}`);
    } else {
      const { type, node, incarnation } = message as Suspect;
      this.#lines.push(`tell ${address} of ${type} ${node}@${incarnation}`);
    }
  }

  send(peer: PeerId, message: MembershipMessage): void {
    this.sendTo(addressOf(this.peers.nameOf(peer)), message);
  }

  // Connections stay silent, unless a test calls `refuse`.
  dial(): void {}

  abort(): void {}

  offer(claim: Alive | Suspect | Dead): void {
    const { type, node, incarnation } = claim;
    const place = claim.type === "alive" ? ` at ${formatAddress(claim.addr, claim.port)}` : "";
    const by = claim.type === "alive" ? "" : ` by ${claim.from}`;
    this.#lines.push(`spread ${type} ${node}@${incarnation}${by}${place}`);
  }

  notify(event: NodeEvent): void {
    const reported = event as MembershipEvent;
    this.events.push(reported);
    this.#lines.push(`event ${reported.type} ${reported.member.name} (${reported.reason.type})`);
  }

  signal(signal: NodeSignal): void {
    const reason = signal.type === "peerDown" ? ` ${signal.reason}` : "";
    this.#lines.push(`signal ${signal.type} ${this.peers.nameOf(signal.peer)}${reason}`);
  }

  drop(reason: string): void {
    this.#lines.push(`drop ${reason}`);
  }

  #run(act: () => void): string[] {
    this.#lines = [];
    act();
    return this.#lines;
  }
}
