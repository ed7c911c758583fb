/**
 * The map machine of one node. The test plays the directory and the peers, so no retry of another node can hide a missing message.
 * @module
 */
import { AntiEntropy } from "../../../anti-entropy/index.ts";
import type { AntiEntropyCommand, AntiEntropyMessage } from "../../../anti-entropy/index.ts";
import { RecordedEffects, Sfc32 } from "../../../../core/kernel/index.ts";
import type {
  DirectoryInput,
  DirectoryView,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  SessionEnd,
  SessionInput,
} from "../../../../core/kernel/index.ts";
import { LAST_WRITER } from "../kinds/last-writer.ts";
import type { AwaitedCopies, MapMutation } from "../map-events.ts";
import { mapMaker } from "../map-machine.ts";
import type { MapStore, MapStoreOptions } from "../map-store.ts";
import { Scene, setOf, STORE_CONFIG } from "./scene.ts";
import type { Node } from "./scene.ts";

type MessageOf<T> = Extract<AntiEntropyMessage, { type: T }>;

/** Its store is named `map`. Each peer is named by its number, and by default has a zone of its own. */
export class ScriptedReplica {
  readonly scene: Scene = new Scene();
  readonly machine: AntiEntropy;
  isSettled = true;
  isOneZone = false;
  suspects: number[] = [];
  #replicas: PeerId[];
  #members: PeerId[];
  #output: { readonly type: string; readonly to?: number }[] = [];
  readonly #rng = new Sfc32(1);
  readonly #effects = Object.assign(new RecordedEffects<AntiEntropyMessage>(), {
    signalDirectory: (input: DirectoryInput) => this.#output.push(input),
  });

  constructor(replicas: number[], members: number[] = replicas) {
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

  command(command: AntiEntropyCommand): this {
    this.machine.handle({ type: "command", command }, ...this.#context);
    return this;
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

  receive(peer: number, message: AntiEntropyMessage, isPosted = true): this {
    this.machine.handle({ type: "message", peer, message, isPosted } as never, ...this.#context);
    return this;
  }

  /** Answers the comparisons that this node has begun with a peer, until they end. */
  serve(peer: number, { comparison }: Node): this {
    for (let comparisons; (comparisons = this.sent("comparison")).length > 0;) {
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

  session(peer: number, type: SessionInput["type"], reason?: SessionEnd): this {
    this.machine.handleSession({ type, peer, reason } as SessionInput, ...this.#context);
    return this;
  }

  settle(): this {
    this.isSettled = true;
    this.machine.handleDirectory({ type: "settled", isFirst: false }, ...this.#context);
    return this;
  }

  /** A member opens or closes the store. */
  listed(peer: number, isOpen: boolean, hasFailed = false): this {
    this.#replicas = this.#replicas.filter((other) => other !== peer);
    if (isOpen) this.#replicas.push(peer as PeerId);
    const input = { type: "changed", kind: "store", names: ["map"], peer, isOpen, hasFailed };
    this.machine.handleDirectory(input as DirectoryInput, ...this.#context);
    return this;
  }

  up(peer: number): this {
    this.#members = [...this.#members, peer as PeerId];
    const signal = { type: "peerUp", peer } as NodeSignal;
    this.machine.handle({ type: "signal", signal }, ...this.#context);
    return this;
  }

  down(peer: number, reason: "left" | "failed"): this {
    this.#members = this.#members.filter((other) => other !== peer);
    const signal = { type: "peerDown", peer, reason } as NodeSignal;
    this.machine.handle({ type: "signal", signal }, ...this.#context);
    return this.#replicas.includes(peer as PeerId)
      ? this.listed(peer, false, reason === "failed")
      : this;
  }

  run(ms: number): this {
    const end = this.scene.now + ms;
    for (let steps = 0; this.machine.deadline <= end; steps++) {
      if (steps > 10_000) throw new Error("the deadline does not advance");
      this.scene.now = Math.max(this.scene.now, this.machine.deadline);
      this.machine.handle({ type: "timeout" }, ...this.#context);
    }
    this.scene.now = end;
    return this;
  }

  /** Removes and returns the messages and events of these types. */
  take(...types: string[]): { readonly type: string }[] {
    for (const effect of this.#effects.take()) {
      if (effect.type === "send" || effect.type === "post")
        this.#output.push({ ...effect.message, to: effect.peer });
      else this.#output.push(effect.type === "notify" ? effect.event : effect);
    }
    const taken = this.#output.filter(({ type }) => types.includes(type));
    this.#output = this.#output.filter(({ type }) => !types.includes(type));
    return taken;
  }

  sent<T extends AntiEntropyMessage["type"]>(type: T): (MessageOf<T> & { to: number })[] {
    return this.take(type) as (MessageOf<T> & { to: number })[];
  }

  /** Like `sent`, but returns the sorted receivers. */
  receivers(type: AntiEntropyMessage["type"]): number[] {
    return this.sent(type)
      .map(({ to }) => to)
      .sort((a, b) => a - b);
  }

  get #context(): [Instant, Sfc32, RecordedEffects<AntiEntropyMessage>] {
    return [this.scene.now as Instant, this.#rng, this.#effects];
  }
}
