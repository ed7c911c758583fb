/**
 * Asks a provider for instances, joins them, and decides when this node knows its cluster.
 *
 *     forming ── has exchanged state with a member that is not forming ───────────────▶ joined
 *        ├────── after 5 s, there are members, and no listed address is silent ───────▶ joined
 *        ├────── nothing but this node is listed for 5 s ─────────────────────────────▶ first
 *        └────── listed ones are silent, or the provider fails ── aloneAfterMs ──▶ joined if there are members, else alone
 *
 * Providers lag: instances that start together see empty or partial lists, and meet in small
 * groups. No group may act before the lists are complete, so a member that is itself still forming
 * does not prove that a cluster exists. A silent instance may be the only one that has the data, so
 * a group waits for it as a single node does.
 * @see docs/protocols/bootstrap.md; the stable margin of Apache Pekko's Cluster Bootstrap
 * @module
 */
import {
  assertNever,
  earlier,
  later,
  NEVER,
  RESPONSE_MS,
  SECOND_MS,
} from "../../../core/kernel/index.ts";
import type { Address, InstanceListing, Instant, Rng } from "../../../core/kernel/index.ts";
import { Candidates } from "./candidates.ts";
import type { JoinFailureKind, KnownMember } from "./candidates.ts";
import { SuccessorSearch } from "./successor-search.ts";
import type { AwaitedSuccessors } from "./successor-search.ts";

export type BootstrapInput =
  | { readonly type: "start" | "timeout" }
  /** The answer to `ask`. `isWhole` is false if some entries could not be read or resolved. */
  | {
      readonly type: "listed";
      readonly addresses: readonly Address[];
      readonly overdue: readonly Address[];
      readonly isWhole: boolean;
    }
  /** A ring waits for a newer list. */
  | { readonly type: "listWanted" }
  /** The node is closing, and may have the only copy of some data. `successorSearchEnded` follows. */
  | { readonly type: "closing"; readonly departed: readonly Address[] }
  /** The closing node stops waiting for a successor. */
  | { readonly type: "searchExpired" }
  /** The provider has failed. */
  | { readonly type: "unlisted" }
  | {
      readonly type: "joinEnded";
      readonly address: Address;
      /** `undefined` if a node has answered. */
      readonly failure: JoinFailureKind | undefined;
    }
  /** The program has joined a member explicitly. */
  | { readonly type: "joinedByHand" };

export interface BootstrapEffects {
  /** Asks the provider; `listed` or `unlisted` follows, unless `giveUp` comes first. */
  ask(ttlMs: number): void;
  giveUp(): void;
  /** `joinEnded` follows. */
  join(address: Address): void;
  /** A new list has arrived, or a join has revealed what runs at a listed address. */
  listed(listing: InstanceListing): void;
  /** The provider's first answer has arrived, and the first joins of its addresses have ended. */
  tried(): void;
  /**
   * Each address of a complete list has answered, has failed, or has been silent for `RESPONSE_MS`.
   * Repeated until the node has formed.
   */
  contacted(): void;
  /** A closing node has found a new instance that is ready, has found that none is starting, or has run out of time. */
  successorSearchEnded(awaited: AwaitedSuccessors): void;
  /**
   * Another `ready` follows only after `alone`. `hasUnreached`: a group has stopped waiting for
   * listed instances or for the provider.
   */
  ready(by: "joined" | "first" | "alone", hasUnreached: boolean): void;
  /** This node knows no member, and these listed addresses have failed. */
  unanswered(addresses: readonly Address[], retryMs: number): void;
  /** The provider has never listed anything, not even this node. */
  unknown(): void;
}

export interface BootstrapOptions {
  readonly self: Address;
  readonly isRegistry: boolean;
  /** See `Discovery.isExact`. */
  readonly isExact?: boolean;
  readonly aloneAfterMs: number;
  readonly members: () => readonly KnownMember[];
}

/** How long the list of a provider may lag. The stable margin of Pekko's Cluster Bootstrap. */
export const MARGIN_MS = 5000;
/** A provider that has not answered by then counts as failed. */
export const ANSWER_MS = 5000;
/**
 * Time between two questions: while the node starts, and later. A provider gets about five a second
 * from a large cluster.
 */
export const ASK_MS = { starting: 500, min: 5000, perMember: 200 } as const;
/** While a ring waits for a list, the node asks so many times as often. */
const HASTE = 20;
/**
 * For so long after its start, a node asks often, and does not warn of an empty list. Providers can
 * lag for many seconds.
 */
export const STARTING_MS: number = 30 * SECOND_MS;
/**
 * The lifetime of an entry in a registry, in intervals between questions. It outlasts two lost
 * ones.
 */
const TTL_ASKS = 3;
/**
 * Parallel joins: while the node is forming, so many more with each list, up to a limit. Few at
 * first, because one join brings many members.
 */
export const JOINS = { perAnswer: 4, max: 32 } as const;

export class Bootstrap {
  readonly #options: BootstrapOptions;
  readonly #candidates = new Candidates();
  #phase: "forming" | "alone" | "formed" = "forming";
  #startedAt: Instant = NEVER;
  /** When the next question is due, or the open one is given up. */
  #dueAt: Instant = NEVER;
  #askedAt: Instant = NEVER;
  #isAsking = false;
  #answers = 0;
  /** When the question of the latest list was asked. */
  #listedAt = -Infinity;
  /** From when on a list counts as whole, and as proof that this node is the only one. */
  #wholeAt: Instant = NEVER;
  #firstAt: Instant = NEVER;
  #aloneAt: Instant = NEVER;
  #isKnown = false;
  #isListWanted = false;
  #successor: SuccessorSearch | undefined;
  /** Instances that were listed before this node, and so are not its successors. */
  #firstList: readonly Address[] | undefined;
  /** The latest list without malformed entries. */
  #list:
    | { askedAt: Instant; addresses: readonly Address[]; overdue: readonly Address[] }
    | undefined;

  constructor(options: BootstrapOptions) {
    this.#options = options;
  }

  get deadline(): Instant {
    return earlier(earlier(this.#dueAt, this.#aloneAt), this.#successor?.deadline ?? NEVER);
  }

  handle(input: BootstrapInput, now: Instant, rng: Rng, effects: BootstrapEffects): void {
    const members = this.#options.members();
    this.#onInput(input, members, now, rng, effects);
    const awaited = this.#successor?.outcome(members, this.#candidates, now);
    if (awaited === undefined) return;
    this.#successor = undefined;
    effects.successorSearchEnded(awaited);
  }

  #onInput(
    input: BootstrapInput,
    members: readonly KnownMember[],
    now: Instant,
    rng: Rng,
    effects: BootstrapEffects,
  ): void {
    switch (input.type) {
      case "start":
        this.#startedAt = now;
        this.#aloneAt = later(now, this.#options.aloneAfterMs);
        return this.#ask(members, now, effects);
      case "timeout":
        return this.#onTimeout(members, now, effects);
      case "listed":
        if (input.isWhole) this.#list = { ...input, askedAt: this.#askedAt };
        this.#onListed(input.addresses, input.isWhole, members, now, effects);
        this.#report(effects);
        return this.#advance(members, now, rng, effects);
      case "listWanted":
        this.#isListWanted = true;
        return this.#hasten(members, now);
      case "closing": {
        const former = [...input.departed, ...(this.#firstList ?? [])];
        this.#successor = new SuccessorSearch(members, former, this.#isAsking, now);
        return this.#isAsking ? undefined : this.#ask(members, now, effects);
      }
      case "searchExpired":
        return this.#successor?.expire();
      case "unlisted":
        return this.#onUnlisted(members, now, effects);
      case "joinEnded":
        this.#onJoinEnded(input, members, now, effects);
        return this.#advance(members, now, rng, effects);
      case "joinedByHand":
        return this.#form("joined", effects);
      default:
        assertNever(input);
    }
  }

  #onTimeout(members: readonly KnownMember[], now: Instant, effects: BootstrapEffects): void {
    if (now >= this.#aloneAt) {
      this.#aloneAt = NEVER;
      if (members.length > 0) this.#form("joined", effects, true);
      else effects.ready((this.#phase = "alone"), false);
    }
    if (now < this.#dueAt) return;
    if (!this.#isAsking) return this.#ask(members, now, effects);
    effects.giveUp();
    this.#onUnlisted(members, now, effects);
  }

  #ask(members: readonly KnownMember[], now: Instant, effects: BootstrapEffects): void {
    this.#isAsking = true;
    this.#isListWanted = false;
    this.#askedAt = now;
    this.#dueAt = later(now, ANSWER_MS);
    effects.ask(TTL_ASKS * steadyMs(members));
  }

  #onListed(
    addresses: readonly Address[],
    isWhole: boolean,
    members: readonly KnownMember[],
    now: Instant,
    effects: BootstrapEffects,
  ): void {
    const { self, isRegistry } = this.#options;
    const others = addresses.filter((address) => address !== self);
    const marginEndsAt = later(this.#askedAt, isRegistry ? 0 : MARGIN_MS);
    this.#answers++;
    this.#firstList ??= others;
    this.#listedAt = this.#askedAt;
    this.#candidates.renew(others, members);
    this.#wholeAt = earlier(this.#wholeAt, marginEndsAt);
    const isOnlyOne = isWhole && this.#candidates.areNone;
    this.#firstAt = isOnlyOne ? earlier(this.#firstAt, marginEndsAt) : NEVER;
    this.#isKnown ||= addresses.length > 0 || members.length > 0 || !isWhole;
    if (!this.#isKnown && now >= this.#startedAt + STARTING_MS) {
      this.#isKnown = true;
      effects.unknown();
    }
    if (others.length === 0) effects.tried();
    this.#awaitNext(members, now, effects);
  }

  #onUnlisted(members: readonly KnownMember[], now: Instant, effects: BootstrapEffects): void {
    this.#firstAt = NEVER;
    effects.tried();
    // Others may have found this node.
    if (this.#phase === "alone" && members.length > 0) this.#form("joined", effects, true);
    this.#awaitNext(members, now, effects, true);
  }

  #awaitNext(
    members: readonly KnownMember[],
    now: Instant,
    effects: BootstrapEffects,
    hasFailed = false,
  ): void {
    this.#isAsking = false;
    const wantedAt = this.#successor?.onLookup(hasFailed, now) ?? NEVER;
    this.#dueAt = earlier(wantedAt, later(now, this.#pauseMs(members, now)));
    this.#hasten(members, now);
    if (this.#phase === "formed") return;
    for (const at of [this.#wholeAt, this.#firstAt]) {
      if (at > this.#askedAt) this.#dueAt = earlier(this.#dueAt, at > now ? at : now);
    }
    // This node knows the member only by gossip. Only a state exchange with it shows the whole
    // cluster.
    const formed = members.find(({ isForming }) => !isForming)?.address;
    if (formed !== undefined && this.#candidates.begin(formed)) effects.join(formed);
  }

  #hasten(members: readonly KnownMember[], now: Instant): void {
    if (!this.#isListWanted || this.#isAsking) return;
    // A provider that lags gains nothing from being asked more often than at the start.
    const leastMs = this.#options.isRegistry ? 0 : ASK_MS.starting;
    const at = Math.max(now + 1, this.#askedAt + Math.max(leastMs, steadyMs(members) / HASTE));
    this.#dueAt = earlier(this.#dueAt, at as Instant);
  }

  #report(effects: BootstrapEffects): void {
    if (this.#list === undefined) return;
    const { self, isRegistry, isExact } = this.#options;
    const { askedAt, addresses: all, overdue } = this.#list;
    const outcomeOf = (address: Address): string | undefined =>
      address === self ? "own" : this.#candidates.outcomeOf(address);
    const addresses = all.filter(
      (one) => !["own", "alias", "foreign"].includes(outcomeOf(one) ?? ""),
    );
    effects.listed({
      askedAt,
      asOf: later(askedAt, isRegistry ? 0 : -MARGIN_MS),
      hasSelf: isRegistry || all.some((address) => outcomeOf(address) === "own"),
      isExact: isExact === true && !all.some((address) => outcomeOf(address) === "alias"),
      addresses,
      refusing: addresses.filter((address) => outcomeOf(address) === "failed"),
      overdue: overdue.filter((address) => address !== self),
    });
  }

  #pauseMs(members: readonly KnownMember[], now: Instant): number {
    const isStarting = this.#phase === "forming" && now < this.#startedAt + STARTING_MS;
    return isStarting ? ASK_MS.starting : steadyMs(members);
  }

  #onJoinEnded(
    { address, failure }: Extract<BootstrapInput, { type: "joinEnded" }>,
    members: readonly KnownMember[],
    now: Instant,
    effects: BootstrapEffects,
  ): void {
    const candidates = this.#candidates;
    const hasAnswered = failure === undefined;
    const before = candidates.outcomeOf(address);
    candidates.end(address, failure ?? (members.length > 0 ? "alias" : "own"));
    candidates.removeMembers(members);
    if (candidates.outcomeOf(address) !== before) this.#report(effects);
    if (hasAnswered && members.length > 0) {
      effects.tried();
      const partners = members.filter((member) => member.address === address);
      // Behind a second address, the partner may be any member.
      const possible = partners.length > 0 ? partners : members;
      const isFormed = possible.every((one) => !one.isForming && one.wasForming !== true);
      if (isFormed) this.#form("joined", effects, candidates.hasSilent);
    } else if (candidates.areTried) {
      effects.tried();
      const isLate = now >= this.#startedAt + MARGIN_MS;
      if (hasAnswered || members.length > 0 || !isLate) return;
      effects.unanswered(candidates.failed, this.#pauseMs(members, now));
    }
  }

  #advance(
    members: readonly KnownMember[],
    now: Instant,
    rng: Rng,
    effects: BootstrapEffects,
  ): void {
    const candidates = this.#candidates;
    const isFormed = this.#phase === "formed";
    candidates.removeMembers(members);
    const max = Math.min(JOINS.perAnswer * (isFormed ? 1 : this.#answers), JOINS.max);
    for (const address of candidates.draw(max, rng)) effects.join(address);
    if (isFormed) return candidates.stopTrying();
    const silentMs = candidates.areTried ? 0 : RESPONSE_MS;
    if (this.#listedAt >= this.#wholeAt + silentMs && !candidates.hasWaiting) effects.contacted();
    if (members.length === 0) {
      if (this.#listedAt >= this.#firstAt) this.#form("first", effects);
    } else if (this.#listedAt >= this.#wholeAt && candidates.areTried) {
      const { hasSilent } = candidates;
      // With `aloneAfterMs: Infinity`, one dead host in the list must not block a cluster forever.
      const isOver =
        this.#phase === "alone" ||
        (this.#aloneAt === NEVER && now >= this.#startedAt + STARTING_MS);
      if (!hasSilent || isOver) this.#form("joined", effects, hasSilent);
    }
  }

  #form(by: "joined" | "first", effects: BootstrapEffects, hasUnreached = false): void {
    if (this.#phase === "formed") return;
    this.#phase = "formed";
    this.#aloneAt = NEVER;
    effects.ready(by, hasUnreached);
  }
}

function steadyMs({ length }: readonly KnownMember[]): number {
  return Math.max(ASK_MS.min, ASK_MS.perMember * length);
}
