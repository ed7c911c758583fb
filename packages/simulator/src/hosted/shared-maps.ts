/**
 * The map that the nodes of a scenario share. As with `createNode`, a replica finds the other
 * replicas in the directory, and requests its initial copy from them.
 *
 *     start ──▶ HostedMaps ──▶ NodeMapHost ──▶ world
 *     kill  ──▶ a snapshot, as it would be in a file
 *
 * @module
 */
import type { AntiEntropy } from "../../../hearsay/src/gossip/anti-entropy/index.ts";
import { encodeUtf8 } from "../../../hearsay/src/core/codec/index.ts";
import { FIRST_JOIN_MS } from "../../../hearsay/src/gossip/bootstrap/api/readiness.ts";
import type { PNCounter } from "../../../hearsay/src/gossip/crdt/index.ts";
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { DirectoryView, NodeEvent, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import {
  HostedMaps,
  kindOf,
  mapMachine,
  mutationOf,
  NodeMapHost,
  readMapSnapshot,
  storeNameOf,
  writeMapSnapshot,
} from "../../../hearsay/src/gossip/maps/protocol/index.ts";
import type {
  KindLabel,
  LastWriterMap,
  MapEvent,
  MapKind,
  MapMutation,
  MapNode,
  MapSnapshots,
  MapStore,
  MapStoreConfig,
  ObservedRemoveMap,
} from "../../../hearsay/src/gossip/maps/protocol/index.ts";
import type { PartChecker } from "../checkers/checker.ts";
import { Convergence } from "../checkers/convergence.ts";
import { Counts } from "../checkers/counts.ts";
import { KeptValues } from "../checkers/kept-values.ts";
import { cancellable } from "../time/timeline.ts";
import type { NodeContext } from "../world/node-spec.ts";
import type { World } from "../world/world.ts";

/** Checks the guarantees of a map. */
export interface MapChecker extends PartChecker {
  started(node: string): void;
  /** Checks an event of a node, and describes the violation, if any. */
  event(node: string, event: NodeEvent): string | undefined;
  /** Describes what is wrong with the maps of the live nodes after the faults have ended. */
  differences(live: readonly string[]): string[];
  /** Returns a summary of the contents of a live node's map. */
  contents(live: readonly string[]): string;
}

/** The name of the single map that all nodes open. */
const MAP = "map";

/**
 * The time between two readings of a node's wall clock. This constant and the next two are the
 * defaults of a real node.
 */
const CLOCK_MS = 5000;
const PACKET_BYTES = 1200;
const CONFIG: MapStoreConfig = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: 86_400_000 };

export class SharedMaps {
  readonly #kind: MapKind;
  /** The name of the store in the cluster. */
  readonly #store: string;
  /** The anti-entropy state machine of each node's latest process. */
  readonly #machines = new Map<string, AntiEntropy>();
  readonly #processIds = new Map<string, number>();
  readonly #directories = new Map<string, DirectoryView>();
  readonly #hosted = new Map<string, HostedMaps>();
  readonly #hosts = new Map<string, NodeMapHost>();
  #world: World | undefined;
  #ids = 0;

  constructor(kind: KindLabel) {
    this.#kind = kindOf(kind);
    this.#store = storeNameOf(this.#kind, MAP);
  }

  /** Sets the world in which the nodes run. It is called before the first node starts. */
  began(world: World): void {
    this.#world = world;
  }

  tenant(
    node: string,
    context: NodeContext,
    { sampler }: Membership,
    directory: DirectoryView,
  ): Tenant {
    const { name, peers } = context;
    const epoch = Math.max(0, context.epoch);
    const machine = mapMachine({ name, peers, sampler, epoch, directory }, {}, PACKET_BYTES);
    this.#machines.set(node, machine);
    this.#directories.set(node, directory);
    return machine;
  }

  /**
   * Called when a process of a node starts. `kept` is the snapshot that an earlier process saved.
   */
  started(node: string, kept: Uint8Array | undefined): void {
    const processId = (this.#processIds.get(node) ?? 0) + 1;
    this.#processIds.set(node, processId);
    const host = new NodeMapHost<MapSnapshots>(this.#nodeOf(node, processId), {
      read: (store, done) => done(kept === undefined ? "none" : readMapSnapshot(store, kept).saved),
    });
    this.#hosts.set(node, host);
    const maps = new HostedMaps(host, {
      config: CONFIG,
      replica: () => `${node}.${processId}`,
      everyMs: CLOCK_MS,
      isNodeReady: () => this.#directories.get(node)?.hasOthers === true,
      maxJoinMs: FIRST_JOIN_MS,
    });
    this.#hosted.set(node, maps);
    maps.open(MAP, this.#kind);
    host.after(0, () => maps.start());
  }

  /**
   * Forwards the events that a map waits for while it opens. They are forwarded after the step that
   * emitted them.
   */
  event(node: string, event: NodeEvent): void {
    const [host, maps] = [this.#hosts.get(node), this.#hosted.get(node)];
    if (host === undefined || maps === undefined) return;
    if (event.type === "join") host.after(0, () => maps.joined());
    const { type } = event as MapEvent;
    if (type === "mapLoading") maps.loading(this.#store);
    if (type === "mapInStep" || type === "mapSearched" || type === "mapSearchEnded") {
      host.after(0, () => maps.markSynchronized(this.#store));
    }
  }

  /** Whether a node's map has its initial copy, and the other nodes list the node as a replica. */
  isReady(node: string): boolean {
    const isListed = this.#directories.get(node)?.isSettled("store", this.#store) === true;
    return isListed && this.#hosted.get(node)?.isReady(this.#store) === true;
  }

  /** Returns the snapshot that the node's process would leave behind if it exited now. */
  kept(node: string): Uint8Array | undefined {
    const store = this.storeOf(node);
    return store && concatenated([...writeMapSnapshot(store, 0)]);
  }

  /** For a set, `key` is the element. For a counter, `value` is the number to add. */
  set(node: string, key: string, value: string): void {
    if (this.#kind.label === "counter") {
      const amount = Number(value);
      if (Number.isSafeInteger(amount))
        return this.#mutate(node, { type: "add", amount, awaited: undefined });
      throw new HearsayError("ERR_STATE", `a counter changes only by whole numbers, got ${value}`);
    }
    this.#mutate(node, { type: "set", key, value: encodeUtf8(value), awaited: undefined });
  }

  delete(node: string, key: string): void {
    if (this.#kind.label === "counter") {
      throw new HearsayError("ERR_STATE", "a counter has no keys to delete");
    }
    this.#mutate(node, { type: "delete", key, awaited: undefined });
  }

  /** Returns the map of a node's latest process. */
  storeOf(node: string): MapStore | undefined {
    return this.#machines.get(node)?.store(this.#store) as MapStore | undefined;
  }

  /** The checker for this kind of map. */
  checker(): MapChecker {
    const storeOf = (node: string): unknown => this.storeOf(node);
    switch (this.#kind.label) {
      case "last-writer-wins":
        return new Convergence(storeOf as (node: string) => MapStore<LastWriterMap> | undefined);
      case "observed-remove":
      case "set":
        return new KeptValues(storeOf as (node: string) => MapStore<ObservedRemoveMap> | undefined);
      case "counter":
        return new Counts(storeOf as (node: string) => MapStore<PNCounter> | undefined);
    }
  }

  #mutate(node: string, mutation: MapMutation): void {
    const host = this.#hosts.get(node);
    if (host === undefined) throw new Error(`BUG: ${node} has not started`);
    host.command(mutationOf(host, this.#store, mutation));
  }

  /**
   * Creates the `MapNode` for one process of a node. Its commands take effect immediately, and its
   * timers stop firing when the process exits.
   */
  #nodeOf(node: string, processId: number): MapNode {
    const world = this.#world;
    if (world === undefined) throw new Error("BUG: no world yet");
    const send: MapNode["send"] = (command) => world.command(node, "antiEntropy", command);
    const after: MapNode["after"] = (ms, callback) => {
      const timer = cancellable(() => {
        if (this.#processIds.get(node) === processId && world.isAlive(node)) callback();
      });
      world.after(ms, timer.due);
      return timer.cancel;
    };
    return {
      now: () => world.clockOf(node),
      wallMs: () => world.wallMsOf(node),
      after,
      nextTurn: after.bind(undefined, 0),
      machine: () => this.#machines.get(node),
      send,
      ask: (command, done) => {
        send(command(++this.#ids));
        done();
      },
    };
  }
}

function concatenated(pieces: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}
