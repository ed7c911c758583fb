/**
 * Feeds `MissingReplicas` from the directory and from sync responses.
 * @see missing-replicas.ts
 * @module
 */
import type { DirectoryInput, Instant, PeerId, Peers } from "../../core/kernel/index.ts";
import type { HostedStores } from "./hosted-stores.ts";
import type { MissingReplica, SyncResponse } from "./messages.ts";
import { MissingReplicas } from "./missing-replicas.ts";
import type { MayRun } from "./missing-replicas.ts";
import type { ListedReplicas } from "./replicas.ts";
import { MAX_MISSING } from "./wire.ts";

/** See `AntiEntropyParts`. */
interface Parts {
  readonly name: string;
  readonly peers: Peers;
  readonly replicas: ListedReplicas;
  readonly stores: HostedStores;
  members(): PeerId[];
}

export class Doubts {
  readonly missing: MissingReplicas;
  readonly #parts: Parts;

  constructor(parts: Parts, mayRun: MayRun) {
    const isLive = (name: string): boolean => parts.replicas.named(name) !== undefined;
    this.missing = new MissingReplicas(parts.name, isLive, mayRun);
    this.#parts = parts;
  }

  onDirectory(input: DirectoryInput, now: Instant): void {
    if (input.type === "declare" && input.kind === (input.isOpen ? "idle" : "store"))
      this.missing.uncover(input.name);
    if (input.type !== "changed" || input.kind !== "store") return;
    const { peers, replicas } = this.#parts;
    const { peer, names, isOpen, hasFailed } = input;
    const idle = new Set(input.idle);
    for (const store of names) {
      if (isOpen) this.missing.onFound(store, peers.nameOf(peer));
      else if (hasFailed !== true) this.missing.onReported(store);
      else {
        const isOrphaned = !this.#hasCopy(store) && replicas.of(store).length === 0;
        if (isOrphaned || !idle.has(store))
          this.missing.add(store, this.#recordOf(peer, this.#isInUse(store)), now, isOrphaned);
      }
    }
  }

  onSyncResponse({ store, state, missing = [] }: SyncResponse, peer: PeerId, now: Instant): void {
    const { peers, replicas, stores } = this.#parts;
    if (state !== "complete") this.missing.onFound(store, peers.nameOf(peer));
    const own = stores.get(store)?.store;
    if (own === undefined) return;
    const isInUse = this.#isInUse(store);
    const isSource = (): boolean =>
      state === "complete" && own.isSpare !== true && replicas.used(store).includes(peer);
    const inherits = (name: string): boolean | undefined =>
      isSource() ? !missing.some((one) => one.name === name && !one.isCovered) : undefined;
    // A copy that is in use is no new copy, so it adopts nothing.
    if (!isInUse) this.missing.adopt(store, missing, inherits, now);
  }

  /**
   * Returns the records that accompany a copy. They include suspects, because a new member does not
   * learn of those.
   */
  toTell(store: string, now: Instant): MissingReplica[] | undefined {
    const suspects = this.suspectedUsers(store).map((peer) => this.#recordOf(peer, false));
    const all = [...suspects, ...this.missing.of(store, now)].slice(0, MAX_MISSING);
    return all.length > 0 ? all : undefined;
  }

  /** Returns the suspected members that use a store, if this node's copy would not cover them. */
  suspectedUsers(store: string): PeerId[] {
    const { replicas, members } = this.#parts;
    const users = this.#isInUse(store) ? [] : replicas.used(store);
    const alive = new Set(users.length === 0 ? [] : members());
    return users.filter((peer) => !alive.has(peer));
  }

  /** Returns the live members whose copies may be ahead of all spares. */
  writers(store: string): readonly PeerId[] {
    const { replicas } = this.#parts;
    const returned = this.missing.returned(store).flatMap((name) => replicas.named(name) ?? []);
    const used = replicas.used(store);
    return returned.length === 0 ? used : [...new Set([...used, ...returned])];
  }

  /** A store that still searches for its contents is no replica, even if it is a spare. */
  #hasCopy(store: string): boolean {
    const row = this.#parts.stores.get(store);
    return row !== undefined && row.comparison.search?.isActive() !== true;
  }

  /** Whether a program uses this node's copy, and has finished opening it. */
  #isInUse(store: string): boolean {
    const { stores, replicas } = this.#parts;
    if (stores.get(store)?.store.isSpare === true) return false;
    return this.#hasCopy(store) && !replicas.isIdleHere(store);
  }

  #recordOf(peer: PeerId, isCovered: boolean): MissingReplica {
    const { peers } = this.#parts;
    return { name: peers.nameOf(peer), address: peers.addressOf(peer), ageMs: 0, isCovered };
  }
}
