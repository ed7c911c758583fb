/**
 * Finds the cluster through a discovery provider: asks it for instances, and joins them.
 *
 *     forming
 *       ├── has exchanged state with a member that is not forming ───────▶ joined
 *       ├── after 5 s, there are members and no listed address is silent ▶ joined
 *       ├── only this node has been listed for 5 s ──────────────────────▶ first
 *       └── listed addresses stay silent, or the provider fails,
 *           until aloneAfterMs ──────────────────────────────────────────▶ joined if there are
 *                                                                          members, else alone
 *
 * Providers lag, so instances that start together see empty or partial lists, and first meet in
 * small groups. No group may act before the lists are complete, so a member that is itself still
 * forming does not prove that a cluster exists. An instance that does not respond may be the only
 * one that has the data, so a group waits for that instance just as a single node does.
 * @see docs/protocols/bootstrap.md; the stable margin of Apache Pekko's Cluster Bootstrap
 * @module
 */
import { assertNever, earlier, later, NEVER } from "../../../core/kernel/index.ts";
import { OUTAGE_MS, RESPONSE_MS, SECOND_MS } from "../../../core/kernel/index.ts";
import type { Address, InstanceListing, Instant } from "../../../core/kernel/index.ts";
import { Candidates } from "./candidates.ts";
import type { JoinFailureKind, KnownMember } from "./candidates.ts";
import { SuccessorSearch } from "./successor-search.ts";
import type { AwaitedSuccessors } from "./successor-search.ts";
import type { Step as AnyStep, Verdict, VerdictEffects } from "./verdict.ts";

export type ProviderInput =
  | { readonly type: "start" | "timeout" }
  /**
   * The provider's response to `ask`. `isWhole` is false if some entries could not be parsed or
   * resolved.
   */
  | {
      readonly type: "listed";
      readonly addresses: readonly Address[];
      readonly overdue: readonly Address[];
      readonly isWhole: boolean;
    }
  /** A ring is waiting for a newer list. */
  | { readonly type: "listWanted" }
  /**
   * The node is closing, and may have the only copy of some data. The effect `successorSearchEnded`
   * follows.
   */
  | { readonly type: "closing"; readonly departed: readonly Address[] }
  /** The closing node stops waiting for a successor. */
  | { readonly type: "searchExpired" }
  /** The provider has failed. */
  | { readonly type: "unlisted" }
  | {
      readonly type: "joinEnded";
      readonly address: Address;
      /** The kind of failure, or `undefined` if a node has answered. */
      readonly failure: JoinFailureKind | undefined;
    }
  /** The program has joined a member explicitly. */
  | { readonly type: "joinedByHand"; readonly addresses: readonly Address[] };

export interface ProviderEffects extends VerdictEffects {
  /** Starts a lookup. The input `listed` or `unlisted` follows, unless `giveUp` is called first. */
  ask(ttlMs: number): void;
  giveUp(): void;
  /** Starts to join an address. The input `joinEnded` follows. */
  join(address: Address): void;
  /** A new list has arrived, or a join has revealed what runs at a listed address. */
  listed(listing: InstanceListing): void;
  /**
   * The provider's first response has arrived, and the first attempts to join its addresses have
   * ended.
   */
  tried(): void;
  /**
   * Each address of a complete list has answered, has failed, or has been silent for `RESPONSE_MS`.
   * This effect is repeated until the node has found its cluster.
   */
  contacted(): void;
  /**
   * A closing node has found a new instance that is ready, has found that no instance is starting,
   * or has timed out.
   */
  successorSearchEnded(awaited: AwaitedSuccessors): void;
  /** The node has stopped forming. The effect `ready` follows. */
  formed(by: "joined" | "first"): void;
  /** This node knows no member, and the attempts to join these listed addresses have failed. */
  unanswered(addresses: readonly Address[], retryMs: number, isFormed: boolean): void;
  /** The provider has never listed anything, not even this node. */
  unknown(): void;
}

type Step = AnyStep<ProviderEffects> & { readonly members: readonly KnownMember[] };

export interface ProviderOptions {
  readonly self: Address;
  readonly isRegistry: boolean;
  /** See `Discovery.isExact`. */
  readonly isExact?: boolean;
  readonly aloneAfterMs: number;
  readonly members: () => readonly KnownMember[];
}

/**
 * How long a provider's list may lag behind reality. The value is the stable margin of Pekko's
 * Cluster Bootstrap.
 */
export const MARGIN_MS = 5000;
/** The timeout of a lookup. A provider that has not answered within this time counts as failed. */
export const ANSWER_MS = 5000;
/**
 * The interval between lookups, during startup and in steady state. A large cluster sends the
 * provider about five lookups per second in total.
 */
export const ASK_MS = { starting: 500, min: 5000, perMember: 200 } as const;
/** The factor by which the lookup rate increases while a ring is waiting for a list. */
const HASTE = 20;
/**
 * The startup period, during which a node makes frequent lookups and does not warn of an empty
 * list. Providers can lag for many seconds.
 */
export const STARTING_MS: number = 30 * SECOND_MS;
/** The lifetime of a registry entry, in lookup intervals. An entry survives two lost lookups. */
const TTL_ASKS = 3;
/**
 * The limit on parallel joins. While the node is forming, the limit grows by `perAnswer` with each
 * list, up to `max`. It starts low, because a single join discovers many members.
 */
export const JOINS = { perAnswer: 4, max: 32 } as const;

export class ProviderSearch {
  readonly #options: ProviderOptions;
  readonly #verdict: Verdict;
  readonly #candidates = new Candidates();
  #phase: "forming" | "alone" | "formed" = "forming";
  #startedAt: Instant = NEVER;
  /** The time at which the next lookup is due, or at which the lookup in flight times out. */
  #dueAt: Instant = NEVER;
  #askedAt: Instant = NEVER;
  #isAsking = false;
  #answers = 0;
  /** The start time of the lookup that returned the latest list. */
  #listedAt = -Infinity;
  /**
   * A list that is requested at or after `#wholeAt` counts as complete. A list that is requested at
   * or after `#firstAt` proves that this node is the only instance.
   */
  #wholeAt: Instant = NEVER;
  #firstAt: Instant = NEVER;
  #aloneAt: Instant = NEVER;
  #isKnown = false;
  #isListWanted = false;
  #successor: SuccessorSearch | undefined;
  /**
   * The other instances in the first list. They started before this node, so they are not its
   * successors.
   */
  #firstList: readonly Address[] | undefined;
  /** The latest list without malformed entries. */
  #list:
    | { askedAt: Instant; addresses: readonly Address[]; overdue: readonly Address[] }
    | undefined;

  constructor(options: ProviderOptions, verdict: Verdict) {
    this.#options = options;
    this.#verdict = verdict;
  }

  get deadline(): Instant {
    return earlier(earlier(this.#dueAt, this.#aloneAt), this.#successor?.deadline ?? NEVER);
  }

  handle(input: ProviderInput, { now, rng, effects }: AnyStep<ProviderEffects>): void {
    const members = this.#options.members();
    this.#onInput(input, { members, now, rng, effects });
    const awaited = this.#successor?.outcome(members, this.#candidates, now);
    if (awaited === undefined) return;
    this.#successor = undefined;
    effects.successorSearchEnded(awaited);
  }

  #onInput(input: ProviderInput, step: Step): void {
    const { members, now, effects } = step;
    switch (input.type) {
      case "start":
        this.#startedAt = now;
        this.#aloneAt = later(now, this.#options.aloneAfterMs);
        return this.#ask(step);
      case "timeout":
        return this.#onTimeout(step);
      case "listed":
        if (input.isWhole) this.#list = { ...input, askedAt: this.#askedAt };
        this.#onListed(input.addresses, input.isWhole, step);
        this.#report(effects);
        return this.#advance(step);
      case "listWanted":
        this.#isListWanted = true;
        return this.#hasten(members, now);
      case "closing": {
        const former = [...input.departed, ...(this.#firstList ?? [])];
        this.#successor = new SuccessorSearch(members, former, this.#isAsking, now);
        return this.#isAsking ? undefined : this.#ask(step);
      }
      case "searchExpired":
        return this.#successor?.expire();
      case "unlisted":
        return this.#onUnlisted(step);
      case "joinEnded":
        this.#onJoinEnded(input, step);
        return this.#advance(step);
      case "joinedByHand":
        return this.#form("joined", step);
      default:
        assertNever(input);
    }
  }

  #onTimeout(step: Step): void {
    const { members, now, effects } = step;
    if (now >= this.#aloneAt) {
      this.#aloneAt = NEVER;
      if (members.length > 0) this.#form("joined", step, true);
      else this.#verdict.become((this.#phase = "alone"), effects);
    }
    if (now < this.#dueAt) return;
    if (!this.#isAsking) return this.#ask(step);
    effects.giveUp();
    this.#onUnlisted(step);
  }

  #ask({ members, now, effects }: Step): void {
    this.#isAsking = true;
    this.#isListWanted = false;
    this.#askedAt = now;
    this.#dueAt = later(now, ANSWER_MS);
    effects.ask(TTL_ASKS * steadyMs(members));
  }

  #onListed(addresses: readonly Address[], isWhole: boolean, step: Step): void {
    const { members, now, effects } = step;
    const { self, isRegistry } = this.#options;
    const others = addresses.filter((address) => address !== self);
    const marginEndsAt = later(this.#askedAt, isRegistry ? 0 : MARGIN_MS);
    this.#answers++;
    this.#firstList ??= others;
    this.#listedAt = this.#askedAt;
    // An outage lets the rows of running nodes expire, so expiry is no proof of absence. Until those
    // nodes have had the time to renew their rows, an address whose join is unanswered stays.
    const isEarly = this.#phase === "forming" && now < this.#startedAt + MARGIN_MS;
    const unanswered = isRegistry && isEarly ? this.#candidates.joining : [];
    this.#candidates.renew([...new Set([...others, ...unanswered])], members);
    this.#wholeAt = earlier(this.#wholeAt, marginEndsAt);
    const isOnlyOne = isWhole && this.#candidates.areNone;
    this.#firstAt = isOnlyOne ? earlier(this.#firstAt, marginEndsAt) : NEVER;
    this.#isKnown ||= addresses.length > 0 || members.length > 0 || !isWhole;
    if (!this.#isKnown && now >= this.#startedAt + STARTING_MS) {
      this.#isKnown = true;
      effects.unknown();
    }
    if (others.length === 0) effects.tried();
    this.#awaitNext(step);
  }

  #onUnlisted(step: Step): void {
    const { members, effects } = step;
    this.#firstAt = NEVER;
    effects.tried();
    // Other nodes may have found this node, even though its own lookups fail.
    if (this.#phase === "alone" && members.length > 0) this.#form("joined", step, true);
    this.#awaitNext(step, true);
  }

  #awaitNext(step: Step, hasFailed = false): void {
    const { members, now, effects } = step;
    this.#isAsking = false;
    const wantedAt = this.#successor?.onLookup(hasFailed, now) ?? NEVER;
    this.#dueAt = earlier(wantedAt, later(now, this.#pauseMs(members, now)));
    this.#hasten(members, now);
    if (this.#phase === "formed") return;
    for (const at of [this.#wholeAt, this.#firstAt]) {
      if (at > this.#askedAt) this.#dueAt = earlier(this.#dueAt, at > now ? at : now);
    }
    // This node knows the member only from gossip. Only a state exchange with the member reveals
    // the whole cluster.
    const formed = members.find(({ isForming }) => !isForming)?.address;
    if (formed !== undefined && this.#candidates.begin(formed)) effects.join(formed);
  }

  #hasten(members: readonly KnownMember[], now: Instant): void {
    if (!this.#isListWanted || this.#isAsking) return;
    // If the provider lags, polling it faster than during startup gains nothing.
    const leastMs = this.#options.isRegistry ? 0 : ASK_MS.starting;
    const at = Math.max(now + 1, this.#askedAt + Math.max(leastMs, steadyMs(members) / HASTE));
    this.#dueAt = earlier(this.#dueAt, at as Instant);
  }

  #report(effects: ProviderEffects): void {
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
    // Retry quickly until this node is registered, because a new instance could not find it.
    const isUnregistered = this.#options.isRegistry && this.#answers === 0;
    return isStarting || isUnregistered ? ASK_MS.starting : steadyMs(members);
  }

  #onJoinEnded(
    { address, failure }: Extract<ProviderInput, { type: "joinEnded" }>,
    step: Step,
  ): void {
    const { members, now, effects } = step;
    const candidates = this.#candidates;
    const hasAnswered = failure === undefined;
    const before = candidates.outcomeOf(address);
    candidates.end(address, failure ?? (members.length > 0 ? "alias" : "own"));
    candidates.removeMembers(members);
    if (candidates.outcomeOf(address) !== before) this.#report(effects);
    if (hasAnswered && members.length > 0) {
      effects.tried();
      const partners = members.filter((member) => member.address === address);
      // If the address is an alias, any member may be the node that answered.
      const possible = partners.length > 0 ? partners : members;
      const isFormed = possible.every((one) => !one.isForming && one.wasForming !== true);
      if (isFormed) this.#form("joined", step, candidates.hasSilent);
    } else if (candidates.areTried) {
      effects.tried();
      const isLate = now >= this.#startedAt + MARGIN_MS;
      if (hasAnswered || members.length > 0 || !isLate) return;
      effects.unanswered(candidates.failed, this.#pauseMs(members, now), this.#phase === "formed");
    }
  }

  #advance(step: Step): void {
    const { members, now, rng, effects } = step;
    const candidates = this.#candidates;
    const isFormed = this.#phase === "formed";
    candidates.removeMembers(members);
    const max = Math.min(JOINS.perAnswer * (isFormed ? 1 : this.#answers), JOINS.max);
    for (const address of candidates.draw(max, rng)) effects.join(address);
    if (isFormed) return candidates.stopTrying();
    const silentMs = candidates.areTried ? 0 : RESPONSE_MS;
    if (this.#listedAt >= this.#wholeAt + silentMs && !candidates.hasWaiting) effects.contacted();
    if (members.length === 0) {
      if (this.#listedAt >= this.#firstAt) this.#form("first", step);
    } else if (this.#listedAt >= this.#wholeAt && candidates.areTried) {
      const { hasSilent } = candidates;
      // The wait for silent addresses is limited even with `aloneAfterMs: Infinity`, because the
      // list may name a dead host.
      const hasTimedOut =
        this.#phase === "alone" ||
        (this.#aloneAt === NEVER && now >= this.#startedAt + STARTING_MS);
      if (!hasSilent || hasTimedOut) this.#form("joined", step, hasSilent);
    }
  }

  #form(by: "joined" | "first", { now, effects }: Step, hasUnreached = false): void {
    if (this.#phase === "formed") return;
    this.#phase = "formed";
    this.#aloneAt = NEVER;
    // The unreached instances count as gone after the same delay as dead members in an outage.
    if (hasUnreached) this.#verdict.unreachedUntil = later(now, OUTAGE_MS);
    effects.formed(by);
    this.#verdict.become(by, effects);
  }
}

function steadyMs({ length }: readonly KnownMember[]): number {
  return Math.max(ASK_MS.min, ASK_MS.perMember * length);
}
