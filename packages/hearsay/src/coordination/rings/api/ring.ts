/**
 * A ring determines which live member owns which key. It is created by `node.ring`.
 *
 *     the members that the node sees,
 *     or with a policy the agreed view ──┬──▶ the answers ──▶ owner, owners, isMine
 *     a pause, the roster ───────────────┘         └── if they have changed ──▶ watchers
 *
 * Invariant: every answer comes from `#read`, and the watchers are told of each result of `#read`
 * that differs from the previous one. So a watcher's last call sees what the ring answers afterwards.
 *
 * @see docs/sharding.md
 * @module
 */
import { MAX_CLAIM_KEY_BYTES } from "../../agreement/protocol/index.ts";
import type { Halt } from "../../agreement/protocol/index.ts";
import {
  ONLY_SIGNAL,
  checkOptions,
  checkInteger,
  HearsayError,
  Latch,
  later,
  optionError,
  refuseOptions,
} from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import {
  hasTags,
  isLiveMember,
  makeView,
  NO_VIEW,
  OWNERS_OPTIONS,
  ownerIn,
  PreferenceLists,
  sameView,
} from "../../../cluster/ownership/index.ts";
import type {
  CurrentOwners,
  ListedOwner,
  NoOwnerReason,
  OwnersOptions,
  Refused,
} from "../../../cluster/ownership/index.ts";
import type { MemberView } from "../../../gossip/swim/index.ts";
import { Emitter } from "../../../runtime/events/emitter.ts";
import { bufferOf } from "../../../runtime/options/option-helpers.ts";
import type { EventBuffer, MissedEvents } from "../../../runtime/events/emitter.ts";
import type { Group } from "../../agreement/api/group.ts";
import { checkShortText } from "../../../runtime/options/request-options.ts";
import { claimInRing, ONCE_OPTIONS } from "../../agreement/api/ticks.ts";
import type { OnceOptions } from "../../agreement/api/ticks.ts";
import { inspection, showAs } from "../../../runtime/calls/inspection.ts";
import { HaltWatch } from "./halt-watch.ts";
import type { OwnHalt } from "./ring-context.ts";
import { LeasedViewSource } from "./leased-view-source.ts";
import type { ResolvedRingOptions } from "../../agreement/api/ring-options.ts";
import { changeOf } from "./ring-change.ts";
import type { RingAnswers, RingChange } from "./ring-change.ts";
import { policyOf, ringViewOf } from "./ring-view.ts";
import type { RingView } from "./ring-view.ts";
import type { RingContext } from "./ring-context.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";

const PAUSED: Refused<NoOwnerReason> = {
  why: "paused",
  words: "this node was paused, and has not caught up with the cluster yet",
};

const LOADING: Refused<NoOwnerReason> = {
  why: "notReady",
  words:
    "this node has not received the members of the preference lists yet: wait for ring.ready()",
};
const NO_ANSWERS: RingAnswers = { view: NO_VIEW, earlier: [], roster: undefined };

/** How often a ring checks whether its node has caught up after a pause. No event says so. */
const CATCH_UP_POLL_MS = 10;

/** The maximum number of owners that one call of `ring.owners` returns. */
const MAX_OWNERS = 65_536;

/**
 * Assigns each key to one live member. Returned by `node.ring`; see
 * docs/sharding.md.
 */
export class Ring {
  /** The name of the ring. */
  readonly name: string;
  /** @internal */
  readonly options: ResolvedRingOptions;
  /**
   * Whether locks are allowed although the ring is not strict, so that both sides of a partition
   * may grant the same lock. The node-cron adapter sets this.
   * @internal
   */
  allowsLocks = false;
  /** @internal Whether only the members that have the ring or its handler own keys. */
  dependsOnWorkers: boolean;
  readonly #rings: RingContext;
  readonly #group: Group | undefined;
  /** In a strict ring, the owners come from the agreed view. */
  readonly #leased: LeasedViewSource | undefined;
  readonly #watch: HaltWatch;
  readonly #emitter: Emitter<RingChange>;
  readonly #ready = new Latch();
  /** In any other ring, the owners come from the members that the node sees. */
  #seen: CurrentOwners = { view: NO_VIEW, earlier: [] };
  #isSeenStale = true;
  /** The latest result of `#read`, with the owners that it was made from. */
  #answers = NO_ANSWERS;
  #source: CurrentOwners | undefined;
  /** The preference lists of `#answers`, which are built at their first use. */
  #lists: PreferenceLists | undefined;
  /** The answers at the time when watchers were last notified. */
  #notified = NO_ANSWERS;
  #cancelPoll: (() => void) | undefined;
  #isWarned = false;
  #isEnded = false;
  #isClosed = false;

  /**
   * `group` is `undefined` for a ring that is not open, and only names owners.
   * @internal
   */
  constructor(name: string, options: ResolvedRingOptions, rings: RingContext, group?: Group) {
    this.name = name;
    this.options = options;
    this.#rings = rings;
    this.#group = group;
    this.#leased = group && options.isStrict ? new LeasedViewSource(group, rings.self) : undefined;
    this.dependsOnWorkers = this.#leased === undefined && options.tags.size === 0;
    this.#watch = new HaltWatch(rings.clock, rings.haltMs, (forMs) => this.#report(forMs));
    this.#emitter = new Emitter(
      (error) => rings.host.threw("a watcher of a ring", error),
      undefined,
      rings.host.calls,
    );
    group?.watch(() => {
      this.expire();
      this.refresh();
    });
  }

  /**
   * Resolves when this node can assign owners for the first time. That requires that the node has
   * joined its cluster or is its first node, and that the policy lets the node work. It also
   * resolves while other members have the ring open with another policy, so that a deployment can
   * replace them; the node assigns no owners until they have closed the ring.
   * @throws HearsayError `ERR_STATE` if the node stops first; the signal's reason if the signal
   *   aborts
   */
  ready(options: AbortOptions = {}): Promise<void> {
    return this.#rings.host.calls.run(
      () => this.#ready.wait(checkOptions(options, ONLY_SIGNAL)),
      options,
    );
  }

  /**
   * Returns the name of the member that owns a key. Nodes that see the same members return the same
   * owner.
   * @throws HearsayError `ERR_NO_OWNER`, with the reason, if this node cannot assign owners now;
   *   `ERR_OPTION`, `ERR_STATE`
   */
  owner(key: string): string {
    const owner = this.#ownerOf(key);
    if (typeof owner === "string") return owner;
    throw this.#noOwner(key, owner);
  }

  /**
   * Returns up to `count` members for a key: the owner, followed by its successors. If the owner
   * dies, the second member owns the key. With `options`, the result is a preference list of
   * `{ name, zone, isLive, standIn }`, which can keep failed members and spread over zones.
   * @throws HearsayError as `owner` does; `ERR_OPTION` for options without `preferenceLists`
   */
  owners(key: string, count: number, options: OwnersOptions): ListedOwner[];
  owners(key: string, count: number): string[];
  owners(key: string, count: number, options?: OwnersOptions): string[] | ListedOwner[] {
    checkInteger("count", count, 1, MAX_OWNERS);
    if (options !== undefined) return this.#listOf(key, count, OWNERS_OPTIONS.resolve(options));
    this.owner(key);
    return this.#answers.view.owners.owners(key, count);
  }

  /**
   * Whether this node owns a key and may work on it. The result is `false` while the node cannot
   * assign owners or is not running.
   */
  isMine(key: string): boolean {
    if (this.#isClosed || this.#rings.host.running === undefined) {
      checkKey(key);
      return false;
    }
    return this.#ownerOf(key) === this.#rings.self;
  }

  /**
   * Resolves with `true` for at most one of all calls with this key in the cluster, and with
   * `false` for the other calls. Use it for scheduled tasks, with a key such as
   * `"report:2026-12-24T03:00"`. The key expires after three times `ttlMs`, and can then give
   * `true` again. Without `ttlMs`, it lasts three days, but a full ring forgets its oldest keys
   * after 15 minutes. The call waits while the policy does not let this node work.
   *
   * If the ring cannot tell whether the tick has run, the result is `false` and the node emits
   * `trouble` with `ERR_TICK_SKIPPED`. With the node option `database` and no `policy`, a tick is a
   * row in the database and needs no leader.
   * @throws HearsayError `ERR_OPTION`; `ERR_QUEUE_FULL` if too many calls wait, or the ring has no
   * capacity for another key; the signal's reason if the signal aborts
   */
  once(key: string, options: OnceOptions = {}): Promise<boolean> {
    return this.#rings.host.calls.run(async () => {
      checkShortText("key", key, MAX_CLAIM_KEY_BYTES);
      const { ttlMs, signal } = ONCE_OPTIONS.resolve(options);
      const { group } = this;
      const { groups, clock, rowTicks } = this.#rings;
      const isLasting = options?.ttlMs === undefined;
      const tick = { name: key, ttlMs, isLasting, askedAt: clock.now() };
      if (this.options.claimsRows && rowTicks) return rowTicks.once(group, tick, { signal });
      return claimInRing(group, tick, groups, { signal, headStartMs: group.headStartMs(key) });
    }, options);
  }

  /** The sorted names of the members that can own keys. */
  get members(): string[] {
    if (this.#isClosed || this.#rings.host.running === undefined) return [];
    return this.#current().view.owners.candidates.map(({ name }) => name);
  }

  /** Calls `handler` whenever owners or preference lists change, until you call the returned function. */
  watch(handler: (change: RingChange) => void, options?: SubscriptionOptions): Unsubscribe {
    return this.#emitter.on("moved", handler, options);
  }

  /**
   * Returns an async iterator over all future changes. If the reader is too slow and the buffer
   * overflows, the oldest changes are dropped, and a `missed` item reports their number.
   */
  changes(
    buffer: Partial<EventBuffer> & SubscriptionOptions = {},
  ): AsyncIterableIterator<RingChange | MissedEvents> & Disposable {
    return this.#emitter.events(bufferOf(this.#rings.buffer, buffer));
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<RingChange | MissedEvents> {
    return this.changes();
  }

  /**
   * Closes the ring on this node, and ends its watchers and iterators. You can open it again with
   * `node.ring`.
   */
  close(): void {
    refuseOptions(arguments[0]);
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.end(new HearsayError("ERR_STATE", `ring ${this.name} was closed`));
    this.#rings.host.calls.detached(() => this.#group?.close());
    this.#rings.forget(this);
  }

  static {
    showAs(this.prototype, (ring) => #inspect in ring && ring.#inspect());
  }

  #inspect(): string {
    const state = this.#isEnded ? "closed" : "open";
    return inspection("Ring", {
      name: this.name,
      state,
      policy: this.#group && policyOf(this.#group),
    });
  }

  /** @internal The agreement group of the ring's members. */
  get group(): Group {
    return this.#group as Group;
  }

  /**
   * @internal The minimum time in ms for which this node may still act. The agent passes this value
   * to its clients.
   */
  get leaseMs(): number {
    return this.group.leaseMs;
  }

  /** @internal The reason why this node cannot assign an owner to any key. */
  get refusal(): Refused<NoOwnerReason> | undefined {
    return this.#current().view.refusal;
  }

  /** @internal */
  get view(): RingView {
    return ringViewOf(this.group, this.#watch.forMs);
  }

  /** @internal The ring's halt, once it has been reported in a `trouble` event. */
  get lastingHalt(): OwnHalt | undefined {
    const halt = this.#watch.isReported ? this.#halt : undefined;
    return halt && { kind: "ring", name: this.name, ...halt, forMs: this.#watch.forMs };
  }

  /** @internal Invalidates the cached owners, because the members may have changed. */
  expire(): void {
    this.#isSeenStale = true;
    this.#leased?.expire();
  }

  /** @internal Notifies the watchers if the owners have changed. */
  refresh(): void {
    if (this.#isEnded || this.#rings.host.running === undefined) return;
    const { rule } = this.options;
    if (typeof rule === "number" && !this.#isWarned) this.#checkQuorum(rule);
    this.#watch.set(this.#group?.isHalted === true);
    if (this.#group?.hasMetOtherPolicy === true) this.#ready.resolve();
    const before = this.#notified;
    const now = (this.#notified = this.#read());
    this.#cancelPoll?.();
    const { clock } = this.#rings;
    this.#cancelPoll =
      now.view.refusal === PAUSED
        ? clock.wake(later(clock.now(), CATCH_UP_POLL_MS), () => this.refresh())
        : undefined;
    if (now === before) return;
    if (now.view.refusal === undefined) this.#ready.resolve();
    const change = changeOf(this.name, this.#rings.self, before, now);
    if (change !== undefined) this.#emitter.emit(change);
  }

  /** @internal */
  end(error: Error): void {
    this.#isEnded = true;
    this.#cancelPoll?.();
    this.#watch.set(false);
    this.#ready.reject(error);
    this.#emitter.close();
  }

  #ownerOf(key: string): string | Refused<NoOwnerReason> {
    checkKey(key);
    return ownerIn(this.#current(), this.#rings.self, key);
  }

  #listOf(key: string, count: number, options: OwnersOptions): ListedOwner[] {
    checkKey(key);
    if (!this.options.preferenceLists) {
      const message = `the options of owners() need preference lists: open ring ${this.name} with { preferenceLists: true } on every node`;
      throw new HearsayError("ERR_OPTION", message, { option: "preferenceLists" });
    }
    const { view, roster = [] } = this.#current();
    if (view.refusal !== undefined) throw this.#noOwner(key, view.refusal);
    this.#lists ??= new PreferenceLists(roster, new Set(this.members));
    return this.#lists.of(key, count, options);
  }

  #noOwner(key: string, { why, words }: Refused<NoOwnerReason>): HearsayError {
    const message = `ring ${this.name} has no owner here for ${JSON.stringify(key)}: ${words}`;
    return new HearsayError("ERR_NO_OWNER", message, { received: why });
  }

  /** Returns the answers for a caller, who may be the first to notice a pause or an expired lease. */
  #current(): RingAnswers {
    if (this.#isClosed) {
      throw new HearsayError("ERR_STATE", `ring ${this.name} is closed: open it again`);
    }
    const before = this.#answers;
    const now = this.#read();
    if (now !== before && this.#group !== undefined) this.#rings.refreshSoon(this);
    return now;
  }

  /** Returns the same object as long as no answer changes. */
  #read(): RingAnswers {
    const { joinTime, rosters } = this.#rings;
    const { preferenceLists } = this.options;
    const source = this.#leased?.current() ?? this.#seenOwners();
    const roster = preferenceLists ? rosters.membersOf(this.name) : undefined;
    // A strict ring needs no check for a pause, because its lease expires during the pause.
    const refusal =
      this.#leased === undefined && joinTime.isAway
        ? PAUSED
        : (source.view.refusal ?? (preferenceLists && roster === undefined ? LOADING : undefined));
    const last = this.#answers;
    if (source === this.#source && roster === last.roster && refusal === last.view.refusal)
      return last;
    this.#source = source;
    this.#lists = undefined;
    const earlier = refusal === undefined ? source.earlier : [];
    return (this.#answers = { view: { owners: source.view.owners, refusal }, earlier, roster });
  }

  /** Returns the same object as long as no key moves. */
  #seenOwners(): CurrentOwners {
    if (this.#isSeenStale) {
      const rings = this.#rings;
      const isReady = rings.groups.readiness.by !== undefined;
      const members = isReady ? this.#candidates() : [];
      const draining = rings.groups.draining.withoutKeys(members);
      const { degraded } = rings.groups;
      const view = isReady ? makeView(members, this.options, draining, degraded) : NO_VIEW;
      // Keep the old object if possible: most membership changes move no key, and then no watcher
      // is called.
      if (!sameView(view, this.#seen.view)) this.#seen = { view, earlier: [] };
      this.#isSeenStale = false;
    }
    return this.#seen;
  }

  #candidates(): readonly MemberView[] {
    const members = this.#rings.visibleMembers();
    return this.dependsOnWorkers ? this.#rings.workers.among(members, this.name) : members;
  }

  get #halt(): Halt | undefined {
    const group = this.#group;
    return group?.isHalted === true && group.needsLeader ? group.halt : undefined;
  }

  #report(forMs: number): void {
    const halt = this.#halt;
    if (halt === undefined) return;
    const since = `has been unavailable on this node for ${Math.round(forMs / 1000)} s`;
    const message = `ring ${this.name} ${since}: ${halt.words}. ${halt.cure}`;
    this.#rings.reportHalt(message, halt.why, this.#watch.lasting("rings", this.name, halt));
  }

  /** Warns if a partition could leave a quorum on both sides (split brain). */
  #checkQuorum(quorum: number): void {
    const { name, options } = this;
    const { length } = this.#rings
      .visibleMembers()
      .filter((member) => isLiveMember(member) && hasTags(member, options));
    if (length < 2 * quorum) return;
    this.#isWarned = true;
    const min = Math.floor(length / 2) + 1;
    const message =
      `ring ${name} has ${length} members and the quorum ${quorum}: during a partition, both sides can reach the quorum. ` +
      `Set at least ${min} on all nodes`;
    const details = { option: "policy.quorum", expected: `at least ${min}`, received: quorum };
    this.#rings.host.trouble(new HearsayError("ERR_OPTION", message, details));
  }
}

function checkKey(key: unknown): void {
  if (typeof key !== "string") throw optionError("key", "text", key);
}
