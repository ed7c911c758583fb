/**
 * This node's part in the agreement of one ring. A group turns calls into commands of the state
 * machine, and the machine's events into callbacks.
 *
 *     new ──node ready, disk read──▶ open ──close──▶ leaving ──removed from the view──▶ gone
 *
 * @module
 */
import type { AgreementEvent, ClaimEnd, Halt, RingCommand, RingState } from "../protocol/index.ts";
import {
  hasWork,
  isPlaceholder,
  isReachable,
  listed,
  MAX_CLAIMS,
  MAX_TICKS,
  TICK_MEMORY_FACTOR,
  minMembers,
  needsOtherVoters,
} from "../protocol/index.ts";
import { HearsayError, LazyMap, LazySet, NEVER, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { hasTags, preferredMember, weightOf } from "../../../cluster/ownership/index.ts";
import type { ResolvedRingOptions } from "./ring-options.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import type { Readiness } from "../../../gossip/bootstrap/api/readiness.ts";
import { describeFailure } from "../../../gossip/bootstrap/api/seeds.ts";
import type { SeedSource } from "../../../gossip/bootstrap/api/seeds.ts";
import type { DrainingMembers } from "./draining-members.ts";
import { SkippedTicks } from "./skipped-ticks.ts";
import { isTaken, tickKey } from "./tick.ts";
import type { Tick } from "./tick.ts";
import type { VoterFile } from "./voter-file.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { CoordinationHost } from "./coordination-host.ts";

export interface ClaimOptions {
  /** The key of the claim, which begins with its kind: `job:`, `lock:` or `tick:`. */
  readonly key: string;
  readonly ttlMs?: number;
  /**
   * The time at which the call for a tick began. The ring may open much later, and its memory of
   * ticks must cover the whole wait.
   */
  readonly askedAt?: Instant;
  /** For a tick, the period before `askedAt` that the ring's memory of ticks must also cover. */
  readonly lookbackMs?: number | undefined;
  readonly rebalances?: boolean;
  readonly isTry?: boolean;
  /**
   * Whether the claim and its release are batched into one write with other commands. See
   * `Groups.post`.
   */
  readonly isBatched?: boolean;
  /** Whether no caller waits for the grant. */
  readonly isOptional?: boolean;
  /** A granted claim that passes its grant on to this claim, and is then released. */
  readonly replaces?: ClaimHandle | undefined;
  granted(token: number): void;
  /**
   * Called when the claim ends. If it was granted, the caller must stop its work and then release
   * the claim.
   */
  ended(why: ClaimEnd): void;
}

/** A claim of this node. */
export interface ClaimHandle {
  readonly id: number;
  release(): void;
}

interface Claim {
  readonly options: ClaimOptions;
  id: number;
  phase: "unsent" | "sent" | "granted";
  release(): void;
}

type RingCommandBody<C> = C extends unknown ? Omit<C, "ring"> : never;

/**
 * See `headStartMs`. The delay is longer than a claim takes in a LAN, but too short to delay a job
 * noticeably.
 */
const HEAD_START_MS = 200;

const NOT_READ: Halt = {
  why: "notReady",
  words: "this node has not read its votes from its snapshot store yet",
  cure: "Repair the disk or store, or start this node without snapshots",
  missing: [],
};

/** The further remedies for a halt of a ring whose policy the program has not chosen. */
const DEFAULT_POLICY_CURE =
  'Without a policy, jobs and ticks need a majority. To prevent such halts, run more instances, or give the nodes a PostgreSQL database. If the work may run twice, pass policy: "all"';

export class Group {
  readonly name: string;
  readonly options: ResolvedRingOptions;
  readonly skipped: SkippedTicks;
  /** Set by a user of the ring that needs nothing but `ring.once`. */
  isOnlyForTicks = false;
  /** Whether only jobs or locks have opened the ring on this node. */
  isImplicit = false;
  /** Whether a member has had this ring open with another policy, as during a deployment. */
  hasMetOtherPolicy = false;
  readonly #groups: GroupContext;
  /** The vote file, or `undefined` if this node keeps its votes in the ring only in memory. */
  readonly #file: VoterFile | undefined;
  readonly #claims = new LazyMap<number, Claim>();
  readonly #watchers = new Set<() => void>();
  readonly #pendingTicks = new LazySet<Tick>();
  #abandoned: Tick[] = [];
  #beforeRetiring: () => void = noop;
  #phase: "new" | "loading" | "open" | "closed" = "new";
  /** Unless the ring is strict, agreement starts only with the first claim. */
  #isDormant: boolean;
  /** Whether this node is draining and has asked to leave the view. It still follows the leader. */
  #hasSteppedDown = false;
  /** When this node last made a claim while it was draining. */
  #claimedAt = -Infinity;

  constructor(
    name: string,
    options: ResolvedRingOptions,
    isDormant: boolean,
    groups: GroupContext,
    file: VoterFile | undefined,
  ) {
    this.name = name;
    this.options = options;
    this.skipped = new SkippedTicks(name, groups.clock, (error) => groups.host.trouble(error));
    this.#isDormant = isDormant;
    this.#groups = groups;
    this.#file = file;
  }

  /** @internal */
  capacities(): Capacity[] {
    const { name, state } = this;
    if (state === undefined) return [];
    const wallMs = state.wallOrigin + this.#groups.clock.now();
    let used = 0;
    // Ticks whose protection has ended are not counted, because the ring removes them as soon as it
    // needs the capacity.
    for (const grant of state.replicated?.grants.values() ?? []) {
      const { grantedAtMs = wallMs, ttlMs } = grant;
      if (!grant.isTaken || wallMs < grantedAtMs + TICK_MEMORY_FACTOR * ttlMs) used++;
    }
    return [
      { kind: "ticks", name, used, limit: MAX_TICKS },
      { kind: "claims", name, used: this.#claims.size, limit: MAX_CLAIMS },
    ];
  }

  /**
   * The state machine's state of the ring, or `undefined` unless the ring is open in the machine.
   */
  get state(): Readonly<RingState> | undefined {
    return this.#phase === "open"
      ? this.#groups.host.running?.agreement.ring(this.name)
      : undefined;
  }

  get isClosed(): boolean {
    return this.#phase === "closed";
  }

  /** Whether agreement has not started, because no member has used the ring for exclusive work. */
  get isDormant(): boolean {
    return this.state?.isDormant ?? this.#isDormant;
  }

  /** Whether `claim` would throw. */
  get isFull(): boolean {
    return this.#claims.size >= MAX_CLAIMS;
  }

  /** Whether this node has a view and, if the ring has a policy, an unexpired lease. */
  get mayAct(): boolean {
    return this.#phase === "open" && this.hasLease;
  }

  /**
   * Like `mayAct`, but it can still be true after `close`, because the state machine keeps the
   * lease until the last holder of a grant has finished.
   */
  get hasLease(): boolean {
    const { host, clock } = this.#groups;
    return host.running?.agreement.mayAct(this.name, clock.now()) === true;
  }

  /** The minimum number of milliseconds for which this node may still act, by its own clock. */
  get leaseMs(): number {
    const { clock, leaseMs } = this.#groups;
    if (!this.mayAct || this.state?.leaseUntil === undefined) return this.mayAct ? Infinity : 0;
    // The endless lease of the only member gets an end when another member joins.
    return this.state.leaseUntil === NEVER ? leaseMs : this.state.leaseUntil - clock.now();
  }

  /** Whether this node has the tags that the ring requires. */
  get isEligible(): boolean {
    const local = this.#groups.host.running?.membership.local;
    return local !== undefined && !this.isClosed && hasTags(local, this.options);
  }

  /** Whether this node owns its share of the keys. */
  get isMember(): boolean {
    const { state } = this;
    return (
      state !== undefined && state.wanted.isEligible && !state.isRetired && !this.#groups.isLeaving
    );
  }

  get isHalted(): boolean {
    if (this.isClosed || this.isDormant) return false;
    const { isStrict, rule } = this.options;
    if (isStrict) return !this.mayAct;
    // Keys need no agreement here, so a node without the ring's tags is not halted. It reports a
    // halt only as a voter without a leader, because no other member may know which voters are
    // missing.
    if (!this.isEligible) return rule !== "all" && this.#isLeaderlessVoter;
    return rule === "all" ? this.state?.role.leader === undefined : !this.mayAct;
  }

  get #isLeaderlessVoter(): boolean {
    const { state } = this;
    if (state === undefined || state.role.leader !== undefined || this.#groups.isLeaving)
      return false;
    return state.replicated?.members.some(({ run }) => run === state.run) === true;
  }

  /**
   * Whether the ring needs a leader. This is false while the ring serves only ticks that are
   * claimed as database rows. A missing leader or lease is then no reason for a `trouble` event.
   */
  get needsLeader(): boolean {
    if (!this.isOnlyForTicks || this.options.claimsRows !== true) return true;
    return [...this.#claims.values()].some(({ options }) => options.isOptional !== true);
  }

  /** The reason why this node may not act, or has no leader. */
  get halt(): Halt {
    if (this.#phase === "loading") return NOT_READ;
    const { state } = this;
    const { host, clock } = this.#groups;
    const halt = state && host.running?.agreement.haltOf(state, clock.now());
    if (halt === undefined) return notJoined(host.running?.seeds);
    const { isStrict, rule } = this.options;
    if (isStrict || rule === "all" || halt.missing.length === 0) return halt;
    return { ...halt, cure: `${halt.cure}. ${DEFAULT_POLICY_CURE}` };
  }

  /**
   * The leader that this node follows. After `close`, or while this node's disk is failing, it is
   * the last leader that was announced.
   */
  get leader(): string | undefined {
    if (!this.isClosed && this.state?.disk.isFailing !== true) return this.state?.role.leader;
    return this.#groups.host.running?.agreement.cluster.hintOf(this.name)?.leaderName;
  }

  /**
   * Whether this node's votes and replicated state are stored on disk, and so outlive the process.
   */
  get hasDisk(): boolean {
    return this.#file !== undefined;
  }

  /** Returns the member that holds the grant for a key, as far as this node knows. */
  holderOf(key: string): string | undefined {
    const replicated = this.mayAct ? this.state?.replicated : undefined;
    const processId = replicated?.grants.get(key)?.run;
    return processId === undefined
      ? undefined
      : replicated?.members.find((member) => member.run === processId)?.name;
  }

  /**
   * Returns how long this node delays its claim, so that the voter that rendezvous hashing prefers
   * can claim first. This spreads jobs and ticks over the healthy members.
   */
  headStartMs(name: string): number {
    const { replicated, run } = this.state ?? {};
    const voters = replicated?.members.filter((one) => one.isVoter && !isPlaceholder(one)) ?? [];
    const { degraded } = this.#groups;
    const names = voters.map((voter) => voter.name);
    const first = preferredMember(name, names, (voter) => degraded.has(voter));
    return voters.some((voter) => voter.name === first && voter.run !== run) ? HEAD_START_MS : 0;
  }

  /** Calls back when the view, the lease, the grants or this node's tags may have changed. */
  watch(watcher: () => void): () => void {
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /**
   * Calls back once, as soon as the ring may serve ticks or a map: the program has opened the ring
   * itself, or a member has asked for a tick.
   */
  whenDataMatters(callback: () => void): void {
    const review = (): void => {
      const grants = this.state?.replicated?.grants.values();
      if (this.isImplicit && grants?.some(({ ttlMs }) => ttlMs > 0) !== true) return;
      unwatch();
      callback();
    };
    const unwatch = this.watch(review);
    review();
  }

  /** Registers a waiting call of `ring.once`, which is reported if `close` abandons its tick. */
  addPendingTick(tick: Tick): () => void {
    this.#pendingTicks.add(tick);
    return () => void this.#pendingTicks.delete(tick);
  }

  /** Called when no other member is known to run the ticks that were waiting at `close`. */
  reportAbandoned(): void {
    for (const { name } of this.#abandoned.splice(0)) this.skipped.add(name, "closed");
  }

  /**
   * Calls back before this node asks to be removed from the view. Records that the callback writes
   * still reach the next leader.
   */
  beforeRetiring(callback: () => void): void {
    this.#beforeRetiring = callback;
  }

  /**
   * Claims a job, a lock or a tick. No callback is called before this method has returned.
   * @throws HearsayError `ERR_QUEUE_FULL`
   */
  claim(options: ClaimOptions): ClaimHandle {
    if (this.isFull) {
      const message = `${MAX_CLAIMS} calls are already waiting in ring ${this.name}: await some of them`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const release = (): void => this.#release(claim);
    const claim: Claim = { options, id: this.#groups.nextId(), phase: "unsent", release };
    this.#claims.set(claim.id, claim);
    void Promise.resolve().then(() => {
      if (this.#groups.isDraining) {
        this.#claimedAt = this.#groups.clock.now();
        this.reviewDrain();
      }
      if (this.isClosed) this.#endClaim(claim.id, "ineligible");
      else this.#send(claim);
      this.wake();
    });
    return claim;
  }

  wake(): void {
    if (!this.#isDormant) return;
    this.#isDormant = false;
    if (this.state?.isDormant === true) this.#open(undefined);
  }

  /** Called when the node has become ready, or its tags have changed. */
  refresh(): void {
    const { host, readiness } = this.#groups;
    const file = this.#file;
    if (host.running === undefined || this.isClosed) return;
    if (!this.isEligible || this.#hasSteppedDown) this.#beforeRetiring();
    if (this.#phase === "open") return this.#command({ type: "wish", ...this.#candidacy });
    if (this.#phase !== "new" || readiness.by === undefined) return;
    // Opening the ring with a different policy would replace the state machine's state, including
    // the grants of holders that are still running. Wait until those holders have finished.
    const former = host.running.agreement.ring(this.name);
    if (former !== undefined && former.rule !== this.options.rule && hasWork(former)) return;
    if (file === undefined) return this.#openIfSafe(undefined);
    this.#phase = "loading";
    void file.read().then((saved) => this.#phase === "loading" && this.#openIfSafe(saved));
  }

  /**
   * Decides whether a draining node stays in the view. Only members of the view get locks and
   * ticks, so the node stays a member while it uses them.
   */
  reviewDrain(): void {
    const { isDraining, clock } = this.#groups;
    const { state } = this;
    if (!isDraining || state === undefined) return;
    const isInUse = this.#claims.size > 0 || clock.now() - this.#claimedAt < RESPONSE_MS;
    this.#hasSteppedDown = !isInUse && this.#hasSuccessors(state);
    const { isEligible, weight } = this.#candidacy;
    if (isEligible !== state.wanted.isEligible || weight !== state.wanted.weight) this.refresh();
  }

  /** Closes the group. The state machine leaves the view once all grants are released. */
  close(): void {
    const wasOpen = this.#phase === "open";
    if (!this.isClosed) this.#reportPendingTicks();
    if (wasOpen) this.#beforeRetiring();
    this.#phase = "closed";
    if (wasOpen) this.#command({ type: "close" });
    for (const id of this.#claims.keys()) this.#endClaim(id, "ineligible");
    for (const watcher of this.#watchers) watcher();
    this.#watchers.clear();
    this.skipped.end();
  }

  deliver(event: AgreementEvent): void {
    switch (event.type) {
      case "ringChanged":
        this.#reviewAbandoned();
        for (const watcher of this.#watchers) watcher();
        return;
      case "ringRuleDiffers":
        if (this.hasMetOtherPolicy) return;
        this.hasMetOtherPolicy = true;
        return this.deliver({ type: "ringChanged", ring: this.name });
      case "claimGranted":
        return this.#grant(event.id, event.token);
      case "claimEnded":
        return this.#endClaim(event.id, event.why);
      default:
    }
  }

  /** If other members may still run the waiting ticks, the report waits for the ring's end. */
  #reportPendingTicks(): void {
    if (this.#pendingTicks.size === 0 || this.options.claimsRows === true) return;
    this.#abandoned = [...this.#pendingTicks].filter((tick) => !isTaken(this, tick));
    if (!this.#hasOtherAsker) this.reportAbandoned();
  }

  /** A leader that has evicted this node counts the ticks that it has granted to this node as run. */
  #reviewAbandoned(): void {
    if (this.#abandoned.length === 0) return;
    const state = this.#groups.host.running?.agreement.ring(this.name);
    this.#abandoned = this.#abandoned.filter(({ name }) => {
      const grant = state?.isCommitted ? state.replicated?.grants.get(tickKey(name)) : undefined;
      if (grant?.isTaken !== true) return true;
      if (grant.run === state?.run) this.skipped.add(name, "closed");
      return false;
    });
  }

  get #hasOtherAsker(): boolean {
    const { state } = this;
    const cluster = this.#groups.host.running?.agreement.cluster;
    if (state === undefined || cluster === undefined) return false;
    // A halted ring grants no tick, so its reachable members do not count.
    if (this.isHalted && this.halt.missing.length > 0) return false;
    const others = state.replicated?.members.filter(({ run }) => run !== state.run);
    const names = others?.map(({ name }) => name) ?? cluster.participants;
    return names.some((name) => isReachable(state, cluster, name));
  }

  get #candidacy(): { readonly isEligible: boolean; readonly weight: number } {
    const { host, isDraining } = this.#groups;
    const weight = weightOf(host.need().membership.local, this.options, isDraining);
    const isEligible = this.isEligible && !this.#hasSteppedDown;
    return { isEligible, weight: this.options.locks === "standby" ? 0 : weight };
  }

  /**
   * Whether enough voters remain for the ring to work without the draining members. Standby voters
   * do not count, because they would leave with the ring's last user.
   */
  #hasSuccessors({ replicated, rule }: Readonly<RingState>): boolean {
    const { host, draining } = this.#groups;
    const { membership } = host.need();
    const staying = (replicated?.members ?? []).filter(({ name, isVoter, weight }) => {
      return (
        isVoter && weight > 0 && !draining.has(name) && membership.member(name)?.state === "alive"
      );
    });
    return staying.length >= Math.max(1, minMembers(rule));
  }

  /**
   * Opens the ring unless that could cause a split brain. A node that reaches no seed may be
   * partitioned, and must not act alone. Opening is still safe with an arbiter, with a list of all
   * instances, or with a saved state that needs other voters. The default policy opens too, so that
   * the first instance serves jobs and sessions; silent seeds still block its bootstrap.
   */
  #openIfSafe(saved: Uint8Array | undefined): void {
    const { host, readiness } = this.#groups;
    const { rule, isStrict, policy } = this.options;
    if (host.running === undefined) return;
    const { agreement, membership } = host.running;
    const isSafe =
      readiness.by !== "alone" ||
      !isStrict ||
      policy === "listed-majority" ||
      rule === "arbiter" ||
      agreement.cluster.instances.isExpected ||
      (saved !== undefined && needsOtherVoters(membership.local.name, this.name, rule, saved));
    if (isSafe) this.#open(saved);
    else this.#phase = "new";
  }

  #open(saved: Uint8Array | undefined): void {
    const { host, clock } = this.#groups;
    if (host.running === undefined) return;
    const waiting = this.#phase === "open" ? [] : [...this.#claims.values()];
    const wallMs = clock.wallMs?.() ?? 1000 * clock.epochSeconds();
    const memory = { wallMs, hasDisk: this.#file !== undefined, saved };
    this.#phase = "open";
    this.#command({
      type: "open",
      rule: this.options.rule,
      dropsUnlisted: this.options.policy === "listed-majority",
      takesStandbys: this.options.locks !== undefined && this.#file === undefined,
      ...(this.options.claimsRows === true && { claimsRows: true }),
      ...this.#candidacy,
      isDormant: this.#isDormant,
      ...memory,
    });
    for (const claim of waiting) this.#send(claim);
    this.deliver({ type: "ringChanged", ring: this.name });
  }

  #send(claim: Claim): void {
    const { id, options } = claim;
    const { key, ttlMs = 0, rebalances = false, askedAt, lookbackMs } = options;
    if (this.#phase !== "open") return;
    if (claim.phase !== "unsent" || !this.#claims.has(id)) return;
    claim.phase = "sent";
    const replaces = options.replaces?.id ?? 0;
    this.#claims.delete(replaces);
    const waitedMs = askedAt === undefined ? 0 : this.#groups.clock.now() - askedAt;
    const asked = { id, key, ttlMs, replaces, rebalances, isTry: options.isTry || undefined };
    this.#submit(claim, { type: "claim", ring: this.name, claim: asked, waitedMs, lookbackMs });
  }

  /**
   * Delivers a grant. A tick needs no release, because the state machine keeps it until all members
   * know that it is taken.
   */
  #grant(id: number, token: number): void {
    const claim = this.#claims.get(id);
    // Release a grant whose claim has already ended, because no other code would.
    if (claim === undefined) return this.#command({ type: "release", id });
    claim.phase = "granted";
    if (claim.options.ttlMs !== undefined) this.#claims.delete(id);
    claim.options.granted(token);
  }

  #endClaim(id: number, why: ClaimEnd): void {
    const claim = this.#claims.get(id);
    if (claim?.phase !== "granted") this.#claims.delete(id);
    claim?.options.ended(why);
  }

  #release(claim: Claim): void {
    const { id } = claim;
    if (!this.#claims.delete(id)) return;
    this.#submit(claim, { type: "release", ring: this.name, id });
    // Also release the replaced claim, because the state machine may never have received the claim
    // that was meant to replace it.
    claim.options.replaces?.release();
    // A group with a different policy may be waiting for this holder to finish.
    if (this.isClosed) this.#groups.refresh();
  }

  #submit({ options }: Claim, command: RingCommand): void {
    if (options.isBatched === true) this.#groups.post(command);
    else this.#groups.command(command);
  }

  #command(body: RingCommandBody<RingCommand>): void {
    this.#groups.command({ ...body, ring: this.name } as RingCommand);
  }
}

function notJoined(seeds: SeedSource | undefined): Halt {
  const { failed = [], lookupError } = seeds ?? {};
  const detail =
    lookupError?.message ?? (listed(failed.map(describeFailure)) || "wait for ring.ready()");
  return {
    why: "notReady",
    words: `this node has not joined its cluster yet: ${detail}`,
    cure:
      lookupError === undefined
        ? "Check that discovery and the other instances answer, and remove the addresses of retired instances"
        : "Check that the service behind discovery answers, and if it is a database, that the server and the pool have free connections",
    missing: [],
  };
}

/** What all groups of a node share. `Groups` implements it. */
export interface GroupContext {
  readonly host: CoordinationHost;
  readonly clock: Clock;
  readonly readiness: Readiness;
  readonly leaseMs: number;
  readonly isLeaving: boolean;
  readonly isDraining: boolean;
  readonly degraded: ReadonlySet<string>;
  readonly draining: DrainingMembers;
  nextId(): number;
  refresh(): void;
  command(command: RingCommand): void;
  post(command: RingCommand): void;
}
