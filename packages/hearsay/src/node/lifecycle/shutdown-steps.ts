/**
 * Implements the steps of a shutdown. `shutdown-phases.ts` defines their order and their time
 * limits.
 * @module
 */
import { NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Work } from "../../runtime/calls/work.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import type { MapFlush } from "../../cluster/maps/api/maps.ts";
import { noop } from "../../runtime/noop.ts";
import { FIRST_JOIN_MS } from "../../gossip/bootstrap/api/readiness.ts";
import type { Subsystems } from "../subsystems/subsystems.ts";
import {
  Extension,
  MAX_EXTENSION_MS,
  stillTransferringError,
} from "../../runtime/subsystem/extension.ts";
import { accountOf } from "./account.ts";
import type { Deadline, Limit } from "./deadline.ts";
import type { ShutdownRun } from "./shutdown-run.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

/** The parts of a node that a shutdown uses. */
export interface ShutdownNode extends NodeSubsystemHost {
  readonly subsystems: Subsystems;
  /** Marks the node as stopped, so that it can no longer start. */
  halt(): void;
  /** Closes the subsystems immediately, and resolves when the sockets are closed. */
  release(): Promise<void>;
  /** Rejects the pending commands, and closes the event emitter. */
  finish(): void;
}

/** The state that is shared by all calls of `close`, `leave` and `stop` on one node. */
export interface ShutdownContext {
  readonly node: ShutdownNode;
  readonly clock: Clock;
  readonly deadline: Deadline;
  /** Instances that discovery lists, and that did not join in time. */
  readonly missedSuccessors: string[];
  /** The unconfirmed data that has been reported, so that `stop` does not repeat `leave`. */
  readonly accounted: Set<string>;
  isClosing(): boolean;
  /** See `CloseHooks.endEach`. */
  endHooks(): Iterable<Work>;
}

export type StepName = {
  [Name in keyof ShutdownSteps]: ShutdownSteps[Name] extends (limit: Limit) => unknown
    ? Name
    : never;
}[keyof ShutdownSteps];

/** How long `stop` runs the hooks one after the other. */
const STOP_HOOKS_IN_ORDER_MS = 1500;

/**
 * How long the wait for a successor may delay the handover of votes. It is short because PM2 kills
 * a process 1.6 s after the signal.
 */
const SUCCESSOR_MS = RESPONSE_MS + ROUND_TRIP_MS;
/**
 * The extra time for flushing the writes of hooks that finished late, before the receiving replica
 * counts as slow.
 */
const LATE_FLUSH_MS = ROUND_TRIP_MS / 2;

/** Bounds a leave from rings that keep changing. It is about the time that `close` allows. */
const MAX_RING_LEAVE_MS = 6 * RESPONSE_MS;

/**
 * The steps of one call of `close`, `leave` or `stop`. A step that returns no promise has finished
 * synchronously.
 */
export class ShutdownSteps {
  /** Whether another member has received this node's leave message. */
  isLeaveKnown = false;
  readonly #context: ShutdownContext;
  readonly #node: ShutdownNode;
  readonly #deadline: Deadline;
  readonly #run: ShutdownRun;
  #limitWithoutLease: Limit | undefined;
  /**
   * Whether the search for a successor continues after its step, because this node has the only
   * copy of a map.
   */
  #isSearching = false;
  #sessionsFlushed: Promise<unknown> | undefined;
  #earlyLeave: Promise<void> | undefined;
  #leavingEarly: Promise<void> | undefined;
  readonly #extension = new Extension(
    (pauseMs) => this.#isMoving(pauseMs),
    () => this.#prepareForKill(),
  );

  constructor(context: ShutdownContext, run: ShutdownRun) {
    this.#context = context;
    this.#node = context.node;
    this.#deadline = context.deadline;
    this.#run = run;
  }

  get hasLease(): boolean {
    return this.#node.subsystems.need("groups").hasLease;
  }

  /**
   * The time that `leaveRings` has not used, or `undefined` if the node had a lease when that step
   * began.
   */
  get leftWithoutLeaseMs(): number | undefined {
    return this.#limitWithoutLease && this.#deadline.leftMs(this.#limitWithoutLease);
  }

  /** How long writes may still wait for the first attempt to join. */
  get joinMs(): number {
    return this.#node.firstJoin() === undefined ? 0 : FIRST_JOIN_MS;
  }

  preventStart(): void {
    this.#node.halt();
  }

  /**
   * Waits for the request handlers. A slow handler gets no further keyed requests, because it could
   * not finish them. Those requests wait for the key's next owner.
   */
  async endHandlers(limit: Limit): Promise<void> {
    const slow = await this.#run.work(this.#handlers(), this.#deadline.limit("slowHandlers"));
    this.#node.subsystems.requests?.handlers.refuseKeys(slow);
    await this.#endWork(slow, limit);
  }

  /**
   * Searches discovery for a successor, because the only instance that stays may have started so
   * recently that it is not a member yet. A node searches only once.
   */
  findSuccessor(limit: Limit): Promise<unknown> | undefined {
    const { subsystems } = this.#node;
    const { readiness, maps } = subsystems;
    const groups = subsystems.need("groups");
    const { seeds, membership } = this.#node.need();
    const isNeeded = maps?.hasDataInMemory === true || groups.hasDataInMemory;
    const isReady = readiness.by !== undefined && !groups.isLeaving;
    if (isNeeded && isReady && seeds.discovery !== undefined) {
      const known = [...membership.members(), ...membership.gone(this.#context.clock.now())];
      const departed = known.filter(({ state }) => state === "dead" || state === "left");
      readiness.successorSearch ??= seeds.discovery
        .findSuccessor(departed.map(({ address }) => address))
        .then((missed) => void this.#context.missedSuccessors.push(...missed));
    }
    const search = readiness.successorSearch;
    const overdue = this.#deadline.limit("hooksInOrder", SUCCESSOR_MS);
    if (this.#run.method === "close") {
      readiness.successorOverdue = this.#deadline.wait(new Promise(noop), overdue).catch(noop);
    }
    if (search === undefined) return undefined;
    return this.#deadline.wait(search, overdue).then((isFinished) => {
      this.#isSearching = !isFinished && this.#context.isClosing() && maps?.lacksSuccessor === true;
      if (isFinished || this.#isSearching) return undefined;
      seeds.discovery?.endSearch();
      return this.#deadline.wait(search, limit);
    });
  }

  endJobs(limit: Limit): Promise<void> | undefined {
    const { subsystems } = this.#node;
    const jobs = [
      ...subsystems.need("singles").endAll(),
      ...subsystems.need("locks").endAll(),
      ...(subsystems.need("rings").rowTicks?.endAll() ?? []),
    ];
    if (jobs.length === 0) return undefined;
    return this.#endWork(jobs, limit);
  }

  /**
   * Runs the hooks one after the other. If a hook is stuck, the remaining hooks run concurrently.
   */
  async runHooks(limit: Limit): Promise<void> {
    const inOrderMs = this.#run.method === "stop" ? STOP_HOOKS_IN_ORDER_MS : Infinity;
    const inOrder = this.#deadline.limit("hooksInOrder", inOrderMs);
    const late: Work[] = [];
    for (const hook of this.#context.endHooks())
      late.push(...(late.length > 0 ? [hook] : await this.#run.work([hook], inOrder)));
    await this.#endWork(late, limit);
  }

  async flushPublications(limit: Limit): Promise<void> {
    const { topics } = this.#node.subsystems;
    if (topics === undefined || (await this.#waitForData(topics.flush(), limit))) return;
    this.#run.timedOut(topics.unconfirmed());
  }

  async flushSessions(limit: Limit): Promise<void> {
    const channels = this.#node.subsystems.need("channels");
    const flushes = this.#unflushed.map((member) => channels.flush(member));
    const flushed = Promise.all(flushes);
    if (flushes.length > 0) this.#sessionsFlushed = flushed.catch(noop);
    if (await this.#waitForData(flushed, limit)) return;
    this.#run.timedOut(this.#unflushed.map((member) => `messages to ${member}`));
  }

  /**
   * This step reports no timeout, because `closeChannels` later names the channels that still have
   * messages.
   */
  flushChannels(limit: Limit): Promise<unknown> {
    return this.#waitForData(this.#node.subsystems.need("channels").flushChannels(), limit);
  }

  /** The account names the maps that this step has not transferred. */
  async flushWrites(limit: Limit, flush: MapFlush = "await"): Promise<void> {
    const flushed = this.#node.subsystems.maps?.flushAll(this.#deadline.leftMs(limit), flush);
    if (flushed === undefined) return;
    const { stalledMs } = this.#deadline;
    // `flushAll` has its own timeout.
    if (!(await this.#deadline.wait(flushed, this.#deadline.limit("snapshots"))))
      return this.#run.timedOut(["the latest writes to maps"]);
    // Retry if a stall of this process has used up the timeout of `flushAll`.
    const hasTime = this.#deadline.stalledMs > stalledMs && this.#deadline.leftMs(limit) > 0;
    if (!(await flushed) && hasTime) return this.flushWrites(limit, flush);
  }

  /** Like `flushWrites`, but continues beyond the limit while a slow transfer makes progress. */
  async flushWritesWhileSending(limit: Limit): Promise<void> {
    const { maps } = this.#node.subsystems;
    if (maps === undefined) return;
    // Start with the longest timeout, because a hand-over can be shortened but not resumed.
    const flushed = maps.flushAll(this.#deadline.leftMs(limit) + MAX_EXTENSION_MS, "await");
    if (!(await this.#waitForData(flushed, limit))) await this.flushWrites(limit);
  }

  /**
   * Flushes the writes to maps. A node with the only copy of a map waits for a successor until the
   * limit, and leaves its rings first, because the platform may kill the process during that wait.
   */
  async handOverMaps(limit: Limit): Promise<void> {
    const { maps, readiness } = this.#node.subsystems;
    const flushed = this.#deadline.mayPostpone
      ? this.flushWritesWhileSending(limit)
      : this.flushWrites(limit);
    if (!this.#isSearching) {
      await Promise.race([flushed, readiness.successorOverdue]);
      if (await this.#deadline.wait(flushed, this.#deadline.limit("flush", LATE_FLUSH_MS)))
        return this.#leaveRingsIfSessionsAreSlow();
    }
    flushed.catch(noop);
    if (!this.#isSearching && maps?.lacksSuccessor !== true) return flushed;
    await this.#leaveRingsEarly();
    await Promise.all([flushed, this.#isSearching && this.#finishSearch(limit)]);
  }

  /** The rings do not wait for slow second copies, because no data is at risk without a crash. */
  async copyMapsAgain(limit: Limit): Promise<void> {
    const copied = this.#node.subsystems.maps?.copyAgain(this.#deadline.leftMs(limit));
    if (copied === undefined) return;
    if (this.#run.method === "close") {
      if (await this.#deadline.wait(copied, this.#deadline.limit("flush", ROUND_TRIP_MS))) return;
      await this.#leaveRingsEarly();
    }
    await this.#deadline.wait(copied, limit);
  }

  reportUnconfirmed(): void {
    const { accounted, clock } = this.#context;
    for (const { what, cause } of accountOf(this.#node, clock.now())) {
      if (!accounted.has(what)) this.#run.timedOut([what], cause);
      accounted.add(what);
    }
  }

  flushEarlierWrites(limit: Limit): Promise<void> {
    return this.flushWrites(limit, "begin");
  }

  flushLastWrites(limit: Limit): Promise<void> {
    return this.flushWrites(limit, "last");
  }

  awaitJoin(limit: Limit): Promise<unknown> | undefined {
    const joined = this.#node.firstJoin();
    return joined && this.#deadline.wait(joined, limit);
  }

  giveUpKeys(): void {
    this.#node.subsystems.need("rings").leave();
  }

  awaitHandlers(limit: Limit): Promise<unknown> {
    return this.#run.work(this.#handlers(), limit);
  }

  /**
   * Leaves all rings. The node takes part in its own removal, so that the remaining members do not
   * lose a vote.
   */
  async leaveRings(limit: Limit): Promise<void> {
    const groups = this.#node.subsystems.need("groups");
    if (!groups.hasLease) this.#limitWithoutLease = limit;
    const left = this.#earlyLeave ?? groups.leave();
    if (left === undefined) return;
    if (!(await this.#waitForRings(left, limit))) {
      return this.#run.timedOut(
        groups.unconfirmed().map((name) => `the leave from ring ${JSON.stringify(name)}`),
      );
    }
    // The last member of a ring notifies all other nodes that the ring has ended, so flush those
    // messages.
    const channels = this.#node.subsystems.need("channels");
    const flushes = this.#unflushed.map((member) => channels.flush(member));
    await this.#deadline.wait(
      Promise.all(flushes),
      this.#deadline.limit("lastMessages", ROUND_TRIP_MS),
    );
  }

  /** Serf agents consider a member failed if it has not announced its intent to leave. */
  announceIntent(limit: Limit): Promise<void> | undefined {
    const { serf } = this.#node.need();
    this.#node.subsystems.aggregates?.leave();
    const announced = serf && this.#node.request("serf", (id) => ({ type: "announceLeave", id }));
    return announced && this.#run.wait(announced, limit, "the leave message to Serf agents");
  }

  async announceLeave(limit: Limit): Promise<void> {
    const isKnown = this.#node.request("membership", (id) => ({ type: "leave", id }));
    if (await this.#deadline.wait(isKnown, limit)) this.isLeaveKnown = (await isKnown) === true;
    else this.#run.timedOut(["the goodbye"]);
  }

  /** A missed successor matters only if no other member stays. */
  reportMissedSuccessors(): void {
    if (this.#context.missedSuccessors.length === 0 || this.#hasFormedPeer) return;
    this.#run.timedOut(this.#context.missedSuccessors.splice(0));
  }

  async sendLastResponses(limit: Limit): Promise<void> {
    try {
      await this.#drainRequests(limit);
    } catch (error) {
      // A node that was stopped in the meantime has still left successfully.
      if (this.#run.method !== "leave" || this.#node.running !== undefined) throw error;
    }
  }

  async closeChannels(limit: Limit): Promise<void> {
    const channels = this.#node.subsystems.need("channels");
    if (await this.#deadline.wait(channels.closeAll(), limit)) return;
    this.#run.timedOut(channels.names.map((name) => `channel ${JSON.stringify(name)}`));
  }

  withdrawFromDiscovery(limit: Limit): Promise<unknown> | undefined {
    const withdrawn = this.#node.running?.seeds.discovery?.withdraw();
    return withdrawn && this.#deadline.wait(withdrawn, limit);
  }

  saveSnapshots(limit: Limit): Promise<void> | undefined {
    const saved = this.#node.subsystems.maps?.save();
    return saved && this.#run.wait(saved, limit, "the snapshots of maps", "machine");
  }

  get #hasFormedPeer(): boolean {
    return this.#node.running?.membership.livingPeers().some((one) => !one.isForming) === true;
  }

  /** Maps are not awaited here, because their confirmations show what has arrived. */
  get #unflushed(): string[] {
    const { machine, antiEntropy } = this.#node.running ?? {};
    return machine?.unflushed(antiEntropy) ?? [];
  }

  #isMoving(pauseMs: number): boolean {
    const { machine, antiEntropy, pubSub } = this.#node.running ?? {};
    const now = this.#context.clock.now();
    if (machine?.isSendingSlowly(now, pauseMs) === true) return true;
    return pubSub?.hasSlowReaders === true || antiEntropy?.isHandingOverMany(now) === true;
  }

  #prepareForKill(): void {
    if (this.#run.method === "leave") return this.isLeaveKnown ? undefined : this.#announceDrain();
    const { maps, topics } = this.#node.subsystems;
    this.#leaveRingsEarly().catch(noop);
    maps?.saveEarly();
    const ofMaps = maps?.unconfirmed(true).map(({ what }) => what) ?? [];
    const ofTopics = topics?.publications.isFlushing === true ? topics.unconfirmed() : [];
    const ofSessions = this.#unflushed.map((member) => `messages to ${member}`);
    const all = [...new Set([...ofMaps, ...ofTopics, ...ofSessions])];
    if (all.length > 0) this.#node.trouble(stillTransferringError(all));
  }

  /** Returns more time for a wait whose limit has passed, if data is still moving. */
  #extend(limit: Limit): Limit | undefined {
    const deadline = this.#deadline;
    if (this.#run.method === "leave") {
      const ms = this.#context.isClosing() ? 0 : this.#extension.next();
      return ms === 0 ? undefined : deadline.limit("rings", ms);
    }
    // Only the main flush of `close` continues. A concurrent wait may have moved its cutoff already.
    if (!deadline.mayPostpone || limit.at !== NEVER) return undefined;
    if (deadline.leftMs(limit) === 0) deadline.postpone(this.#extension.next());
    return deadline.leftMs(limit) === 0 ? undefined : limit;
  }

  async #waitForData(sent: Promise<unknown>, first: Limit): Promise<boolean> {
    for (let limit: Limit | undefined = first; limit !== undefined; limit = this.#extend(limit)) {
      if (await this.#deadline.wait(sent, limit)) return true;
    }
    return false;
  }

  /**
   * A leave can need several elections and commits, each with its round trips and disk writes. So
   * the limit applies to a silence of the rings, and not to the whole leave.
   */
  async #waitForRings(left: Promise<void>, first: Limit): Promise<boolean> {
    const groups = this.#node.subsystems.need("groups");
    const deadline = this.#deadline;
    const last = deadline.limit("rings", this.#run.method === "stop" ? 0 : MAX_RING_LEAVE_MS);
    for (let limit = first; ; limit = deadline.limit("rings", RESPONSE_MS)) {
      const hasProgressed = groups.markProgress();
      if (await deadline.wait(left, limit)) return true;
      if (!hasProgressed() || deadline.leftMs(last) === 0) return false;
    }
  }

  /**
   * Moves this node's keys now, so that their requests need not wait until it has left the cluster.
   */
  #announceDrain(): void {
    this.#node.request("membership", (id) => ({ type: "drain", id })).catch(noop);
  }

  #leaveRingsEarly(): Promise<void> {
    return (this.#leavingEarly ??= this.#releaseKeysAndRings());
  }

  async #releaseKeysAndRings(): Promise<void> {
    this.giveUpKeys();
    await this.awaitHandlers(this.#deadline.limit("flush", ROUND_TRIP_MS));
    this.#announceDrain();
    const groups = this.#node.subsystems.need("groups");
    if (this.#isSearching && !this.#hasFormedPeer) {
      const names = groups.withTicksInMemory.map((name) => JSON.stringify(name));
      this.#run.timedOut(names.map((name) => `a successor for the ticks of ring ${name}`));
    }
    this.#earlyLeave = groups.leave();
  }

  /**
   * Leaves the rings early if the maps are handed over but the sessions are still unflushed,
   * because the platform may kill the process during that wait.
   */
  async #leaveRingsIfSessionsAreSlow(): Promise<void> {
    const flushed = this.#sessionsFlushed;
    if (flushed === undefined || this.#node.subsystems.maps === undefined) return;
    await Promise.race([flushed, this.#node.subsystems.readiness.successorOverdue]);
    if (await this.#deadline.wait(flushed, this.#deadline.limit("flush", LATE_FLUSH_MS))) return;
    await this.#leaveRingsEarly();
  }

  async #finishSearch(limit: Limit): Promise<void> {
    const { maps, readiness } = this.#node.subsystems;
    const search = readiness.successorSearch as Promise<void>;
    while (this.#deadline.leftMs(limit) > 0) {
      if (maps?.lacksSuccessor !== true) break;
      if (await this.#deadline.wait(search, this.#deadline.limit("flush", ROUND_TRIP_MS))) break;
    }
    this.#node.running?.seeds.discovery?.endSearch();
    await this.flushWrites(this.#deadline.limit("laterWork"));
  }

  async #drainRequests(limit: Limit): Promise<void> {
    const { requests } = this.#node.subsystems;
    if (requests === undefined) return;
    const seen = new Set<Work>();
    const fresh = (): Work[] => this.#handlers().filter((work) => !seen.has(work));
    // Requests that were in flight can start new handlers while the node drains.
    do {
      const handlers = fresh();
      for (const work of handlers) seen.add(work);
      this.#run.timedOut(
        (await this.#run.work(handlers, limit)).map(({ name }) => name),
        "program",
      );
      const left = this.#handlers().filter((work) => seen.has(work));
      // After `leave` the handlers may still respond, and their callers still wait.
      if (!this.#context.isClosing() && left.length > 0) return;
      for (const work of left) work.giveUp();
      await this.#waitForData(requests.drain(), this.#deadline.limit("lastMessages", RESPONSE_MS));
    } while (fresh().length > 0 && this.#deadline.leftMs(limit) > 0);
    this.#run.timedOut(
      fresh().map(({ name }) => name),
      "program",
    );
  }

  async #endWork(all: readonly Work[], limit: Limit): Promise<void> {
    const stuck = await this.#run.work(all, limit);
    this.#run.timedOut(
      stuck.map(({ name }) => name),
      "program",
    );
    for (const work of stuck) work.giveUp();
  }

  #handlers(): Work[] {
    return this.#node.subsystems.requests?.handlers.running() ?? [];
  }
}
