/**
 * A replica is asked to be the successor of a store that ends. It says how far it is, and fetches what it lacks.
 *
 *     ends too, or is full ───────────────▶ refused
 *     is not open ────────────────────────▶ refused, and names a replica
 *     makes its first copy ───────────────▶ searching, then as below
 *     has the same fingerprint ───────────▶ complete
 *     has another ────────────────────────▶ comparing ── a comparison with the sender ──▶ complete
 *
 * That comparison begins after the question, so it covers all that the sender had then.
 * @see hand-overs.ts
 * @module
 */
import { Deadlines, later, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../../core/kernel/index.ts";
import { sameFingerprint } from "./fingerprint.ts";
import { notifyApplication } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { HandOver, HandOverAnswer } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";

interface Asker {
  readonly question: HandOver;
  readonly name: string;
  /** When it has certainly stopped waiting. */
  readonly until: Instant;
  /** The latest answer to it. */
  state: HandOverAnswer["state"] | undefined;
}

/** A comparison that has broken off is begun again after this time. Half a round. */
const RETRY_MS = 500;
/**
 * Time for a node that holds all stores to open one that it hears of. Some turns of the event loop.
 */
const OPENING_MS = 50;
/** An asker is forgotten after this time. Twice as long as `map.close` waits. */
const MAX_ASKER_MS = 2 * MINUTE_MS;

export class HandOverAnswers {
  readonly #parts: AntiEntropyParts;
  private readonly askers = new Map<string, Map<PeerId, Asker>>();
  private readonly due = new Deadlines<string>();

  constructor(parts: AntiEntropyParts) {
    this.#parts = parts;
  }

  get deadline(): Instant {
    return this.due.next;
  }

  onHandOver(question: HandOver, peer: PeerId, context: InputContext): void {
    const name = this.#parts.peers.nameOf(peer);
    const until = later(context.now, MAX_ASKER_MS);
    const { store } = question;
    this.forget(store, peer);
    const askers = this.askers.get(store) ?? new Map<PeerId, Asker>();
    this.askers.set(store, askers.set(peer, { question, name, until, state: undefined }));
    const isOpen = this.#parts.stores.get(store) !== undefined;
    this.due.set(store, later(context.now, isOpen ? RETRY_MS : OPENING_MS));
    if (isOpen) this.review(store, context);
    else notifyApplication(context, { type: "storeUnknown", store });
  }

  /** The store has changed. Tells the askers what is new for them. */
  review(store: string, context: InputContext): void {
    const askers = this.askers.get(store);
    if (askers === undefined) return;
    for (const [peer, asker] of askers) {
      const state = this.#stateFor(asker, context);
      if (state === asker.state) continue;
      asker.state = state;
      if (state === "refused") this.#redirect(peer, asker, context);
      context.effects.post(peer, {
        type: "handOverAnswer",
        store,
        ticket: asker.question.ticket,
        state,
      });
      if (state === "comparing") this.#compare(peer, asker, context);
      else if (state !== "searching") this.forget(store, peer);
    }
  }

  /** A peer no longer waits. */
  forget(store: string, peer: PeerId): void {
    const askers = this.askers.get(store);
    const asker = askers?.get(peer);
    if (askers === undefined || asker === undefined) return;
    this.#parts.stores.get(store)?.comparison.succession?.endPull(asker.name);
    askers.delete(peer);
    if (askers.size > 0) return;
    this.askers.delete(store);
    this.due.delete(store);
  }

  timeout(context: InputContext): void {
    const { now } = context;
    for (let store; (store = this.due.takeDue(now)) !== undefined;) {
      this.due.set(store, later(now, RETRY_MS));
      const search = this.#parts.stores.get(store)?.comparison.search;
      const isIdle = search !== undefined && (!search.isReceiving(now) || search.isStalled(now));
      for (const [peer, asker] of this.askers.get(store) ?? []) {
        if (!this.#parts.peers.has(peer)) this.forget(store, peer);
        else if (asker.state === "comparing" && isIdle) this.#compare(peer, asker, context);
      }
      this.review(store, context);
    }
  }

  #stateFor(
    { question, name, until, state }: Asker,
    { now }: InputContext,
  ): HandOverAnswer["state"] {
    const row = this.#parts.stores.get(question.store);
    const { search, succession } = row?.comparison ?? {};
    if (succession === undefined || row?.store.copies?.isEnding === true || now > until)
      return "refused";
    if (search?.isFull() === true) return "refused";
    if (search?.isOn() === true) return "searching";
    if (sameFingerprint(question, succession.fingerprint())) return "complete";
    return state === "comparing" && !succession.isPulling(name) ? "complete" : "comparing";
  }

  /** The asker may not have heard of a replica yet that this node lists. */
  #redirect(peer: PeerId, { question: { store, ticket } }: Asker, { effects }: InputContext): void {
    const { peers, replicas, stores } = this.#parts;
    const other = replicas.of(store).find((one) => one !== peer);
    if (other === undefined || stores.get(store) !== undefined) return;
    effects.post(peer, { type: "handOverHint", store, ticket, member: peers.nameOf(other) });
  }

  #compare(peer: PeerId, { question: { store }, name }: Asker, context: InputContext): void {
    const { stores, throttled, turn } = this.#parts;
    const words = stores.get(store)?.comparison.succession?.pull(name, turn(store, context));
    throttled.sendParts([{ store, step: 0, words }], peer, true, context.effects);
  }
}
