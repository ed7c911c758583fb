/**
 * The map machine of one node. The test plays the directory and the peers, so no retry of another node can hide a missing message.
 * @module
 */
import { AntiEntropy } from "../../../anti-entropy/index.ts";
import type { AntiEntropyMessage } from "../../../anti-entropy/index.ts";
import { Scripted } from "../../../../core/composition/test/scripted.ts";
import type { DirectoryView, NodeEvent, PeerId, Peers } from "../../../../core/kernel/index.ts";
import { LAST_WRITER } from "../kinds/last-writer.ts";
import type { AwaitedCopies, MapMutation } from "../map-events.ts";
import { mapMaker } from "../map-machine.ts";
import type { MapStore, MapStoreOptions } from "../map-store.ts";
import { Scene, setOf, STORE_CONFIG } from "./scene.ts";
import type { Node } from "./scene.ts";

/** Its store is named `map`. Each peer is named by its number, and by default has a zone of its own. */
export class ScriptedReplica extends Scripted<AntiEntropy, NodeEvent, number> {
  readonly scene: Scene = new Scene();
  isSettled = true;
  isOneZone = false;
  suspects: number[] = [];
  #replicas: PeerId[];
  #members: PeerId[];
  protected override clock = this.scene;

  constructor(replicas: number[], members: number[] = replicas) {
    super();
    this.#replicas = replicas as PeerId[];
    this.#members = members as PeerId[];
    const directory: DirectoryView = {
      zone: "own",
      zoneOf: (peer) => (this.isOneZone ? "own" : String(peer)),
      distanceTo: Number,
      hasOthers: true,
      isComplete: true,
      unheard: [],
      members: { [Symbol.iterator]: () => this.#members.values() },
      membersWith: () => this.#replicas,
      names: () => ["map"],
      member: (name) => this.#members.find((peer) => String(peer) === name),
      isSettled: () => this.isSettled,
    };
    const peers = {
      has: () => true,
      understands: () => true,
      channelsOf: () => 0,
      nameOf: String,
      addressOf: String,
    };
    const sample = (): PeerId[] => this.#members.filter((peer) => !this.suspects.includes(peer));
    this.machine = new AntiEntropy({
      name: "me",
      directory,
      peers: peers as unknown as Peers,
      sampler: { size: members.length, sample },
      make: mapMaker("me"),
      epoch: this.scene.turn.wallMs / 1000,
    });
  }

  get store(): MapStore {
    return this.machine.store("map") as MapStore;
  }

  open(given: Partial<MapStoreOptions> = {}, store = "map"): this {
    const options = { ...STORE_CONFIG, replica: "me", ...given };
    return this.command({ type: "open", id: 0, store, kind: LAST_WRITER.name, options });
  }

  search(doubts: { hasUnreached?: boolean; isUnread?: boolean } = {}): this {
    return this.open({ searches: true }).command({
      type: "search",
      id: 0,
      store: "map",
      ...doubts,
    });
  }

  close(): this {
    return this.command({ type: "close", id: 0, store: "map" });
  }

  mutate(mutation: MapMutation, store = "map"): this {
    return this.command({ type: "mutate", id: 0, store, mutation, wallMs: this.scene.turn.wallMs });
  }

  set(key: string, awaited?: AwaitedCopies): this {
    return this.mutate(setOf(key, { awaited }));
  }

  ending(isEnding = true): this {
    return this.mutate({ type: "ending", isEnding });
  }

  /** Answers the comparisons that this node has begun with a peer, until they end. */
  serve(peer: number, { comparison }: Node): this {
    for (let comparisons; (comparisons = this.takeSent("comparison")).length > 0;) {
      for (const part of comparisons.flatMap(({ to, parts }) => (to === peer ? parts : []))) {
        const payload = comparison.answer(part.payload as Uint8Array, this.scene.turn);
        if (payload)
          this.receive(peer, {
            type: "comparison",
            parts: [{ ...part, step: part.step + 1, payload }],
          });
      }
    }
    return this;
  }

  settle(): this {
    this.isSettled = true;
    return this.fromDirectory({ type: "settled", isFirst: false });
  }

  /** A member opens or closes the store. */
  listed(peer: number, isOpen: boolean, hasFailed = false): this {
    this.#replicas = this.#replicas.filter((other) => other !== peer);
    if (isOpen) this.#replicas.push(peer as PeerId);
    const change = { names: ["map"], peer: peer as PeerId, isOpen, hasFailed };
    return this.fromDirectory({ type: "changed", kind: "store", ...change });
  }

  override up(peer: number): this {
    this.#members = [...this.#members, peer as PeerId];
    return super.up(peer);
  }

  override down(peer: number, reason: "left" | "failed"): this {
    this.#members = this.#members.filter((other) => other !== peer);
    super.down(peer, reason);
    return this.#replicas.includes(peer as PeerId)
      ? this.listed(peer, false, reason === "failed")
      : this;
  }

  /** Removes the messages of one type, and returns their sorted receivers. */
  receivers(type: AntiEntropyMessage["type"]): number[] {
    return this.takeSent(type)
      .map(({ to }) => to)
      .sort((a, b) => a - b);
  }
}
