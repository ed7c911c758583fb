/**
 * Initial sync: a store that was just opened _searches_ for a replica with a complete copy, and
 * runs a comparison with that replica. The replicas form a tree, and each replica sends its
 * `syncRequest` to its parent first.
 *
 * Invariant: with a directory, a search ends as complete only after it has copied a replica that
 * calls itself complete, or after every known member has responded. Otherwise it ends with an
 * `IncompleteReason`. A spare whose writers are unreachable calls itself complete too, but passes
 * on its doubt (missing-replicas.ts).
 *
 *      ask ──▶ the parent ─┬─ complete ──▶ compare ──▶ complete ──▶ answer the children
 *                          ├─ searching ─▶ wait for a new response
 *                          └─ silent ────▶ ask the next ancestor
 *
 * The root asks the listed replicas, and then all other members. If no replica is complete, the
 * replica with the most writes ends its search first. When the nodes of a zone open a store at the
 * same time, each node therefore asks only one node, and the contents are copied down the tree.
 *
 * The directory only determines which members are asked first, because while many nodes join, its
 * multicasts pass through relays that do not know all members yet. Only a response from every
 * member proves that no member has the contents, so the root waits until a silent member responds
 * or is declared dead. A member that has a snapshot of the store opens the store before it
 * responds. An unreadable snapshot is reported to every searching node as an `IncompleteReason`. A
 * new member does not learn about suspected members, so a member that suspects a replica gives no
 * final response until the suspicion ends. An overloaded node may declare a live member dead, so it
 * does not end its search until it has recovered.
 * @see docs/protocols/anti-entropy.md#searches
 * @module
 */
import {
  Deadlines,
  HASHER,
  later,
  LazyMap,
  LazySet,
  MINUTE_MS,
  NO_PEER,
  RESPONSE_MS,
  SilenceTimer,
} from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { Backlog } from "./backlog.ts";
import { clockReadingOf } from "./cluster-time.ts";
import { isInheritedSpare } from "./hosted-stores.ts";
import { notifyApplication } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { SyncRequest, SyncResponse } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { IncompleteReason, StoreSearch } from "./store.ts";

/**
 * A member's response to a sync request. A replica that is `full` is used as the source only if no
 * replica is complete.
 */
interface Answer {
  readonly state: SyncResponse["state"] | "full";
  readonly rows: number;
}

/**
 * The phases of a search, in their order:
 * - `opening`: the store reads its snapshot, or the node does not know its members yet.
 * - `waiting`: the search has begun, but the directory does not know the replicas yet.
 * - `asking`: the node sends sync requests. Only this phase has a deadline and takes responses.
 * - `loading`: the search has ended without a source, and the store merges its snapshot in steps.
 */
type Phase = "opening" | "waiting" | "asking" | "loading";

/** The state that a sync response shows for each phase. */
const SHOWN_STATE = {
  opening: "opening",
  waiting: "searching",
  asking: "searching",
  loading: "opening",
} as const;

/**
 * An observation that suggests that the contents may be incomplete. `lost` means that a node that
 * may have had rows is gone. `silent` means that a member was declared dead before it responded.
 * See `IncompleteReason` for the other values.
 */
type Evidence = "lost" | "silent" | "unread" | "unreached";

/** What a node knows in its search for the contents of one store. */
interface SearchState {
  readonly store: string;
  phase: Phase;
  /** The number of attempts since the search began, or since contents last arrived. */
  tries: number;
  /** The time at which the latest attempt began. */
  triedAt: Instant;
  /** Whether a member was declared dead during the search. */
  hasLost: boolean;
  /** Whether a member has answered while it was reading its snapshot. */
  hasMetSnapshot: boolean;
  /** How the comparison of this attempt was begun, if there is one. */
  comparison: "none" | "datagram" | "session";
  comparisons: number;
  /** The time of the first request since the latest response. */
  askedAt: Instant | undefined;
  /** When the comparison of this attempt began or last advanced. */
  progressAt: Instant;
  readonly silence: SilenceTimer;
  /**
   * The observations in the order in which they were made. `suspectedIncompleteness` derives the reported
   * reason from them.
   */
  readonly evidence: Set<Evidence>;
  /** The reason why the replica that this node copies may be incomplete. */
  sourceIncompleteness: IncompleteReason | undefined;
  /** The replica with the most writes, if no replica is complete. */
  chosen: PeerId;
  /** The highest row count that a complete replica has reported. */
  mostRows: number;
  /** The latest answer of each replica. */
  readonly answers: Map<PeerId, Answer>;
  /** The number of requests that were sent to each replica since its latest response. */
  readonly unanswered: Map<PeerId, number>;
  /** The replicas that have sent a sync request, and get a new response when the phase changes. */
  readonly requesters: Set<PeerId>;
  /**
   * If this node acts as a root, the members whose response is missing. It is `undefined` while
   * this node waits for one of its ancestors.
   */
  awaited: Set<PeerId> | undefined;
  /**
   * The awaited members that have not been asked in this attempt. The last element is asked next.
   */
  queue: PeerId[];
  /**
   * The unlisted members that have not been asked in the current pass. `passes` counts the
   * completed passes.
   */
  unlisted: PeerId[];
  passes: number;
}

/**
 * The time between two attempts. It grows from one round trip between continents to one
 * anti-entropy round, so that a node that is too busy to read the responses does not get even more
 * of them.
 */
const TRY_MS = { first: 200, longest: RESPONSE_MS } as const;
/** The longest time for which progress, or the data of other stores, prolongs an attempt. */
const LONGEST_TRY_MS = MINUTE_MS;
/**
 * In every third attempt, a node asks its parent again, and uses sessions instead of datagrams. It
 * also does so in each attempt while a stream is stalled. Sessions can route around a broken link
 * and reveal that a process has exited, but they need connections.
 */
const THOROUGH_EVERY = 3;
/**
 * The number of requests that a root sends in its first attempt, in each later attempt, and in
 * sessions. Each response allows one more request. The limits ensure that the responses fit in a
 * socket's buffer.
 */
const ASKED = { first: 8, later: 64, posted: 8 } as const;
/**
 * With more than `searches` at once, a node sends its requests in sessions, which batch messages and
 * lose none, unless that would connect it to more than `members`. An attempt whose request waits in
 * a member's backlog lasts up to `longestMs`.
 */
const MANY = { searches: 64, members: 32, longestMs: 10 * RESPONSE_MS } as const;
/**
 * After this many attempts without progress, which take about a minute, the store reports which
 * members it waits for.
 */
const REPORT_AFTER_TRIES = 60;
/**
 * The limits of a search without a directory, where members that lack the store do not respond. The
 * search ends after `tries` attempts (3.2 s), and asks at most `most` members in one attempt. These
 * attempts reach about 200 members.
 */
const UNLISTED = { tries: 6, most: 64 } as const;
/**
 * The number of children of a node in the search tree. 1,000 replicas form five levels, and no
 * replica sends the map to more than four others.
 */
const CHILDREN = 4;
/**
 * The bonus that ranks a store that has inherited a complete copy above all other searching stores.
 */
const INHERITED_RANK = 1 << 30;

export class Searches {
  readonly #parts: AntiEntropyParts;
  private readonly states = new LazyMap<string, SearchState>();
  private readonly due = new Deadlines<string>();
  /** The stores of which this node has a snapshot. */
  private readonly saved = new LazySet<string>();
  /** For each snapshot that the application is about to open, the members that have asked for it. */
  private readonly seekers = new LazyMap<string, Set<PeerId>>();
  private readonly backlog = new Backlog();
  private isListingSaved = false;
  private isNodeUndecided = false;
  private busyUntil = 0 as Instant;

  constructor(parts: AntiEntropyParts) {
    this.#parts = parts;
  }

  get deadline(): Instant {
    return this.due.next;
  }

  get size(): number {
    return this.states.size;
  }

  has(store: string): boolean {
    return this.states.has(store);
  }

  /** Whether the rows that the search has requested are probably queueing on the way here. */
  awaitsRows(store: string, context: InputContext): boolean {
    const state = this.states.get(store);
    if (state === undefined || state.comparison === "none") return false;
    return context.now - state.triedAt < LONGEST_TRY_MS && this.#parts.inflow.isQueueing(context);
  }

  /** Whether the search chooses its source itself, so that a peer's comparison would repeat rows. */
  choosesSource(store: string): boolean {
    const state = this.states.get(store);
    if (state === undefined || !this.#parts.replicas.hasDirectory) return false;
    return state.comparison !== "none" || state.tries <= THOROUGH_EVERY;
  }

  /**
   * Whether this peer is a spare that must not be the source, because a replica in use may have the
   * contents.
   */
  avoids(store: string, peer: PeerId): boolean {
    const state = this.states.get(store);
    if (state === undefined || !this.#parts.replicas.of(store).includes(peer)) return false;
    const sources = this.#sourcesOf(state);
    return !sources.includes(peer) && sources.some((source) => !lacksContents(state, source));
  }

  /** Whether the search is copying a complete replica, and this peer is not among its sources. */
  copiesOtherThan(store: string, peer: PeerId): boolean {
    const state = this.states.get(store);
    if (state === undefined || state.comparison === "none") return false;
    return state.answers.get(peer)?.state !== "complete";
  }

  /** Whether the store does not know yet which replica has the contents. */
  isUndecided(store: string): boolean {
    return this.has(store) && this.states.get(store)?.phase !== "loading";
  }

  /**
   * Returns whether this node and the other replicas know each other. The phase shows whether the
   * node knows its members, because the application starts the search only then.
   */
  knowsReplicas(store: string): boolean {
    return this.states.get(store)?.phase !== "opening" && this.#parts.replicas.isSettled(store);
  }

  /**
   * Returns whether a comparison could wrongly end a search. It could end this node's search before
   * all writers send their changes to this node. It could also end a peer's search, if it starts
   * with only part of this node's snapshot and finishes after the rest has loaded.
   */
  isTooEarly(store: string): boolean {
    const phase = this.states.get(store)?.phase ?? "asking";
    return phase === "loading" || (phase !== "asking" && this.#parts.replicas.hasDirectory);
  }

  /**
   * Sets the names of the stores that have a snapshot on this node; `undefined` while the list is
   * being read.
   */
  listSaved(stores: readonly string[] | undefined): void {
    this.isListingSaved = stores === undefined;
    for (const store of stores ?? []) this.saved.add(store);
  }

  setUndecided(isUndecided: boolean): void {
    this.isNodeUndecided = isUndecided;
  }

  setSaved(store: string, isSaved: boolean): void {
    if (isSaved) this.saved.add(store);
    else this.saved.delete(store);
    this.seekers.delete(store);
  }

  opened(store: string): void {
    const requesters = this.seekers.get(store) ?? new Set();
    this.seekers.delete(store);
    if (!this.has(store) && this.#searchOf(store)?.isActive() === true) {
      this.states.set(store, { ...newSearchState(store), requesters });
    }
  }

  closed(store: string): void {
    this.states.delete(store);
    this.due.delete(store);
  }

  /**
   * Starts the search of a store that has loaded its snapshot. `isUnread` means that the snapshot
   * is unreadable, and `hasUnreached` means that some instances may not be members yet.
   */
  begin(
    store: string,
    context: InputContext,
    known: { readonly hasUnreached?: boolean; readonly isUnread?: boolean } = {},
  ): void {
    const state = this.states.get(store);
    if (state?.phase !== "opening") return;
    state.phase = "waiting";
    if (known.isUnread === true) state.evidence.add("unread");
    if (known.hasUnreached === true) state.evidence.add("unreached");
    if (this.#parts.doubts.missing.isOrphaned(store, context.now)) state.evidence.add("lost");
    this.#answerRequesters(state, context);
    this.#start(state, context);
  }

  /** Resumes the searches that have waited for the replicas of their store to be known. */
  settled(context: InputContext): void {
    for (const state of this.states.values()) this.#start(state, context);
  }

  /**
   * Ends the search if the store is no longer searching, because of a comparison or the
   * application. Otherwise checks whether the search can be concluded.
   */
  review(store: string, context: InputContext): void {
    const state = this.states.get(store);
    const search = this.#searchOf(store);
    if (state === undefined || search === undefined) return;
    if (search.isActive() && !this.#isInherited(state))
      return this.#conclude(state, search, context);
    this.#end(state, state.sourceIncompleteness, context);
  }

  /** Called after each message of a comparison. `poster` is its sender, if it used a session. */
  onCompared(store: string, poster: PeerId, context: InputContext): void {
    const state = this.states.get(store);
    if (state === undefined) return;
    if (poster !== NO_PEER) this.backlog.onAnswer(poster, context.now);
    if (state.comparison !== "none") noteProgress(state, state.progressAt, context.now);
    this.review(store, context);
  }

  /** Checks whether a loading store has merged the last part of its snapshot. */
  loaded(store: string, context: InputContext): void {
    if (this.states.get(store)?.phase === "loading") this.review(store, context);
  }

  onSyncRequest(
    request: SyncRequest,
    peer: PeerId,
    isPosted: boolean,
    context: InputContext,
  ): void {
    const { store, isChosen, gap } = request;
    const state = this.states.get(store);
    state?.requesters.add(peer);
    if (this.saved.has(store) && this.#parts.stores.get(store) === undefined) {
      this.seekers.set(store, (this.seekers.get(store) ?? new Set<PeerId>()).add(peer));
      notifyApplication(context, { type: "storeSought", store });
    }
    if (isChosen && state?.phase === "asking") {
      return this.#end(state, suspectedIncompleteness(state) ?? inherited(gap), context);
    }
    this.#send(peer, this.#answer(store, peer, context), context, isPosted);
  }

  onSyncResponse(
    { store, gap, rows, state: said }: SyncResponse,
    peer: PeerId,
    isPosted: boolean,
    context: InputContext,
  ): void {
    const state = this.states.get(store);
    if (state?.phase !== "asking") return;
    if (isPosted) this.backlog.onAnswer(peer, context.now);
    const search = this.#searchOf(store) as StoreSearch;
    const isFull = said === "complete" && gap === "full" && peer !== state.chosen;
    const answer: Answer = { state: isFull ? "full" : said, rows };
    if (isFull || (said !== "complete" && gap === "lost")) state.evidence.add("lost");
    if (said === "searching" && gap === "unread") state.evidence.add("unread");
    // Inherit the replica's `IncompleteReason` only if this node has evidence of its own, or has had to
    // wait. For a node that starts later, the replica's copy is all the data that the cluster has.
    const before = state.answers.get(peer)?.state;
    const hasWaited = state.hasMetSnapshot || before === "searching" || before === "opening";
    // A spare has told no program of an unreadable snapshot.
    const isUntold = gap === "unread" && !this.#parts.replicas.used(store).includes(peer);
    const sharesIncompleteness = state.evidence.size > 0 || hasWaited || isUntold;
    state.answers.set(peer, answer);
    state.unanswered.delete(peer);
    const { askedAt = context.now } = state;
    state.askedAt = undefined;
    state.hasMetSnapshot ||= isOpeningSnapshot(state, peer);
    if (answer.state === "complete") {
      state.mostRows = Math.max(state.mostRows, answer.rows);
      state.queue = [];
      state.awaited?.add(peer);
      if (!mayCompare(state, isPosted)) return;
      // Use the session on a saturated line, which drops datagrams.
      const usesSession = isPosted || this.#parts.inflow.isQueueing(context);
      state.comparison = usesSession ? "session" : "datagram";
      state.comparisons++;
      noteProgress(state, askedAt, context.now);
      if (sharesIncompleteness) state.sourceIncompleteness = inherited(gap);
      search.expect(rows);
      return this.#parts.compare([store], peer, context, usesSession);
    }
    const next = state.queue.pop();
    if (next !== undefined) this.#ask(state, next, false, context);
    if (answer.state !== "opening" && state.awaited?.delete(peer) === true) {
      this.#conclude(state, search, context);
    }
  }

  /** Called before this node pulls a store. The response may end this node's doubt. */
  beforePull(store: string, peer: PeerId, context: InputContext): void {
    const { missing } = this.#parts.doubts;
    if (missing.of(store, context.now).length + missing.returned(store).length > 0)
      this.#send(peer, { type: "syncRequest", store, isChosen: false, gap: "" }, context, true);
  }

  /** Called before the first answer to a comparison in a session, which the doubts must precede. */
  onPulled(store: string, peer: PeerId, context: InputContext): void {
    const { doubts, stores } = this.#parts;
    const isEnding = stores.get(store)?.store.copies?.isEnding === true;
    if (doubts.toTell(store, context.now)?.some(({ isCovered }) => isEnding || !isCovered))
      this.#send(peer, this.#ownAnswer(store), context, true);
  }

  /**
   * Handles a member that has opened or closed a store, or that has joined or left while it had the
   * store open.
   */
  onReplica(store: string, peer: PeerId, change: "open" | "closed" | "failed"): void {
    const state = this.states.get(store);
    if (state === undefined) return;
    const { replicas, isOffered } = this.#parts;
    const isOpen = change === "open";
    const mayHaveHad = !isOpen && state.answers.get(peer)?.state !== "searching";
    // A member that leaves without a word about its rows has had none, or has a successor.
    const hadRows = change === "failed" || state.answers.has(peer) || isOffered(store, peer);
    if (mayHaveHad && hadRows && !replicas.isMember(peer)) noteLoss(state, peer);
    if (mayHaveHad) askAgain(state);
    state.answers.delete(peer);
    state.unanswered.delete(peer);
    if (isOpen) return;
    state.requesters.delete(peer);
    state.queue = state.queue.filter((other) => other !== peer);
  }

  /** Records that this node is overloaded until the given time. */
  onBusy(until: Instant): void {
    this.busyUntil = until;
  }

  /** Handles a member that has left or, if `hasFailed` is set, was declared dead. */
  onGone(peer: PeerId, hasFailed: boolean, context: InputContext): void {
    for (const [store, state] of this.states) {
      state.hasLost ||= hasFailed;
      // A member that has never reported whether it has the contents may only be paused or
      // partitioned.
      const wasAwaited = state.unanswered.has(peer) || state.phase !== "asking";
      if (hasFailed && wasAwaited && !state.answers.has(peer)) state.evidence.add("silent");
      if (hasFailed && isOpeningSnapshot(state, peer)) state.evidence.add("lost");
      if (state.awaited?.has(peer) !== true) continue;
      askAgain(state);
      this.due.set(store, context.now);
    }
  }

  /** Handles a member whose process has exited. */
  onEnded(peer: PeerId, context: InputContext): void {
    const { replicas } = this.#parts;
    for (const [store, state] of this.states) {
      // The directory of a new node cannot say yet whether the member was a replica.
      const mayBeReplica = !replicas.isComplete || replicas.of(store).includes(peer);
      if (mayBeReplica || isOpeningSnapshot(state, peer)) noteLoss(state, peer);
      this.onSyncResponse({ ...CLOSED, store }, peer, false, context);
    }
  }

  timeout(context: InputContext): void {
    for (let store; (store = this.due.takeDue(context.now)) !== undefined;) {
      const state = this.states.get(store) as SearchState;
      const waitMs = this.#waitMs(state, context);
      if (waitMs > 0) this.due.set(store, later(context.now, waitMs));
      else this.#try(state, context);
    }
  }

  /** Returns how much longer the current attempt may take, because its answer may be on its way. */
  #waitMs(state: SearchState, context: InputContext): number {
    const { now } = context;
    if (this.#isQueued(state, now)) return TRY_MS.longest;
    if (this.awaitsRows(state.store, context)) return TRY_MS.first;
    if (state.comparison === "none" || now - state.triedAt >= LONGEST_TRY_MS) return 0;
    return Math.min(state.progressAt + state.silence.limitMs(0) - now, TRY_MS.first);
  }

  /** Whether the search waits for a member that is still busy with this node's other searches. */
  #isQueued({ triedAt, answers, unanswered }: SearchState, now: Instant): boolean {
    if (now - triedAt >= MANY.longestMs) return false;
    const sources = [...answers.keys()].filter((peer) => answers.get(peer)?.state === "complete");
    return [...unanswered.keys(), ...sources].some((peer) =>
      this.backlog.isQueuedAt(peer, this.size, now),
    );
  }

  #isInherited({ store, phase }: SearchState): boolean {
    const hasBegun = phase === "waiting" || phase === "asking";
    return hasBegun && isInheritedSpare(this.#parts.stores.find(store));
  }

  #searchOf(store: string): StoreSearch | undefined {
    return this.#parts.stores.get(store)?.comparison.search;
  }

  #start(state: SearchState, context: InputContext): void {
    if (state.phase !== "waiting" || !this.knowsReplicas(state.store)) return;
    state.phase = "asking";
    this.#try(state, context);
  }

  #try(state: SearchState, context: InputContext): void {
    const { now } = context;
    const { store } = state;
    const search = this.#searchOf(store) as StoreSearch;
    const waitMs = Math.min(TRY_MS.first * Math.max(1, state.tries), TRY_MS.longest);
    this.due.set(store, later(now, Math.max(waitMs, Math.min(this.size, TRY_MS.longest))));
    state.triedAt = now;
    state.comparison = "none";
    if (!search.isActive() || this.#isInherited(state)) return this.review(store, context);
    // A spare that was opened for a hand-over gets its contents from that hand-over's pull.
    const isSpare = this.#parts.stores.find(store).store.isSpare === true;
    if (isSpare && this.#parts.isOffered(store)) return;
    if (search.isFull()) return this.#end(state, "full", context);
    const isReceiving = search.isReceiving(now);
    if (isReceiving && (now < this.busyUntil || !search.isStalled(now))) {
      [state.tries, state.awaited] = [0, undefined];
      return;
    }
    const isThorough = ++state.tries % THOROUGH_EVERY === 0 || isReceiving;
    [state.awaited, state.queue] = [undefined, []];
    if (state.tries === REPORT_AFTER_TRIES) this.#reportWait(state, search, context);
    const sources = this.#sourcesOf(state);
    if (this.#asksAncestor(state, sources, isThorough, context)) return;
    this.#askAll(state, sources, context);
    this.#compareUnlisted(state, context);
    this.#conclude(state, search, context);
  }

  /**
   * A spare can be far behind a writer, so spares are asked only when all replicas in use have
   * answered that they lack the contents. So must the members whose stores are unknown, because they
   * may be writers. A new spare may copy any replica.
   */
  #sourcesOf({ store }: SearchState): readonly PeerId[] {
    const { doubts, replicas, stores } = this.#parts;
    if (stores.find(store).store.isSpare === true) return replicas.of(store);
    const writers = doubts.writers(store);
    const unheard = replicas.of(store).length > replicas.used(store).length ? replicas.unheard : [];
    if (unheard.length > 0) return [...new Set([...writers, ...unheard])];
    return writers.length > 0 ? writers : replicas.of(store);
  }

  /**
   * Asks the nearest responsive ancestor. Returns false if there is no such ancestor, in which case
   * this node acts as a root.
   */
  #asksAncestor(
    state: SearchState,
    sources: readonly PeerId[],
    isThorough: boolean,
    context: InputContext,
  ): boolean {
    const { name, peers, replicas } = this.#parts;
    const near = sources.filter((peer) => replicas.isNear(peer));
    for (const peer of ancestorsOf(state.store, name, near, (one) => peers.nameOf(one))) {
      const answer = state.answers.get(peer)?.state;
      const isSilent = state.unanswered.has(peer);
      // A searching spare may be waiting for a hand-over that another member has completed.
      const isWaitingSpare = answer === "searching" && !replicas.used(state.store).includes(peer);
      const isSlow = (answer === "opening" || isWaitingSpare) && state.tries > THOROUGH_EVERY;
      if (answer === "closed" || answer === "full" || isSlow) continue;
      if (isThorough || (!isSilent && (answer === undefined || answer === "complete"))) {
        this.#ask(state, peer, isThorough && answer === "complete", context);
      }
      if (!isSilent) return true;
    }
    return false;
  }

  /**
   * Sends sync requests to those of the given members that have not yet confirmed that they lack
   * the contents.
   */
  #askAll(state: SearchState, members: readonly PeerId[], context: InputContext): void {
    const { replicas } = this.#parts;
    const isReceiving = this.#searchOf(state.store)?.isReceiving(context.now) === true;
    const awaited = members.filter((peer) => !lacksContents(state, peer));
    const isThorough = state.tries % THOROUGH_EVERY === 0 || isReceiving;
    const rankOf = (peer: PeerId): number =>
      2 * (state.unanswered.get(peer) ?? 0) + Number(!replicas.isNear(peer));
    state.awaited = new Set(awaited);
    state.queue = awaited.sort((a, b) => rankOf(b) - rankOf(a));
    const count = state.tries === 1 ? ASKED.first : ASKED.later;
    for (const [i, peer] of state.queue.splice(-count).toReversed().entries()) {
      this.#ask(state, peer, isThorough && i < ASKED.posted, context);
    }
  }

  /**
   * Starts comparisons with unlisted members, instead of sending them sync requests. The members
   * are taken in rotation, and their number grows with each attempt.
   */
  #compareUnlisted(state: SearchState, context: InputContext): void {
    const { named, compare } = this.#parts;
    const unlisted = named.of(state.store) ?? this.#parts.unlisted;
    if (state.unlisted.length === 0)
      state.unlisted = unlisted.sample(unlisted.size, NO_PEER, context.rng);
    const next = state.unlisted.splice(
      -Math.min(state.tries * state.tries * state.tries, UNLISTED.most),
    );
    if (state.unlisted.length === 0) state.passes++;
    for (const peer of next) compare([state.store], peer, context);
  }

  #ask(state: SearchState, peer: PeerId, isPosted: boolean, context: InputContext): void {
    const request: SyncRequest = {
      type: "syncRequest",
      store: state.store,
      isChosen: false,
      gap: "",
    };
    state.askedAt ??= context.now;
    state.unanswered.set(peer, (state.unanswered.get(peer) ?? 0) + 1);
    const isOneOfMany = this.size > MANY.searches && this.#parts.replicas.hasAtMost(MANY.members);
    this.#send(peer, request, context, isPosted || isOneOfMany);
  }

  /**
   * Concludes the search if every member lacks the store or is searching too. No replica then has
   * more than its snapshot and its first writes, and the replica with the most writes ends its
   * search first.
   */
  #conclude(state: SearchState, search: StoreSearch, context: InputContext): void {
    const { replicas, named } = this.#parts;
    const { store } = state;
    const unlisted = named.of(store) ?? this.#parts.unlisted;
    if (state.awaited?.size !== 0 || search.isReceiving(context.now)) return;
    if (!this.knowsReplicas(store) || (state.hasLost && context.now < this.busyUntil)) return;
    this.#askAll(state, replicas.candidates(), context);
    if (state.awaited.size > 0) return;
    const { length } = unlisted.sample(unlisted.size, NO_PEER, context.rng);
    const hasAskedAll = state.tries > UNLISTED.tries && state.passes > 0;
    if (search.others() < length && !hasAskedAll) return;
    // An empty spare without evidence of a loss is complete: the missing rows were tombstones,
    // because a running member closes any other store with a hand-over.
    const isSpare = this.#parts.stores.find(store).store.isSpare === true;
    if (isSpare && search.rows() === 0 && state.evidence.size === 0) state.mostRows = 0;
    const rowsOf = (peer: PeerId): number => state.answers.get(peer)?.rows ?? 0;
    const [richest] = [...state.answers.keys()]
      .filter((peer) => replicas.isMember(peer))
      .sort((a, b) => rowsOf(b) - rowsOf(a));
    if (richest === undefined || rowsOf(richest) <= writesOf(search)) {
      return this.#end(state, incompletenessOf(state, search), context);
    }
    state.awaited.add(richest);
    state.chosen = richest;
    const request: SyncRequest = {
      type: "syncRequest",
      store,
      isChosen: true,
      gap: incompletenessOf(state, search) ?? "",
    };
    this.#send(richest, request, context, state.tries % THOROUGH_EVERY === 0);
  }

  #end(state: SearchState, feared: IncompleteReason | undefined, context: InputContext): void {
    const { store } = state;
    this.closed(store);
    this.#parts.doubts.missing.onReported(store);
    const search = this.#searchOf(store) as StoreSearch;
    const gap = feared === "lost" && search.hasInherited() ? undefined : feared;
    const lostRows = gap === "lost" ? Math.max(0, state.mostRows - search.rows()) : 0;
    if (search.isActive() || gap !== undefined) {
      const { peers, replicas } = this.#parts;
      const known = gap && [...replicas.candidates()].map((peer) => peers.nameOf(peer));
      search.end(this.#parts.turn(store, context), lostRows, gap, known);
    }
    if (search.isActive()) {
      this.states.set(store, {
        ...newSearchState(store),
        phase: "loading",
        requesters: state.requesters,
      });
    }
    this.#answerRequesters(state, context);
  }

  #reportWait(state: SearchState, search: StoreSearch, context: InputContext): void {
    const { peers, replicas, turn } = this.#parts;
    const asked = [...new Set([...state.unanswered.keys(), ...state.answers.keys()])];
    const awaited = asked.filter((peer) => replicas.isMember(peer) && !lacksContents(state, peer));
    const names = awaited.map((peer) => peers.nameOf(peer));
    if (names.length > 0) search.waits(turn(state.store, context), names);
  }

  #answerRequesters({ store, requesters }: SearchState, context: InputContext): void {
    for (const peer of requesters) {
      if (this.#parts.peers.has(peer))
        this.#send(peer, this.#answer(store, peer, context), context);
    }
  }

  #answer(store: string, requester: PeerId, { now }: InputContext): SyncResponse {
    const answer = this.#ownAnswer(store);
    const { doubts } = this.#parts;
    const isComplete = answer.state === "complete";
    const awaitsSuspect = isComplete
      ? doubts.suspectedUsers(store).some((peer) => peer !== requester)
      : this.#suspectsReplica(store, requester);
    if (awaitsSuspect) return { ...answer, state: "opening", gap: "lost" };
    return !isComplete && doubts.missing.isOrphaned(store, now)
      ? { ...answer, gap: "lost" }
      : answer;
  }

  #suspectsReplica(store: string, requester: PeerId): boolean {
    const others = this.#parts.replicas.of(store).filter((peer) => peer !== requester);
    const alive = new Set(others.length === 0 ? [] : this.#parts.members());
    return others.some((peer) => !alive.has(peer));
  }

  #ownAnswer(store: string): SyncResponse {
    // A snapshot counts as one row until it is read, so that the requester notices the loss if this
    // node exits in the meantime.
    const unread = Number(this.saved.has(store));
    if (this.#parts.stores.get(store) === undefined) {
      const mayExist = unread > 0 || this.isListingSaved || this.isNodeUndecided;
      const state = mayExist ? "opening" : "closed";
      return { ...CLOSED, store, state, rows: unread };
    }
    const search = this.#searchOf(store);
    const own = this.states.get(store);
    const state = own === undefined ? "complete" : SHOWN_STATE[own.phase];
    const ended =
      own && suspectedIncompleteness(own) === "unread" ? "unread" : (search?.gap() ?? "");
    const gap = search?.isFull() === true ? "full" : ended === "full" ? "" : ended;
    const rows = Math.max(writesOf(search), state === "opening" ? unread : 0);
    return { type: "syncResponse", store, state, rows, gap };
  }

  /**
   * Sends a message as a datagram. The session is used instead if `isPosted` is set, if the session
   * is relayed around a broken link, or if the message names missing replicas, which may not fit.
   */
  #send(
    peer: PeerId,
    body: SyncRequest | SyncResponse,
    context: InputContext,
    isPosted = false,
  ): void {
    const { doubts, stores, turn } = this.#parts;
    const { effects } = context;
    // The clock is sent only if the store is open, because the cluster time of a node starts with
    // its first store.
    const clock = stores.get(body.store) && clockReadingOf(turn(body.store, context));
    const missing = body.type === "syncResponse" && doubts.toTell(body.store, context.now);
    const message = { ...body, clock, ...(missing && { missing }) };
    if (isPosted || missing || effects.isRelayed?.(peer) === true) effects.post(peer, message);
    else effects.send(peer, message);
  }
}

const CLOSED = { type: "syncResponse", state: "closed", rows: 0, gap: "" } as const;

/**
 * Whether this attempt may begin a comparison. It begins at most one by datagram and one in the
 * session, which can route around a broken link. On a slow path, the search's first comparison must
 * fail before a second comparison begins.
 */
function mayCompare({ comparison, comparisons, silence }: SearchState, isPosted: boolean): boolean {
  if (comparison !== "datagram") return comparison === "none";
  return isPosted && (comparisons > 1 || silence.limitMs(0) < TRY_MS.first);
}

/** The pause is capped, because a pause above `RESPONSE_MS` measures a loss, not the path. */
function noteProgress(state: SearchState, since: Instant, now: Instant): void {
  state.silence.onProgress(Math.min(now - since, RESPONSE_MS));
  state.progressAt = now;
}

/** Whether the latest answer of a member says that it has no complete copy. */
function lacksContents({ answers, unanswered }: SearchState, peer: PeerId): boolean {
  const answer = answers.get(peer)?.state;
  return (
    !unanswered.has(peer) && (answer === "searching" || answer === "closed" || answer === "full")
  );
}

/**
 * Whether a member, which may not be listed yet, has announced contents that it is still reading.
 */
function isOpeningSnapshot({ answers }: SearchState, peer: PeerId): boolean {
  const answer = answers.get(peer);
  return answer?.state === "opening" && answer.rows > 0;
}

/**
 * Returns the rank of a store: the number of its rows and, until the store has applied its
 * snapshot, also the writes that the snapshot has seen but no longer contains.
 */
function writesOf(search: StoreSearch | undefined): number {
  const rank = search?.isActive() === true && search.hasInherited() ? INHERITED_RANK : 0;
  return (search?.rows() ?? 0) + (search?.history() ?? 0) + rank;
}

/** Returns the `IncompleteReason` that a copy inherits from a source that has reported `gap`. */
function inherited(gap: string): IncompleteReason | undefined {
  if (gap === "") return undefined;
  return gap === "unreached" || gap === "unread" ? gap : "lost";
}

/**
 * Discards all responses, because a member that is gone may have transferred the contents to a
 * member that has already responded.
 */
function askAgain(state: SearchState): void {
  [state.awaited, state.queue] = [undefined, []];
  state.comparison = "none";
  state.answers.clear();
}

/**
 * Records that the process of a listed replica is gone. Its contents may be lost, unless it has
 * responded that it has no rows.
 */
function noteLoss(state: SearchState, peer: PeerId): void {
  const answer = state.answers.get(peer);
  if (answer === undefined || answer.rows > 0) state.evidence.add("lost");
}

/**
 * Returns the reason why the contents may be incomplete. A loss takes precedence over other
 * evidence. Otherwise, the first observation is used.
 */
function suspectedIncompleteness({ evidence }: SearchState): IncompleteReason | undefined {
  const [first] = evidence;
  return evidence.has("lost") || first === "silent" ? "lost" : first;
}

/**
 * Returns the reason why the contents may be incomplete, for a search that ends without a complete
 * replica.
 */
function incompletenessOf(state: SearchState, search: StoreSearch): IncompleteReason | undefined {
  return state.mostRows > search.rows() ? "lost" : suspectedIncompleteness(state);
}

function newSearchState(store: string): SearchState {
  return {
    store,
    phase: "opening",
    tries: 0,
    triedAt: 0 as Instant,
    hasLost: false,
    hasMetSnapshot: false,
    comparison: "none",
    comparisons: 0,
    askedAt: undefined,
    progressAt: 0 as Instant,
    silence: new SilenceTimer(),
    evidence: new Set(),
    sourceIncompleteness: undefined,
    chosen: NO_PEER,
    mostRows: 0,
    answers: new Map(),
    unanswered: new Map(),
    requesters: new Set(),
    awaited: undefined,
    queue: [],
    unlisted: [],
    passes: 0,
  };
}

/**
 * Returns the parent of this node, its grandparent and so on, in a heap of the replicas. All nodes
 * rank an ancestor before its descendants, so two nodes never wait for each other, even if they
 * know different replicas. Each store has a different order.
 */
function ancestorsOf(
  store: string,
  self: string,
  replicas: readonly PeerId[],
  nameOf: (peer: PeerId) => string,
): PeerId[] {
  const rankOf = (name: string): number => HASHER.begin(4).text(store).text(name).high;
  const own = rankOf(self);
  const before = replicas
    .map((peer) => ({ peer, rank: rankOf(nameOf(peer)) }))
    .filter(({ rank }) => rank < own)
    .sort((a, b) => a.rank - b.rank || a.peer - b.peer);
  const ancestors: PeerId[] = [];
  for (let place = before.length; place > 0;) {
    place = Math.floor((place - 1) / CHILDREN);
    ancestors.push(before[place]?.peer as PeerId);
  }
  return ancestors;
}
