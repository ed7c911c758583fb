/**
 * Finds the cluster through the option `seeds`. Each attempt to join resolves their names again, as
 * does each later request for the seeds.
 *
 *     joining, with retries
 *       ├── another member sends its member list ──▶ joined, after a wait for seeds that it lacks
 *       ├── there is no seed other than this node ─▶ first
 *       └── no seed answers within aloneAfterMs ───▶ alone, and the retries continue
 * @module
 */
import { earlier, later, NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant, Rng } from "../../../core/kernel/index.ts";
import { DepartedSeeds } from "./departed-seeds.ts";
import { SeedJoin } from "./seed-join.ts";
import type { JoinResult } from "./seed-join.ts";
import type { Step as AnyStep, Verdict, VerdictEffects } from "./verdict.ts";

type Purpose = "join" | "ask" | "call";
type Failures = JoinResult["failed"];

/** Yields the addresses of each round of an attempt, and combines the results of the rounds. */
export type JoinRounds = Generator<readonly Address[], JoinResult, JoinResult>;

/** `epoch` is the time in seconds since 1970. */
export type SeedInput =
  | { readonly type: "start" | "timeout" }
  | { readonly type: "joinedByHand"; readonly addresses: readonly Address[] }
  /** The membership protocol needs the seeds, or a ring wants this node announced to them. */
  | { readonly type: "seedsWanted" | "callWanted" }
  | {
      readonly type: "seedsResolved";
      readonly purpose: Purpose;
      readonly addresses: readonly Address[];
      readonly unresolved: Failures;
    }
  /** `result` is `undefined` if this node has left the cluster. */
  | {
      readonly type: "exchanged";
      readonly id: number;
      readonly addresses: readonly Address[];
      readonly result: JoinResult | undefined;
      readonly epoch: number;
    }
  | { readonly type: "memberGone"; readonly address: Address; readonly hasLeft: boolean }
  /** `listFrom` is the sender, if the member arrived as part of a whole member list. */
  | {
      readonly type: "memberJoined";
      readonly listFrom: string | undefined;
      readonly epoch: number;
    };

export interface SeedEffects extends VerdictEffects {
  /** The input `seedsResolved` follows. */
  resolveSeeds(purpose: Purpose): void;
  /** Exchanges state with these addresses. The input `exchanged` follows. */
  exchange(id: number, addresses: readonly Address[]): void;
  /** Reports an empty list at the start, and then the known addresses whenever they are renewed. */
  resolved(addresses: readonly Address[]): void;
  /** An attempt to join these addresses begins. */
  joining(addresses: readonly Address[]): void;
  /** Lets the membership protocol look for lost or unknown members at these addresses. */
  askSeeds(addresses: readonly Address[], unresolved: Failures): void;
  /** Announces this node to these addresses, whose instances may have restarted. */
  callSeeds(addresses: readonly Address[]): void;
  /** The seeds resolve to this node's address only. */
  awaitingJoins(): void;
  /** No seed is left to wait for. `since` defaults to the start of the node. */
  onlySeed(since?: Instant): void;
  seedsUnanswered(failed: Failures, retryMs: number): void;
}

export interface SeedOptions {
  readonly self: Address;
  readonly hasSeeds: boolean;
  readonly retryMs: number;
  readonly aloneAfterMs: number;
  /** The other live members. An incarnation counts up from the member's start, as an epoch. */
  readonly members: () => readonly { readonly address: Address; readonly incarnation?: number }[];
  /** Whether `members` would return any, at less cost. */
  readonly hasOthers: () => boolean;
  /** @default one round with all addresses */
  readonly rounds?: ((addresses: readonly Address[]) => JoinRounds) | undefined;
}

type Step = AnyStep<SeedEffects>;

interface Attempt {
  readonly others: readonly Address[];
  readonly unresolved: Failures;
  readonly rounds: JoinRounds;
  join?: SeedJoin;
}

/** How long a broadcast waits for the node's first attempt to join. */
export const FIRST_JOIN_MS: number = 2 * RESPONSE_MS;
/**
 * A seed that has been running for this long has already tried to reach the other seeds, until its
 * exchanges timed out.
 */
const ESTABLISHED_SECONDS = 10;
/** A delay of up to 32 times `seedRetryMs` spares absent seeds, and finds a seed that returns. */
const MAX_DOUBLINGS = 5;
/** The number of explicitly joined addresses that count as seeds. The oldest is forgotten first. */
const MAX_JOINED = 16;
/** The id of the exchange that fetches a member list. The ids of attempts count up from 0. */
const FETCH = -1;

export class SeedSearch {
  failed: Failures = [];
  readonly #options: SeedOptions;
  readonly #verdict: Verdict;
  readonly #departed: DepartedSeeds;
  /** Whether the node is still joining, or is resolving the seeds for the membership protocol. */
  #isBusy = false;
  #isCalling = false;
  #isFetching = false;
  /** The number of failed attempts, which is also the id of the current attempt. */
  #tries = 0;
  #attempt: Attempt | undefined;
  #retryAt: Instant = NEVER;
  #fetchAt: Instant = NEVER;
  #addresses: readonly Address[] = [];
  #joined: readonly Address[] = [];

  constructor(options: SeedOptions, verdict: Verdict) {
    this.#options = options;
    this.#verdict = verdict;
    this.#departed = new DepartedSeeds(options.self);
  }

  get deadline(): Instant {
    const joinAt = this.#attempt?.join?.deadline ?? this.#retryAt;
    return earlier(earlier(joinAt, this.#fetchAt), this.#departed.deadline);
  }

  handle(input: SeedInput, step: Step): void {
    const { now, effects } = step;
    switch (input.type) {
      case "start":
        if (!this.#options.hasSeeds) return this.#verdict.become("first", effects);
        this.#verdict.aloneAt = later(now, this.#options.aloneAfterMs);
        this.#isBusy = true;
        effects.resolved([]);
        return effects.resolveSeeds("join");
      case "timeout":
        return this.#onTimeout(step);
      case "joinedByHand":
        return this.#onJoinedByHand(input.addresses, effects);
      case "seedsWanted":
        if (this.#isBusy) return;
        this.#isBusy = true;
        return effects.resolveSeeds("ask");
      case "callWanted":
        return this.#call(effects);
      case "seedsResolved":
        return this.#onResolved(input, step);
      case "exchanged":
        return this.#onExchanged(input, step);
      case "memberJoined":
        if (input.listFrom !== undefined) this.#onList(input.listFrom, input.epoch, step);
        return this.#planFetch(now);
      case "memberGone": {
        // Healing looks for a dead seed of the options, but does not know the joined addresses.
        const { address, hasLeft } = input;
        const seeds = hasLeft ? this.#allAddresses : this.#joined;
        return this.#departed.onMemberGone(seeds.includes(address) ? address : undefined, now);
      }
    }
  }

  get #allAddresses(): readonly Address[] {
    return [...new Set([...this.#addresses, ...this.#joined])];
  }

  get #lacksList(): boolean {
    return !this.#verdict.hasList && this.#options.hasOthers();
  }

  #onTimeout(step: Step): void {
    const { now, rng, effects } = step;
    const join = this.#attempt?.join;
    if (join !== undefined && now >= join.deadline) this.#dial(join.advance(now, rng), step);
    if (now >= this.#retryAt) {
      this.#retryAt = NEVER;
      effects.resolveSeeds("join");
    }
    if (now >= this.#departed.deadline) {
      const live = this.#options.members().map(({ address }) => address);
      if (this.#departed.takeCall(this.#allAddresses, live, now)) this.#call(effects);
    }
    if (now < this.#fetchAt) return;
    this.#fetchAt = NEVER;
    this.#isFetching = this.#lacksList;
    if (!this.#isFetching) return;
    const members = this.#options.members();
    const chosen = members[rng.below(members.length)];
    effects.exchange(FETCH, chosen === undefined ? [] : [chosen.address]);
  }

  #call(effects: SeedEffects): void {
    // While a lookup hangs, or no name resolves, the last known addresses are used.
    if (this.#isCalling) return effects.callSeeds(this.#allAddresses);
    this.#isCalling = true;
    effects.resolveSeeds("call");
  }

  /**
   * Treats explicitly joined addresses as seeds. A node at such an address may have no seeds
   * itself, and would start a second cluster after a restart unless the members call it.
   */
  #onJoinedByHand(addresses: readonly Address[], effects: SeedEffects): void {
    const older = this.#joined.filter((address) => !addresses.includes(address));
    this.#joined = [...older, ...addresses].slice(-MAX_JOINED);
    effects.resolved(this.#allAddresses);
    effects.onlySeed();
  }

  /** Gossip alone does not make a node ready, and its seeds may be down, so it asks a member. */
  #planFetch(now: Instant): void {
    if (this.#isFetching || !this.#lacksList) return;
    this.#isFetching = true;
    this.#fetchAt = later(now, RESPONSE_MS);
  }

  #onResolved(input: Extract<SeedInput, { type: "seedsResolved" }>, step: Step): void {
    const { purpose, addresses, unresolved } = input;
    const { effects } = step;
    if (addresses.length > 0) {
      this.#addresses = addresses;
      effects.resolved(this.#allAddresses);
    }
    if (purpose === "call") {
      this.#isCalling = false;
      return effects.callSeeds(this.#allAddresses);
    }
    if (purpose === "ask") {
      this.#isBusy = false;
      return effects.askSeeds(addresses, unresolved);
    }
    const { self, rounds = oneRound } = this.#options;
    const others = addresses.filter((address) => address !== self);
    if (others.length === 0 && addresses.length > 0 && unresolved.length === 0) {
      effects.awaitingJoins();
      return this.#finish(true, step);
    }
    if (this.#tries === 0)
      this.failed = others.map((address) => ({ address, reason: "no answer yet" }));
    effects.joining(others);
    this.#attempt = { others, unresolved, rounds: rounds(others) };
    this.#dial([], step);
  }

  #onExchanged(input: Extract<SeedInput, { type: "exchanged" }>, step: Step): void {
    const { id, addresses, result, epoch } = input;
    const { hasOthers, members } = this.#options;
    // A list causes no `memberJoined` if gossip has already delivered all of its members.
    if (hasOthers()) for (const from of result?.contacted ?? []) this.#onList(from, epoch, step);
    if (id === FETCH) {
      this.#isFetching = false;
      return this.#planFetch(step.now);
    }
    const join = this.#attempt?.join;
    if (join === undefined || id !== this.#tries) return;
    if (result === undefined) this.#endAttempt({ contacted: [], failed: [] }, step);
    else this.#dial(join.onResult(addresses, result, members, step), step);
  }

  /** Starts these exchanges, or else the next round if the current round is over. */
  #dial(exchanges: readonly Address[][], step: Step): void {
    const attempt = this.#attempt as Attempt;
    for (const addresses of exchanges) step.effects.exchange(this.#tries, addresses);
    const result = attempt.join?.result;
    if (attempt.join !== undefined && result === undefined) return;
    const round = result === undefined ? attempt.rounds.next() : attempt.rounds.next(result);
    if (round.done === true) return this.#endAttempt(round.value, step);
    attempt.join = new SeedJoin(round.value);
    this.#dial(attempt.join.advance(step.now, step.rng), step);
  }

  #endAttempt(result: JoinResult, step: Step): void {
    const failed = [...(this.#attempt as Attempt).unresolved, ...result.failed];
    this.#attempt = undefined;
    if (result.contacted.length > 0) {
      if (this.#options.hasOthers()) return this.#finish(false, step);
      // The node has reached itself, under an address other than the one that it advertises.
      if (failed.length === 0) return this.#finish(true, step);
    }
    const waitMs = seedDelayMs(this.#options.retryMs, ++this.#tries, step.rng);
    this.failed = failed;
    this.#retryAt = later(step.now, waitMs);
    step.effects.seedsUnanswered(failed, waitMs);
  }

  #finish(isFirst: boolean, { now, effects }: Step): void {
    this.#isBusy = false;
    this.failed = [];
    if (isFirst) effects.onlySeed(now);
    this.#verdict.become(isFirst ? "first" : "joined", effects);
  }

  #onList(from: string, epoch: number, step: Step): void {
    this.#verdict.onList(from, () => this.#listWaitMs(epoch), step);
  }

  /**
   * Returns how long an attempt waits for the seeds that are missing from the member list. A list
   * that contains most seeds is very likely the cluster's real list, so one dead seed hardly delays
   * the start, unless the listed seeds have just restarted too.
   */
  #listWaitMs(epoch: number): number {
    const seeds = new Set(this.#attempt?.others);
    const listed = this.#options.members().filter(({ address }) => seeds.has(address));
    if (listed.length >= seeds.size) return 0;
    const isEstablished = listed.some(
      ({ incarnation = epoch }) => epoch - incarnation > ESTABLISHED_SECONDS,
    );
    return isEstablished && listed.length > seeds.size / 2 ? ROUND_TRIP_MS : FIRST_JOIN_MS;
  }
}

function* oneRound(addresses: readonly Address[]): JoinRounds {
  return yield addresses;
}

/**
 * Returns the delay before the next attempt, which doubles each time. The jitter keeps nodes that
 * restart together from retrying at the same time.
 */
export function seedDelayMs(retryMs: number, tries: number, rng: Pick<Rng, "unit">): number {
  const backoff = 1 << Math.min(tries - 1, MAX_DOUBLINGS);
  return Math.ceil(retryMs * backoff * (0.5 + rng.unit() / 2));
}
