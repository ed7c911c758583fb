/**
 * A store that ends looks for a successor: a replica that stays, and has all that this one has.
 *
 *     handOver ──▶ replica ─┬─ complete ─────────────────────▶ done
 *                           ├─ comparing ─▶ complete ────────▶ done
 *                           ├─ searching ─▶ … ─▶ complete ───▶ done; meanwhile further replicas are asked
 *                           └─ refused, or silent ───────────▶ further replicas
 *
 * A successor looks for one itself when it ends, and a store that ends refuses. So the contents move on until they are at a node that
 * stays, however many end at once or one after the other. If all replicas refuse, the store ends with its cluster.
 *
 * A replica may not be listed here yet. So members that have just joined are asked too, and a store that lists no replica asks the latest
 * members, which name a replica that they know.
 *
 * A *witness* is the replica that was last seen to have the contents. While it has not refused, a missing answer is no sign of a loss.
 * @see hand-over-answers.ts
 * @module
 */
import {
  DAY_MS,
  Deadlines,
  earlier,
  later,
  NEVER,
  ROUND_TRIP_MS,
} from "../../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, SessionInput } from "../../../core/kernel/index.ts";
import { PROBE_TICKET } from "../../../core/multicast/index.ts";
import { isPeerGone } from "./change-sender.ts";
import { notifyApplication } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { HandOverAnswer, HandOverHint } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { AntiEntropyCommand, StoreSuccession } from "./store.ts";

type Answer = HandOverAnswer["state"] | "waiting";

interface HandOverState {
  readonly ticket: number;
  readonly since: Instant;
  /** When the wait ends if no replica is copying, and if one is. */
  silentUntil: Instant;
  copyingUntil: Instant;
  /** When further replicas are asked. */
  askAt: Instant;
  /** The commands that wait. */
  ids: number[];
  /** Whether it has found a successor, or has run out of time. After refusals only, the next command asks further members. */
  isOver: boolean;
  /** A replica that another member has named. */
  named: string;
  readonly answers: Map<PeerId, Answer>;
}

/** Quadruple the fan-out every 100 ms, which reaches 16 replicas within the 250 ms of `stop`. */
const WIDENING = { afterMs: 100, times: 4 } as const;
/**
 * Replicas that are asked if there was a witness: that one, and the next on the ring. So each
 * replica that stays is asked by those before it, and a cluster that ends at once opens no
 * connection between every two.
 */
const MAX_ASKED = 16;
/** The longest wait for a silent witness. As long as `stop` waits for the last writes. */
const WITNESS_MS = 250;
/** The same for a member that is not listed. A dial and a round trip between continents. */
const UNLISTED_MS = 2 * ROUND_TRIP_MS;
/**
 * The latest members count as new for this time. The directory holds a newcomer's declaration back
 * for up to 2 s.
 */
const NEWCOMERS = { count: 4, ms: 3000 } as const;
/** A dead replica is missed for this time. The default of `forgetAfterMs`. */
const MISSED_MS = DAY_MS;
/**
 * A replica may have been cut off for so long when it is declared dead. Longer than that takes with
 * the preset `lan`.
 */
const DETECTION_MS = 30_000;

export class HandOvers {
  readonly #parts: AntiEntropyParts;
  private readonly states = new Map<string, HandOverState>();
  private readonly due = new Deadlines<string>();
  /** The latest members, which may be too new to be listed; the earliest first. */
  private joined: readonly (readonly [peer: PeerId, at: Instant])[] = [];
  /** Members that have left or failed, and that others may still list; the earliest first. */
  private readonly gone = new Map<string, Instant>();
  private failedAt = -Infinity;
  /** When a store lost a replica by a failure, unless it has gained one since. That replica may only be partitioned. */
  private readonly lost = new Map<string, Instant>();
  private tickets = 0;

  constructor(parts: AntiEntropyParts) {
    this.#parts = parts;
  }

  get deadline(): Instant {
    return this.due.next;
  }

  /** Joins the hand-over that is under way. Reuses a finished one unless untracked keys have arrived since. */
  begin(
    { id, store, silentMs, copyingMs }: Extract<AntiEntropyCommand, { type: "handOver" }>,
    context: InputContext,
  ): void {
    const { now } = context;
    const succession = this.#successionOf(store);
    let state = this.states.get(store);
    if (state?.ids.length === 0 && state.since < (succession?.unlistedAt() ?? 0)) state = undefined;
    if (state?.isOver === true || !this.#isEnding(store) || succession?.isNeeded() !== true) {
      return notifyApplication(context, { type: "storeHandedOver", id, store });
    }
    if (state === undefined || state.ids.length === 0) {
      const times = { since: now, silentUntil: NEVER, copyingUntil: NEVER, askAt: now };
      const refusals = [...(state?.answers ?? [])].filter(([, answer]) => answer === "refused");
      const answers = new Map(refusals);
      state = {
        ticket: ++this.tickets,
        ...times,
        ids: [],
        isOver: false,
        named: "",
        answers,
      };
      this.states.set(store, state);
    }
    state.ids.push(id);
    state.silentUntil = earlier(state.silentUntil, later(now, silentMs));
    state.copyingUntil = earlier(state.copyingUntil, later(now, copyingMs));
    this.#advance(store, context);
  }

  /** Ends the hand-over of a store that is closed, or that stays after all. */
  review(store: string, context: InputContext): void {
    if (this.#parts.stores.get(store) === undefined) this.lost.delete(store);
    const state = this.states.get(store);
    if (state === undefined || this.#isEnding(store)) return;
    this.#end(store, state, false, context);
    this.states.delete(store);
  }

  onAnswer({ store, ticket, state }: HandOverAnswer, peer: PeerId, context: InputContext): void {
    if (this.states.get(store)?.ticket === ticket) this.#answered(store, peer, state, context);
  }

  onHint({ store, ticket, member }: HandOverHint): void {
    const state = this.states.get(store);
    if (state?.ticket !== ticket || this.gone.has(member)) return;
    state.named ||= member;
  }

  /** A member has opened or closed a store, or has come or gone with it. */
  onReplica(store: string, peer: PeerId, isOpen: boolean, context: InputContext): void {
    // The directory reports the stores of a dead member in the same input as its death.
    if (isOpen) this.lost.delete(store);
    else if (context.now === this.failedAt && !this.lost.has(store))
      this.lost.set(store, context.now);
    this.#answered(store, peer, isOpen ? undefined : "refused", context);
  }

  onSignal(signal: NodeSignal, { now }: InputContext): void {
    if (signal.type !== "peerUp" && signal.type !== "peerDown") return;
    const others = this.joined.filter(([peer]) => peer !== signal.peer);
    if (signal.type === "peerUp") others.push([signal.peer, now]);
    else if (signal.reason === "failed") this.failedAt = now;
    this.joined = others.slice(-NEWCOMERS.count);
    const member = this.#parts.peers.nameOf(signal.peer);
    this.gone.delete(member);
    if (signal.type === "peerDown") this.gone.set(member, now);
    for (const [one, at] of this.gone) {
      if (now - at < DETECTION_MS) break;
      this.gone.delete(one);
    }
  }

  onSession(input: SessionInput, context: InputContext): void {
    if (input.type !== "sessionDown") return;
    const { peer, reason } = input;
    for (const [store, { answers }] of this.states) {
      if (!answers.has(peer)) continue;
      // The question or its answer may be lost. It is asked again after a pause.
      if (isPeerGone(reason)) this.#answered(store, peer, "refused", context);
      else answers.delete(peer);
    }
  }

  timeout(context: InputContext): void {
    for (let store; (store = this.due.takeDue(context.now)) !== undefined;) {
      this.#advance(store, context);
    }
  }

  #isEnding(store: string): boolean {
    return this.#parts.stores.get(store)?.store.copies?.isEnding === true;
  }

  #successionOf(store: string): StoreSuccession | undefined {
    return this.#parts.stores.get(store)?.comparison.succession;
  }

  /** Without an answer, the peer counts as not asked. */
  #answered(store: string, peer: PeerId, answer: Answer | undefined, context: InputContext): void {
    const state = this.states.get(store);
    if (state === undefined) return;
    if (answer === "complete") return this.#end(store, state, false, context);
    if (answer === undefined) state.answers.delete(peer);
    else state.answers.set(peer, answer);
    if (state.ids.length > 0) this.#advance(store, context);
  }

  #advance(store: string, context: InputContext): void {
    const { now } = context;
    const state = this.states.get(store) as HandOverState;
    const { answers } = state;
    const [witness, listed] = this.#candidatesOf(store, state);
    const unlisted = this.#unlistedCandidates(store, now);
    const has = (answer: Answer): boolean => [...answers.values()].includes(answer);
    if (now >= state.askAt || !has("waiting")) {
      state.askAt = later(now, WIDENING.afterMs);
      if (!has("comparing")) this.#ask(store, state, new Set([...listed, ...unlisted]), context);
    }
    const mayAccept = (peer: PeerId): boolean => answers.get(peer) !== "refused";
    const isCopying = has("comparing") || has("searching");
    if (!isCopying && !this.#isUnheardOf(state.named) && !listed.some(mayAccept)) {
      const waitMs = unlisted.some(mayAccept) ? UNLISTED_MS : 0;
      const until = earlier(state.silentUntil, later(state.since, waitMs));
      if (now < until) return this.due.set(store, earlier(until, state.askAt));
      // The rest of the ring is asked by others.
      for (const peer of this.#parts.replicas.of(store)) answers.set(peer, "refused");
      const mayBeLost = this.#hasLostReplica(store, now);
      return this.#end(store, state, mayBeLost, context, mayBeLost);
    }
    const ofWitness = witness === undefined ? "refused" : answers.get(witness);
    const isWitnessed = ofWitness !== "refused" && ofWitness !== "searching";
    const silentUntil = isWitnessed ? later(state.since, WITNESS_MS) : NEVER;
    const until = isCopying ? state.copyingUntil : earlier(state.silentUntil, silentUntil);
    if (now >= until) this.#end(store, state, !isWitnessed, context);
    else this.due.set(store, earlier(until, state.askAt));
  }

  /** Whether a replica that was declared dead, and may still be running, lacks a write of this node. */
  #hasLostReplica(store: string, now: Instant): boolean {
    const at = this.lost.get(store);
    const wroteAt = this.#successionOf(store)?.wroteAt() ?? -Infinity;
    return at !== undefined && now - at < MISSED_MS && wroteAt > at - DETECTION_MS;
  }

  /** Whether the news that this member has joined is still on its way. */
  #isUnheardOf(name: string): boolean {
    const isMember = this.#parts.replicas.named(name) !== undefined;
    return name !== "" && !isMember && !this.gone.has(name);
  }

  /** The witness, if it is still listed, and the replicas in the order in which they are asked. */
  #candidatesOf(
    store: string,
    { named }: HandOverState,
  ): readonly [witness: PeerId | undefined, all: PeerId[]] {
    const { peers, replicas } = this.#parts;
    const name = this.#successionOf(store)?.witness();
    const next = replicas.treeOf(store).successors(name === undefined ? Infinity : MAX_ASKED - 1);
    const witness = replicas.of(store).find((peer) => peers.nameOf(peer) === name);
    const all = [witness, ...next, replicas.named(named)].filter((peer) => peer !== undefined);
    return [witness, [...new Set(all)]];
  }

  #unlistedCandidates(store: string, now: Instant): PeerId[] {
    const { replicas } = this.#parts;
    const newcomers = this.joined.filter(([, at]) => now - at < NEWCOMERS.ms);
    const all = replicas.of(store).length > 0 ? newcomers : this.joined.toReversed();
    return all.map(([peer]) => peer).filter((peer) => replicas.lists(peer));
  }

  #ask(
    store: string,
    { ticket, answers }: HandOverState,
    candidates: Iterable<PeerId>,
    { effects }: InputContext,
  ): void {
    const count = Math.max(1, (WIDENING.times - 1) * answers.size);
    const [silent] = [...answers].find(([, answer]) => answer === "waiting") ?? [];
    if (silent !== undefined) probe(silent, effects);
    for (const peer of [...candidates].filter((one) => !answers.has(one)).slice(0, count)) {
      const { high, low } = (this.#successionOf(store) as StoreSuccession).fingerprint();
      answers.set(peer, "waiting");
      effects.post(peer, { type: "handOver", store, ticket, high, low });
    }
  }

  /** Only the first command reports a loss. */
  #end(
    store: string,
    state: HandOverState,
    mayBeLost: boolean,
    context: InputContext,
    isOver = true,
  ): void {
    this.due.delete(store);
    state.isOver = isOver;
    if (isOver) state.answers.clear();
    const first = mayBeLost ? state.ids.shift() : undefined;
    for (const id of state.ids.splice(0)) {
      notifyApplication(context, { type: "storeHandedOver", id, store });
    }
    if (first === undefined) return;
    const error = { code: "ERR_TIMEOUT", message: "no other replica has all of the store" };
    notifyApplication(context, { type: "storeRefused", id: first, store, ...error });
  }
}

/**
 * The link to a silent peer may be broken, and `stop` and `leave` end before its session would notice that. If the question has arrived,
 * the answer may be stuck: the peer turns to the relay when something new comes that way.
 */
function probe(peer: PeerId, effects: InputContext["effects"]): void {
  if (effects.isRelayed?.(peer) === true) effects.flush(peer, PROBE_TICKET);
  else effects.hurry?.(peer);
}
