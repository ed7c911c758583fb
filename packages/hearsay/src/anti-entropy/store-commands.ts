/**
 * Performs the application's commands for one store, and reports their outcome.
 * @module
 */
import { HearsayError, NO_PEER } from "../kernel/index.ts";
import type { PeerId, Peers, PeerSampler, Rng } from "../kernel/index.ts";
import type { Changes } from "./changes.ts";
import type { HostedStores } from "./hosted-stores.ts";
import type { ListedHolders } from "./listed-holders.ts";
import { notifyApplication } from "./moment.ts";
import type { Moment } from "./moment.ts";
import type { Searches } from "./searches.ts";
import type { AntiEntropyCommand, StoreSpec, StoreTurn } from "./store.ts";
import type { Talks } from "./talks.ts";

interface StoreCommandsParts {
  readonly peers: Peers;
  /** The unlisted members. */
  readonly sampler: PeerSampler;
  readonly stores: HostedStores;
  readonly holders: ListedHolders;
  readonly changes: Changes;
  readonly searches: Searches;
  readonly talks: Talks;
  turn(store: string, moment: Moment): StoreTurn;
  startRounds(moment: Moment): void;
}

export class StoreCommands {
  readonly #parts: StoreCommandsParts;

  constructor(parts: StoreCommandsParts) {
    this.#parts = parts;
  }

  open({ id, store, kind, options }: { readonly id: number } & StoreSpec, moment: Moment): void {
    const { stores, holders, searches, changes, startRounds } = this.#parts;
    this.#attempt(id, store, moment, () => {
      const isNew = stores.get(store) === undefined;
      stores.open({ store, kind, options });
      if (isNew) holders.declare(store, true, moment);
      searches.opened(store);
      startRounds(moment);
      notifyApplication(moment, { type: "storeOpened", id, store });
      changes.opened(store, moment);
    });
  }

  close(id: number, store: string, moment: Moment): void {
    const { stores, holders, changes, searches } = this.#parts;
    stores.close(store);
    holders.declare(store, false, moment);
    changes.closed(store);
    searches.closed(store);
    notifyApplication(moment, { type: "storeClosed", id, store });
  }

  mutate(
    { id, store, mutation }: Extract<AntiEntropyCommand, { readonly type: "mutate" }>,
    moment: Moment,
  ): void {
    const { stores, changes, turn } = this.#parts;
    this.#attempt(id, store, moment, () => {
      const row = stores.find(store);
      const delta = row.store.mutate(mutation, turn(store, moment));
      const wanted = row.store.copies?.wanted;
      const told = delta === undefined ? 0 : changes.start(store, delta, wanted, moment);
      notifyApplication(moment, { type: "mutated", id, store, told });
    });
  }

  reconcile(
    {
      id,
      store,
      peers = 1,
      peer: named,
    }: Extract<AntiEntropyCommand, { readonly type: "reconcile" }>,
    moment: Moment,
  ): void {
    const { stores, talks } = this.#parts;
    this.#attempt(id, store, moment, () => {
      const row = stores.find(store);
      const isNamed = named !== undefined && this.#parts.peers.has(named);
      const chosen = isNamed ? [named] : this.#draw(store, peers, moment.rng);
      for (const peer of chosen) talks.begin([row], peer, moment);
      notifyApplication(moment, { type: "reconciling", id, store, peers: chosen.length });
    });
  }

  search(id: number, store: string, moment: Moment): void {
    this.#parts.searches.begin(store, moment);
    this.#parts.changes.settled(moment);
    notifyApplication(moment, { type: "reconciling", id, store, peers: 0 });
  }

  /** Some holders of a store; unlisted members if too few are listed. */
  #draw(store: string, count: number, rng: Rng): PeerId[] {
    const { holders, sampler } = this.#parts;
    const listed = [...holders.of(store)];
    while (listed.length > count) listed.splice(rng.below(listed.length), 1);
    return listed.concat(sampler.sample(count - listed.length, NO_PEER, rng));
  }

  /** An error of the caller is reported to the caller; nothing has changed then. */
  #attempt(id: number, store: string, moment: Moment, act: () => void): void {
    try {
      act();
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      const { code, message } = error;
      notifyApplication(moment, { type: "storeRefused", id, store, code, message });
    }
  }
}
