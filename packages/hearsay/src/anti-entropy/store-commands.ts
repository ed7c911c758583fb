/**
 * Performs the application's commands for one store, and reports their outcome.
 * @module
 */
import { HearsayError, NO_PEER } from "../kernel/index.ts";
import type { PeerId, Peers, PeerSampler, Rng } from "../kernel/index.ts";
import type { Changes } from "./changes.ts";
import type { HandOvers } from "./hand-overs.ts";
import type { HostedStores } from "./hosted-stores.ts";
import type { ListedReplicas } from "./listed-replicas.ts";
import { notifyApplication } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { Searches } from "./searches.ts";
import type { AntiEntropyCommand, StoreSpec, StoreTurn } from "./store.ts";
import type { HandOverAnswers } from "./hand-over-answers.ts";
import type { Comparisons } from "./comparisons.ts";

interface StoreCommandsParts {
  readonly peers: Peers;
  /** The unlisted members. */
  readonly sampler: PeerSampler;
  readonly stores: HostedStores;
  readonly replicas: ListedReplicas;
  readonly changes: Changes;
  readonly searches: Searches;
  readonly comparisons: Comparisons;
  readonly handOvers: HandOvers;
  readonly handOverAnswers: HandOverAnswers;
  turn(store: string, context: InputContext): StoreTurn;
  startRounds(context: InputContext): void;
}

export class StoreCommands {
  readonly #parts: StoreCommandsParts;

  constructor(parts: StoreCommandsParts) {
    this.#parts = parts;
  }

  open(
    { id, store, kind, options }: { readonly id: number } & StoreSpec,
    context: InputContext,
  ): void {
    const { stores, replicas, searches, changes, startRounds } = this.#parts;
    this.#attempt(id, store, context, () => {
      const isNew = stores.get(store) === undefined;
      stores.open({ store, kind, options });
      if (isNew) replicas.declare(store, true, context);
      searches.opened(store);
      startRounds(context);
      notifyApplication(context, { type: "storeOpened", id, store });
      changes.opened(store, context);
    });
  }

  close(id: number, store: string, context: InputContext): void {
    const { stores, replicas, changes, searches } = this.#parts;
    stores.close(store);
    replicas.declare(store, false, context);
    changes.closed(store);
    searches.closed(store);
    this.#review(store, context);
    notifyApplication(context, { type: "storeClosed", id, store });
  }

  mutate(
    { id, store, mutation }: Extract<AntiEntropyCommand, { readonly type: "mutate" }>,
    context: InputContext,
  ): void {
    const { stores, changes, turn } = this.#parts;
    this.#attempt(id, store, context, () => {
      const row = stores.find(store);
      const wasEnding = row.store.copies?.isEnding;
      const delta = row.store.mutate(mutation, turn(store, context));
      const wanted = row.store.copies?.wanted;
      const told = delta === undefined ? 0 : changes.start(store, delta, wanted, context);
      if (row.store.copies?.isEnding !== wasEnding) this.#review(store, context);
      notifyApplication(context, { type: "mutated", id, store, told });
    });
  }

  reconcile(
    {
      id,
      store,
      peers = 1,
      peer: named,
    }: Extract<AntiEntropyCommand, { readonly type: "reconcile" }>,
    context: InputContext,
  ): void {
    const { stores, comparisons } = this.#parts;
    this.#attempt(id, store, context, () => {
      const row = stores.find(store);
      const isNamed = named !== undefined && this.#parts.peers.has(named);
      const chosen = isNamed ? [named] : this.#draw(store, peers, context.rng);
      for (const peer of chosen) comparisons.begin([row], peer, context);
      notifyApplication(context, { type: "reconciling", id, store, peers: chosen.length });
    });
  }

  search(id: number, store: string, context: InputContext): void {
    this.#parts.searches.begin(store, context);
    this.#parts.changes.settled(context);
    notifyApplication(context, { type: "reconciling", id, store, peers: 0 });
  }

  /** A store is closed, has begun to end, or stays after all. */
  #review(store: string, context: InputContext): void {
    this.#parts.handOvers.review(store, context);
    this.#parts.handOverAnswers.review(store, context);
  }

  /** Some replicas of a store; unlisted members if too few are listed. */
  #draw(store: string, count: number, rng: Rng): PeerId[] {
    const { replicas, sampler } = this.#parts;
    const listed = [...replicas.of(store)];
    while (listed.length > count) listed.splice(rng.below(listed.length), 1);
    return listed.concat(sampler.sample(count - listed.length, NO_PEER, rng));
  }

  /** An error of the caller is reported to the caller; nothing has changed then. */
  #attempt(id: number, store: string, context: InputContext, act: () => void): void {
    try {
      act();
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      const { code, message } = error;
      notifyApplication(context, { type: "storeRefused", id, store, code, message });
    }
  }
}
