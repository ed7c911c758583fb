import { addressBytes, formatAddress, NEVER, parseAddress, Sfc32 } from "../../kernel/index.ts";
import type {
  Address,
  Incarnation,
  Instant,
  NodeEvent,
  NodeSignal,
  ProbeSeq,
} from "../../kernel/index.ts";
import { AliveClaims } from "../claims/alive-claims.ts";
import type { AliveClaimsEffects } from "../claims/alive-claims.ts";
import { DeathClaims } from "../claims/death-claims.ts";
import { Suspicions } from "../claims/suspicion.ts";
import { Takeovers } from "../claims/takeovers.ts";
import type { Takeover, TakeoversEffects } from "../claims/takeovers.ts";
import { Transitions } from "../claims/transitions.ts";
import { MEMBERSHIP_PRESETS } from "../config.ts";
import type { MembershipEvent } from "../events.ts";
import type { MembershipHooks } from "../hooks.ts";
import { Forgotten } from "../members/forgotten.ts";
import { GoneMembers } from "../members/gone-members.ts";
import { History } from "../members/history.ts";
import { LocalMember } from "../members/local-member.ts";
import { LostMembers } from "../members/lost-members.ts";
import { MemberTable } from "../members/member-table.ts";
import { aliveClaimAt } from "../members/alive-claim.ts";
import { OWN_VERSIONS } from "../versions.ts";
import type { Alive, Dead, Suspect } from "../wire.ts";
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
export class ClaimsScene implements AliveClaimsEffects, TakeoversEffects {
  readonly peers = new TestPeers();
  readonly table: MemberTable;
  readonly suspicions: Suspicions;
  readonly local: LocalMember;
  readonly forgotten = new Forgotten({ maxForgotten: 2, forgottenMs: 60_000 });
  readonly lost = new LostMembers({ maxLost: 100, reconnectTimeoutMs: 60_000 });
  readonly gone = new GoneMembers({ maxGone: 100, goneMs: 60_000 });
  readonly history = new History({ historyEntries: 4, maxHistoryBytes: 10_000 });
  readonly takeovers: Takeovers;
  readonly transitions: Transitions;
  readonly aliveClaims: AliveClaims;
  readonly deathClaims: DeathClaims;
  readonly rng = new Sfc32(1);
  /** Every event so far. */
  readonly events: MembershipEvent[] = [];
  now = 0 as Instant;
  #seq = 0;
  #lines: string[] = [];

  constructor(
    others = "bcd",
    deadNodeReclaimMs = 0,
    maxMembers = 100,
    admit?: MembershipHooks["admit"],
  ) {
    this.table = new MemberTable(
      { maxMembers, gossipToTheDeadMs: 30_000, gossipNodes: 3 },
      this.peers,
    );
    const address = addressOf("a");
    const aliveClaim = aliveClaimAt("a", address, 10 as Incarnation);
    const self = this.table.addSelf(aliveClaim, address, { type: "started" }, this.now);
    this.local = new LocalMember(self);
    // Confirmations are the suspicions' affair: here they run for a fixed time.
    this.suspicions = new Suspicions({
      ...MEMBERSHIP_PRESETS.lan,
      confirmations: false,
      lastCall: false,
    });
    const { table, suspicions, local, peers } = this;
    this.transitions = new Transitions({
      table,
      suspicions,
      local,
      peers,
      lost: this.lost,
      gone: this.gone,
      history: this.history,
    });
    this.takeovers = new Takeovers(MEMBERSHIP_PRESETS.lan, {
      nextSeq: () => ++this.#seq as ProbeSeq,
    });
    const { transitions, forgotten, takeovers } = this;
    const config = { deadNodeReclaimMs, maxNameBytes: 16, probeIntervalMs: 1000 };
    const needs = {
      table,
      peers,
      suspicions,
      local,
      transitions,
      forgotten,
      lost: this.lost,
      gone: this.gone,
    };
    this.aliveClaims = new AliveClaims(
      { ...config, conflictIntervalMs: 60_000 },
      { ...needs, takeovers, admit },
    );
    this.deathClaims = new DeathClaims(config, needs);
    for (const name of others) this.alive(name, 1);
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
    const told = { via: "pushPull", address: addressOf("d") } as const;
    const claim = { node, incarnation: incarnation as Incarnation };
    return this.#run(() => this.deathClaims.handleStateRow(claim, state, told, this.now, this));
  }

  /** The member that was pinged last answers. */
  answer(): string[] {
    return this.#run(() => this.takeovers.handleAck(this.#seq as ProbeSeq, this));
  }

  /** No member answers the pings for a name that is claimed at another address. */
  silence(): string[] {
    return this.#run(() => {
      while (this.takeovers.deadline < NEVER) {
        this.now = this.takeovers.deadline;
        this.takeovers.handleTimeout(this.now, this);
      }
    });
  }

  pingAt(address: Address, name: string): void {
    this.#lines.push(`ping ${name} at ${address}`);
  }

  verified(takeover: Takeover, answered: boolean): void {
    this.aliveClaims.handleVerified(takeover, answered, this.now, this);
  }

  /** Lets time pass. */
  wait(ms: number): string[] {
    this.now = (this.now + ms) as Instant;
    return this.#run(() =>
      this.suspicions.handleTimeout(this.now, {
        lastCall: () => {},
        drop: (reason) => this.drop(reason),
        expired: (member, suspicion) =>
          this.deathClaims.handleExpired(member, suspicion, this.now, this),
      }),
    );
  }

  act(what: (claims: DeathClaims, transitions: Transitions) => void): string[] {
    return this.#run(() => what(this.deathClaims, this.transitions));
  }

  /** `b suspect@2`, ordered by name. */
  view(): string[] {
    return this.table.sorted().map(({ name, state, incarnation }) => {
      return `${name} ${state}@${incarnation}`;
    });
  }

  hear(claim: Alive | Suspect | Dead): void {
    const told = { via: "gossip", address: addressOf("c") } as const;
    switch (claim.type) {
      case "alive":
        return this.aliveClaims.handleAlive(claim, told, this.now, this.rng, this);
      case "suspect":
        return this.deathClaims.handleSuspect(claim, told, this.now, this);
      case "dead":
        return this.deathClaims.handleDead(claim, told, this.now, this);
    }
  }

  spread(claim: Alive | Suspect | Dead): void {
    const { type, node, incarnation } = claim;
    const place = claim.type === "alive" ? ` at ${formatAddress(claim.addr, claim.port)}` : "";
    const by = claim.type === "alive" ? "" : ` by ${claim.from}`;
    this.#lines.push(`spread ${type} ${node}@${incarnation}${by}${place}`);
  }

  sendToAccused(address: Address, { node, incarnation }: Suspect): void {
    this.#lines.push(`tell ${address} of suspect ${node}@${incarnation}`);
  }

  refuted(): void {
    this.#lines.push("refuted");
  }

  notify(event: NodeEvent): void {
    const told = event as MembershipEvent;
    this.events.push(told);
    this.#lines.push(`event ${told.type} ${told.member.name} (${told.reason.type})`);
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
