/**
 * One `Bootstrap`, for whose provider and peers the test speaks. Hosts are numbers, and the node is
 * host 0. Lookups and joins end at once, unless they hang.
 */
import { Script } from "../../../../core/composition/test/script.ts";
import type { Address, InstanceListing, Instant } from "../../../../core/kernel/index.ts";
import { Bootstrap } from "../bootstrap.ts";
import type { BootstrapEffects, BootstrapInput } from "../bootstrap.ts";
import type { JoinFailureKind, KnownMember } from "../candidates.ts";
import type { ProviderEffects, ProviderOptions } from "../provider-search.ts";
import type { AwaitedSuccessors } from "../successor-search.ts";

/** `ready` and `forming` become members. `answers` adds no member: the address is a second one. */
export type Behaviour = "ready" | "forming" | "answers" | "hangs" | JoinFailureKind;
type List = readonly number[] | "fails" | "hangs";
type Provider = Pick<ScriptedBootstrap, "list" | "overdue" | "isWhole" | "behaviour" | "members">;
type Options = Partial<Pick<ProviderOptions, "isRegistry" | "isExact" | "aloneAfterMs">>;

/** A process is older than its node, so the machine must not count from 0. */
const STARTED_AT = 1_000_000;

export function hosts(count: number, first = 1): number[] {
  return Array.from({ length: count }, (_, i) => first + i);
}

export function addressOf(host: number): Address {
  return `10.0.0.1:${1000 + host}` as Address;
}

export function member(host: number, state: "ready" | "forming" = "ready"): KnownMember {
  return { address: addressOf(host), isForming: state === "forming" };
}

/** All recorded times count from the start. */
export class ScriptedBootstrap extends Script<Bootstrap> {
  list: List = [0];
  overdue: readonly number[] = [];
  isWhole = true;
  behaviour: (host: number) => Behaviour = () => "ready";
  members: readonly KnownMember[] = [];
  readonly asks: { at: number; ttlMs: number }[] = [];
  readonly joins: { at: number; host: number }[] = [];
  readonly listings: InstanceListing[] = [];
  readonly ready: { at: number; by: string; hasUnreached: boolean }[] = [];
  readonly unanswered: { at: number; hosts: number[]; retryMs: number }[] = [];
  readonly searches: { at: number; awaited: AwaitedSuccessors }[] = [];
  readonly times: Record<"giveUp" | "tried" | "contacted" | "unknown", number[]> = {
    giveUp: [],
    tried: [],
    contacted: [],
    unknown: [],
  };

  constructor(script: Partial<Provider> = {}, options: Options = {}) {
    super();
    this.now = STARTED_AT;
    this.react(() => this.#handle({ type: "start" }));
    const usual = { self: addressOf(0), isRegistry: false, aloneAfterMs: 30_000 };
    this.machine = new Bootstrap({ ...usual, ...options, members: () => this.members });
    this.set(script);
  }

  /** The times of the lookups from `from` on. */
  askedAt(from = 0): number[] {
    return this.asks.map(({ at }) => at).filter((at) => at >= from);
  }

  joinedAt(host: number): number[] {
    return this.joins.filter((join) => join.host === host).map(({ at }) => at);
  }

  set(changes: Partial<Provider>): this {
    return Object.assign(this, changes);
  }

  input(input: BootstrapInput): this {
    return this.#then(() => this.#handle(input));
  }

  close(departed: readonly number[] = []): this {
    return this.input({ type: "closing", departed: departed.map(addressOf) });
  }

  /** Ends a lookup that hangs, and lets later lookups end in the same way. */
  endLookup(list: List): this {
    return this.set({ list }).#then(() => this.#answerLookup());
  }

  /** Ends a join that hangs. */
  endJoin(host: number, behaviour: Behaviour): this {
    return this.#then(() => this.#answerJoin(host, behaviour));
  }

  /** Runs until this time after the start. */
  until(ms: number): this {
    return this.runUntil(STARTED_AT + ms);
  }

  timeout(): void {
    this.#handle({ type: "timeout" });
  }

  get #elapsed(): number {
    return this.now - STARTED_AT;
  }

  #then(reaction: () => void): this {
    this.react(reaction);
    return this.run(0);
  }

  #handle(input: BootstrapInput): void {
    this.machine.handle(input, this.now, this.rng, this.#effects as BootstrapEffects);
  }

  #answerLookup(): void {
    const { list, isWhole } = this;
    if (list === "hangs") return;
    if (list === "fails") return this.#handle({ type: "unlisted" });
    const overdue = this.overdue.map(addressOf);
    this.#handle({ type: "listed", addresses: list.map(addressOf), overdue, isWhole });
  }

  #answerJoin(host: number, behaviour: Behaviour): void {
    if (behaviour === "hangs") return;
    const address = addressOf(host);
    const isMember = behaviour === "ready" || behaviour === "forming";
    if (isMember) {
      const others = this.members.filter((one) => one.address !== address);
      this.members = [...others, member(host, behaviour)];
    }
    const failure = isMember || behaviour === "answers" ? undefined : behaviour;
    this.#handle({ type: "joinEnded", address, failure });
  }

  readonly #effects: ProviderEffects = {
    ask: (ttlMs) => {
      this.asks.push({ at: this.#elapsed, ttlMs });
      this.react(() => this.#answerLookup());
    },
    join: (address) => {
      const host = hostAt(address);
      this.joins.push({ at: this.#elapsed, host });
      this.react(() => this.#answerJoin(host, this.behaviour(host)));
    },
    listed: ({ askedAt, asOf, ...rest }) => {
      const sinceStart = (at: Instant): Instant => (at - STARTED_AT) as Instant;
      this.listings.push({ ...rest, askedAt: sinceStart(askedAt), asOf: sinceStart(asOf) });
    },
    formed: () => {},
    ready: (by) => {
      const hasUnreached = by !== "alone" && this.machine.coverage(this.now) !== "complete";
      this.ready.push({ at: this.#elapsed, by, hasUnreached });
    },
    unanswered: (addresses, retryMs) => {
      this.unanswered.push({ at: this.#elapsed, hosts: addresses.map(hostAt), retryMs });
    },
    successorSearchEnded: (awaited) => void this.searches.push({ at: this.#elapsed, awaited }),
    giveUp: () => void this.times.giveUp.push(this.#elapsed),
    tried: () => void this.times.tried.push(this.#elapsed),
    contacted: () => void this.times.contacted.push(this.#elapsed),
    unknown: () => void this.times.unknown.push(this.#elapsed),
  };
}

function hostAt(address: Address): number {
  return Number(address.split(":")[1]) - 1000;
}
