/**
 * The shutdown of a node. `close` takes all steps in this order; `leave` and `stop` take theirs.
 *
 *                                                                  close, until    leave, at most   stop, at most
 *     1  end jobs and locks                                        5 s             stopWithinMs     stopWithinMs
 *        run hooks (`onClose`), end the handlers that run now      5 s             ·                2 s, hooks only
 *        wait for an instance that has just started                2 s             2 s              ·
 *     2  flush messages and writes, hand over maps                 6 s             ·                ·
 *     3  give up keys and votes; flush what was begun since 1      6.5 s           1 s              in step 6
 *     4  announce the leave                                        7 s             5 s + 5 s        ·
 *     5  send the last answers                                     7.25 s          10 s + 1 s       ·
 *     6  flush the last messages, then the last writes             7.5 s           ·                1 s + 250 ms
 *     7  save snapshots, close the sockets                         8 s             ·                no limit
 *
 * A step ends as soon as it is done. The times of `close` count from its call, so a step that is stuck leaves time for all after it.
 *
 * Others take over the keys of this node only when they learn of its leave. So it answers for its keys during steps 1 and 2, which may be
 * long, and step 3, in which their requests wait, is short.
 * @see docs/guides/shutdown.md
 * @module
 */
import { HearsayError, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { SubsystemHost } from "../runtime/subsystem-host.ts";
import type { Subsystems } from "../subsystems/subsystems.ts";
import type { Clock } from "../host/clock.ts";
import type { MapFlush } from "../maps/index.ts";
import { isLargeCluster, nextTurn } from "../calls/pacing.ts";
import { noop } from "../noop.ts";
import { DEFAULT_CLOSE_TIMEOUT_MS } from "../options/node-options.ts";
import { FIRST_JOIN_MS } from "../runtime/readiness.ts";
import { Deadline } from "./deadline.ts";
import type { Limit } from "./deadline.ts";
import { CloseHooks } from "./close-hooks.ts";
import { Drain } from "./drain.ts";
import { ShutdownRun } from "./shutdown-run.ts";
import type { Work } from "../calls/work.ts";

/** What a shutdown needs of its node. */
export interface ShutdownNode extends SubsystemHost {
  readonly subsystems: Subsystems;
  /** From now on it cannot start. */
  halt(): void;
  /** Ends the subsystems at once, and resolves when the sockets are closed. */
  release(): Promise<void>;
  /** Rejects the commands that are open, and ends the events. */
  finish(): void;
}

// All within the 10 s after which `docker stop` kills, and most of it for the program's own work.
/** When each wait of `close` ends, in ms of the default time. Another time stretches all alike. */
const UNTIL_MS = {
  slowHandlers: 1000,
  hooksInOrder: 4500,
  work: 5000,
  handOn: 6000,
  laterWork: 6250,
  keys: 6500,
  intent: 6750,
  goodbye: 7000,
  answers: 7250,
  lastWrites: 7500,
  snapshots: 7900,
  sockets: 8000,
} as const;

// These limits are long enough for a healthy cluster, and short enough that a stuck step delays no restart.
/** How long `stop` waits for the hooks of `onClose`. */
const HOOKS_MS = { inOrder: 1500, all: 2000 } as const;
/** How long `leave` lets handlers run after its announcement. */
const LAST_HANDLERS_MS = 10_000;
/** How long a node waits for members to confirm something, unless step 2 gives it more. */
const CONFIRM_MS = RESPONSE_MS;
/** The same for the last writes. A node that stops without a leave often does so together with the others. */
const LAST_WRITES_MS = ROUND_TRIP_MS;
/** How long `close` waits for a join that is under way: a seed that has just learned of this node should learn of its leave. */
const JOIN_MS = ROUND_TRIP_MS;

export class Shutdown {
  readonly hooks: CloseHooks;
  readonly #node: ShutdownNode;
  readonly #clock: Clock;
  readonly #deadline: Deadline;
  /** The run of `close` or `stop`, whichever came first. */
  #final: ShutdownRun | undefined;
  #drain: Drain | undefined;
  #beforeAdapters: (() => Promise<void>) | undefined;
  #isClosing = false;
  #missedSuccessors: string[] = [];

  constructor(node: ShutdownNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
    this.#deadline = new Deadline(clock);
    this.hooks = new CloseHooks((what, error) => node.threw(what, error));
  }

  /** Whether `close` or `stop` was called. */
  get hasBegun(): boolean {
    return this.#final !== undefined;
  }

  /** Hands over what the cluster needs from this node, which keeps serving. A further call flushes at once. */
  drain(): void {
    if (this.#drain !== undefined) return this.#drain.review();
    if (this.#final !== undefined || this.#node.running === undefined) return;
    this.#drain = new Drain(this.#node, this.#clock);
    this.hooks.drain();
    this.#drain.start();
  }

  /** Names something that an exit at this moment would lose, interrupt or skip. */
  get unfinished(): string | undefined {
    const hook = this.hooks.unfinished;
    if (hook !== undefined) return `closing ${JSON.stringify(hook)}`;
    if (this.#drain === undefined || this.#node.running === undefined) return "its shutdown";
    return this.#drain.unfinished;
  }

  /** @param beforeAdapters see `CloseHooks.endEach` */
  async close(timeoutMs: number, beforeAdapters?: () => Promise<void>): Promise<void> {
    this.#deadline.set(timeoutMs);
    if (this.#final !== undefined || this.#node.running === undefined) return this.stop();
    this.#isClosing = true;
    this.#beforeAdapters = beforeAdapters;
    await this.#end("close", async (run) => {
      const isKnown = await this.#closeSteps(run);
      await this.#lastSteps(run);
      return isKnown;
    }).outcome;
  }

  async leave(): Promise<boolean> {
    this.#node.need();
    const closing = (): ShutdownRun | undefined => (this.#isClosing ? this.#final : undefined);
    try {
      return await (closing() ?? this.#beginLeave()).outcome;
    } catch (error) {
      // A `close` has overtaken it, and has announced the leave.
      const overtaker = closing();
      if (overtaker === undefined) throw error;
      return overtaker.outcome;
    }
  }

  async stop(): Promise<void> {
    // A simulated process that was killed flushes nothing, and its timers would never end the waits.
    if (this.#isKilled) this.#deadline.interrupt(stopped());
    const steps = async (run: ShutdownRun): Promise<boolean> => {
      const isRunning = this.#node.running !== undefined;
      this.#node.halt();
      await Promise.all([this.#endJobs(run), this.#runHooks(run, HOOKS_MS)]);
      if (isRunning) await this.#lastSteps(run);
      return false;
    };
    await (this.#final ?? this.#end("stop", steps)).outcome;
  }

  /** Steps 1 to 5. */
  async #closeSteps(run: ShutdownRun): Promise<boolean> {
    const handlers = this.#handlers();
    const search = this.#findSuccessor();
    await Promise.all([
      search && this.#deadline.wait(search, this.#limit("work")),
      this.#endJobs(run),
      this.#runHooks(run, { inOrder: Infinity, all: Infinity }),
      this.#endHandlers(run, handlers),
      // Earlier writes need not wait for a stuck job: the platform may kill the process sooner.
      this.#flushWrites(run, this.#limit("work"), "begin"),
    ]);
    await this.#flushAll(run, this.#limit("handOn"));
    const joined = this.#node.firstJoin();
    if (joined !== undefined) await this.#deadline.wait(joined, this.#limit("handOn", JOIN_MS));
    this.#node.subsystems.need("rings").leave();
    await run.work(this.#handlers(), this.#limit("laterWork", CONFIRM_MS));
    const limit = this.#limit("keys", CONFIRM_MS);
    // A vote that stays behind can cost the others their quorum, so a ring that works gets all the time there is.
    const { hasLease } = this.#node.subsystems.need("groups");
    const left = this.#leaveViews(run, hasLease ? this.#limit("keys") : limit);
    await Promise.all([left, this.#flushAll(run, limit)]);
    // Updates can commit until the node has left their rings.
    await this.#flushWrites(run, hasLease ? this.#limit("keys", CONFIRM_MS) : limit);
    const isKnown = await this.#announceLeave(run);
    this.#reportMissedSuccessors(run);
    await this.#sendLastAnswers(run, this.#limit("goodbye"));
    return isKnown;
  }

  /** The only instance that stays may have started so recently that it is no member yet. A node searches only once. */
  #findSuccessor(): Promise<unknown> | undefined {
    const { subsystems } = this.#node;
    const { readiness, maps } = subsystems;
    const groups = subsystems.need("groups");
    const { seeds, membership } = this.#node.need();
    const isNeeded = maps?.hasDataInMemory === true || groups.hasDataInMemory;
    const isReady = (readiness.by ?? "alone") !== "alone" && !groups.isLeaving;
    if (isNeeded && isReady && seeds.findSuccessor !== undefined) {
      const known = [...membership.members(), ...membership.gone(this.#clock.now())];
      const departed = known.filter(({ state }) => state === "dead" || state === "left");
      readiness.successorSearch ??= seeds
        .findSuccessor(departed.map(({ address }) => address))
        .then((missed) => void (this.#missedSuccessors = missed));
    }
    return readiness.successorSearch;
  }

  /** A missed successor matters only if no other member stays. */
  #reportMissedSuccessors(run: ShutdownRun): void {
    if (this.#missedSuccessors.length === 0) return;
    const peers = this.#node.running?.membership.livingPeers() ?? [];
    if (peers.every(({ isForming }) => isForming)) run.cut(this.#missedSuccessors.splice(0));
  }

  /** Steps 1 and 3 to 5. */
  async #leaveSteps(run: ShutdownRun): Promise<boolean> {
    const search = this.#findSuccessor();
    const jobs = this.#endJobs(run);
    // Without jobs and discovery, the node has given up its keys when `leave` returns.
    if (jobs !== undefined) await jobs;
    if (search !== undefined) await this.#deadline.wait(search, this.#limit("work"));
    // Each of the next steps reads all members.
    const isLarge = isLargeCluster(this.#node.need().membership);
    this.#node.subsystems.need("rings").leave();
    if (isLarge) await this.#deadline.wait(nextTurn(this.#clock), this.#limit("keys"));
    const left = this.#leaveViews(run, this.#limit("keys", CONFIRM_MS));
    // It is awaited below, perhaps after it has failed.
    left.catch(noop);
    if (isLarge) await this.#deadline.wait(nextTurn(this.#clock), this.#limit("keys"));
    await Promise.all([
      left,
      this.#flushPublications(run, this.#limit("keys", CONFIRM_MS)),
      this.#flushWrites(run, this.#limit("keys", CONFIRM_MS + this.#joinMs)),
    ]);
    await this.#flushWrites(run, this.#limit("keys", CONFIRM_MS));
    const isKnown = await this.#announceLeave(run);
    this.#reportMissedSuccessors(run);
    try {
      await this.#sendLastAnswers(run, this.#limit("goodbye", LAST_HANDLERS_MS));
    } catch (error) {
      // A node that was stopped meanwhile has left all the same.
      if (this.#node.running !== undefined) throw error;
    }
    this.#report(run);
    return isKnown;
  }

  /** Step 6, and the snapshots of step 7. A node that was not ready in step 1 withdraws from discovery here. */
  async #lastSteps(run: ShutdownRun): Promise<void> {
    const limit = this.#limit("answers", CONFIRM_MS);
    await Promise.all([
      this.#leaveViews(run, limit),
      this.#flushPublications(run, limit),
      this.#endChannels(run, limit),
      this.#isClosing && this.#flushSessions(run, limit),
    ]);
    await this.#flushWrites(run, this.#limit("lastWrites", LAST_WRITES_MS + this.#joinMs), "last");
    this.#node.halt();
    const withdrawn = this.#node.running?.seeds.withdraw?.();
    const saved = this.#node.subsystems.maps?.save();
    if (saved !== undefined && !(await this.#deadline.wait(saved, this.#limit("snapshots"))))
      run.cut(["the snapshots of maps"]);
    if (withdrawn !== undefined) await this.#deadline.wait(withdrawn, this.#limit("snapshots"));
  }

  /** Runs steps, and then closes the sockets, whatever has happened. */
  #end(method: "close" | "stop", steps: (run: ShutdownRun) => Promise<boolean>): ShutdownRun {
    // The steps call the program, which may call `close` again.
    const run = (this.#final = new ShutdownRun(method, this.#deadline));
    const all = async (): Promise<boolean> => {
      try {
        return !this.#isKilled && (await steps(run));
      } catch (error) {
        if (this.#isKilled) return false;
        throw error;
      } finally {
        await this.#closeSockets(run);
      }
    };
    run.start(all());
    return run;
  }

  #beginLeave(): ShutdownRun {
    const run = new ShutdownRun("leave", this.#deadline);
    run.start(this.#leaveSteps(run));
    return run;
  }

  #endJobs(run: ShutdownRun): Promise<void> | undefined {
    const { subsystems } = this.#node;
    const jobs = [
      ...subsystems.need("singles").endAll(),
      ...subsystems.need("locks").endAll(),
      ...(subsystems.need("rings").rowTicks?.endAll() ?? []),
    ];
    if (jobs.length === 0) return undefined;
    return this.#endWork(run, jobs, this.#limit("work"));
  }

  /** The node takes part in its own removal, so that it costs the others no vote. */
  async #leaveViews(run: ShutdownRun, limit: Limit): Promise<void> {
    const groups = this.#node.subsystems.need("groups");
    const left = groups.leave();
    if (left === undefined) return;
    if (!(await this.#deadline.wait(left, limit))) {
      return run.cut(
        groups.unconfirmed().map((name) => `the leave from ring ${JSON.stringify(name)}`),
      );
    }
    // The last member of a ring tells all others that it is over.
    const channels = this.#node.subsystems.need("channels");
    const flushes = channels.unflushed().map((member) => channels.flush(member));
    await this.#deadline.wait(Promise.all(flushes), this.#limit("answers", LAST_WRITES_MS));
  }

  /** A slow handler takes no further keys: what it began now would be cut short. Those requests wait for the next owner. */
  async #endHandlers(run: ShutdownRun, handlers: readonly Work[]): Promise<void> {
    const slow = await run.work(handlers, this.#limit("slowHandlers"));
    this.#node.subsystems.requests?.handlers.refuseKeys(slow);
    await this.#endWork(run, slow, this.#limit("work"));
  }

  /** One after the other. If one is stuck, the rest end beside it. */
  async #runHooks(run: ShutdownRun, ownMs: Record<"inOrder" | "all", number>): Promise<void> {
    const inOrder = this.#limit("hooksInOrder", ownMs.inOrder);
    const limit = this.#limit("work", ownMs.all);
    const late: Work[] = [];
    for (const part of this.hooks.endEach(this.#beforeAdapters)) {
      late.push(...(late.length > 0 ? [part] : await run.work([part], inOrder)));
    }
    await this.#endWork(run, late, limit);
  }

  async #endWork(run: ShutdownRun, all: readonly Work[], limit: Limit): Promise<void> {
    const stuck = await run.work(all, limit);
    run.cut(stuck.map(({ name }) => name));
    for (const work of stuck) work.giveUp();
  }

  async #flushAll(run: ShutdownRun, limit: Limit): Promise<void> {
    await Promise.all([
      this.#flushPublications(run, limit),
      this.#flushSessions(run, limit),
      // What is left is named when the channels close, after the last handler.
      this.#deadline.wait(this.#node.subsystems.need("channels").handOn(), limit),
      this.#flushWrites(run, limit),
    ]);
  }

  async #flushPublications(run: ShutdownRun, limit: Limit): Promise<void> {
    const { topics } = this.#node.subsystems;
    if (topics === undefined || (await this.#deadline.wait(topics.handOn(), limit))) return;
    run.cut(topics.unconfirmed());
  }

  async #flushSessions(run: ShutdownRun, limit: Limit): Promise<void> {
    const channels = this.#node.subsystems.need("channels");
    const flushes = channels.unflushed().map((member) => channels.flush(member));
    if (await this.#deadline.wait(Promise.all(flushes), limit)) return;
    run.cut(channels.unflushed().map((member) => `messages to ${member}`));
  }

  async #endChannels(run: ShutdownRun, limit: Limit): Promise<void> {
    const channels = this.#node.subsystems.need("channels");
    if (await this.#deadline.wait(channels.closeAll(), limit)) return;
    run.cut(channels.names.map((name) => `channel ${JSON.stringify(name)}`));
  }

  async #flushWrites(run: ShutdownRun, limit: Limit, flush: MapFlush = "await"): Promise<void> {
    const unconfirmed = this.#node.subsystems.maps?.flushAll(this.#deadline.leftMs(limit), flush);
    if (unconfirmed === undefined) return;
    // The maps have their own timeout, after which they name the unconfirmed ones.
    const isDone = await this.#deadline.wait(unconfirmed, this.#limit("snapshots"));
    run.cut(isDone ? await unconfirmed : ["the latest writes to maps"]);
  }

  /** Returns whether another member has received the leave. Each protocol has its own timeout. */
  async #announceLeave(run: ShutdownRun): Promise<boolean> {
    const node = this.#node;
    const { serf } = node.need();
    node.subsystems.aggregates?.leave();
    if (serf !== undefined) {
      // Serf agents consider a member failed if its leave was not announced before.
      const announced = node.request("serf", (id) => ({ type: "announceLeave", id }));
      const isAnnounced = await this.#deadline.wait(announced, this.#limit("intent"));
      if (!isAnnounced) run.cut(["the leave message to Serf agents"]);
    }
    const isKnown = node.request("membership", (id) => ({ type: "leave", id }));
    if (await this.#deadline.wait(isKnown, this.#limit("goodbye"))) return (await isKnown) === true;
    run.cut(["the goodbye"]);
    return false;
  }

  async #sendLastAnswers(run: ShutdownRun, limit: Limit): Promise<void> {
    const { requests } = this.#node.subsystems;
    if (requests === undefined) return;
    const seen = new Set<Work>();
    const fresh = (): Work[] => this.#handlers().filter((work) => !seen.has(work));
    // Requests that were on their way can begin while the node drains.
    do {
      const handlers = fresh();
      for (const work of handlers) seen.add(work);
      run.cut((await run.work(handlers, limit)).map(({ name }) => name));
      const left = this.#handlers().filter((work) => seen.has(work));
      // After `leave` they may still answer, and their members still wait.
      if (!this.#isClosing && left.length > 0) return;
      for (const work of left) work.giveUp();
      await this.#deadline.wait(requests.drain(), this.#limit("answers", CONFIRM_MS));
    } while (fresh().length > 0 && this.#deadline.leftMs(limit) > 0);
    run.cut(fresh().map(({ name }) => name));
  }

  async #closeSockets(run: ShutdownRun): Promise<void> {
    try {
      this.#node.halt();
      this.#drain?.stop();
      const released = this.#node.release();
      this.#deadline.interrupt(stopped());
      if (this.#isKilled) return await released;
      const isClosed = await this.#deadline.wait(released, this.#limit("sockets"));
      if (!isClosed) run.cut(["the closing of the sockets"]);
      this.#report(run);
    } catch (error) {
      if (!this.#isKilled) throw error;
    } finally {
      this.#node.finish();
    }
  }

  #report({ trouble }: ShutdownRun): void {
    if (trouble !== undefined) this.#node.trouble(trouble);
  }

  /** The running handlers of requests. */
  #handlers(): Work[] {
    return this.#node.subsystems.requests?.handlers.running() ?? [];
  }

  #limit(step: keyof typeof UNTIL_MS, ownMs?: number): Limit {
    return this.#deadline.limit(UNTIL_MS[step] / DEFAULT_CLOSE_TIMEOUT_MS, ownMs);
  }

  /** Writes wait for the first attempt to join. */
  get #joinMs(): number {
    return this.#node.firstJoin() === undefined ? 0 : FIRST_JOIN_MS;
  }

  get #isKilled(): boolean {
    return this.#clock.isEnded === true;
  }
}

export function stopped(reason = ""): HearsayError {
  return new HearsayError("ERR_STATE", `the node was stopped${reason}`);
}
