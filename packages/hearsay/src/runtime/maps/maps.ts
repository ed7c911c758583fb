/**
 * The maps, sets and counters that an application has opened.
 *
 *     node.map ──▶ Maps ──▶ HostedMaps ──▶ ready         MapWrites ──▶ machine ──▶ events ──▶ Maps ──▶ watchers
 *
 * A name has one kind. Opening it as another kind is an error; a node that shares it as another kind is reported.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import type { NodeEvent, Rng } from "../../kernel/index.ts";
import { checkStoreName, HostedMaps, KIND_NAMES, storeNameOf } from "../../replication/index.ts";
import type { MapEvent, KindNames } from "../../replication/index.ts";
import type { EventBuffer } from "../events/emitter.ts";
import type { Subsystem } from "../subsystems/subsystem.ts";
import type { ResolvedRingOptions } from "../ownership/ring-options.ts";
import { ReplicatedCounter } from "./counter.ts";
import { HeldMaps, MAX_MAPS } from "./held-maps.ts";
import { KindReports, describeKind } from "./kind-reports.ts";
import { ClosingMaps } from "./closing-maps.ts";
import { LastWrites } from "./last-writes.ts";
import type { LastWritesPorts } from "./last-writes.ts";
import { MapReports } from "./map-reports.ts";
import { unconfirmedParts } from "./map-troubles.ts";
import type { ResolvedMaps } from "./map-options.ts";
import { MapLookups } from "./map-lookups.ts";
import { MapUpdates } from "./map-updates.ts";
import type { UpdatedMap, UpdatingNode } from "./update-ports.ts";
import { MapWrites } from "./map-writes.ts";
import type { AskedWrite } from "./map-writes.ts";
import { checkWriteOptions } from "./write-options.ts";
import { ReplicatedMap } from "./map.ts";
import { OpenMap } from "./open-map.ts";
import type { AnyShared } from "./open-map.ts";
import { checkMapOptions } from "./open-options.ts";
import type { MapOptions } from "./open-options.ts";
import { ReplicatedSet } from "./set.ts";
import type { CloseOptions, MapView, SharedPorts } from "./shared-value.ts";
import type { Snapshots } from "./snapshots.ts";

export interface MapsPorts extends LastWritesPorts {
  readonly options: ResolvedMaps;
  readonly snapshots: Snapshots | undefined;
  readonly rng: Rng;
  readonly trouble: (error: HearsayError) => void;
  /** A map is ready; `from` is the node from which it has everything. */
  readonly ready: (map: string, from: string | undefined) => void;
  readonly undecodable: (map: string, key: string, error: unknown) => void;
  readonly onError: (error: unknown) => void;
  readonly buffer: EventBuffer;
}

const TWO_32 = 0x1_0000_0000;

export class Maps implements Subsystem {
  readonly #ports: MapsPorts;
  readonly #hosted: HostedMaps;
  readonly #writes: MapWrites;
  readonly #lastWrites: LastWrites;
  readonly #closing: ClosingMaps;
  readonly #reports: MapReports;
  readonly #kinds: KindReports;
  readonly #lookups: MapLookups;
  readonly #held: HeldMaps;
  /** By name in the cluster. */
  readonly #open = new Map<string, OpenMap>();
  #updates: MapUpdates | undefined;
  /** Why nothing more can be opened: the node stops, or has stopped. */
  #ended: Error | undefined;
  /** Whether the node has begun to hand on its maps. It confirms no write of others from then on. */
  #isEnding = false;

  constructor(ports: MapsPorts) {
    const { host, options, rng, trouble } = ports;
    this.#ports = ports;
    this.#hosted = new HostedMaps(host, {
      config: options.config,
      everyMs: options.snapshotEveryMs,
      replica: () => newReplica(rng),
    });
    this.#writes = new MapWrites(host, rng.below(TWO_32));
    this.#lastWrites = new LastWrites(ports, this.#writes);
    this.#closing = new ClosingMaps(ports, this.#hosted, this.#writes, this.#lastWrites);
    this.#reports = new MapReports(trouble, host.now);
    this.#kinds = new KindReports(trouble);
    this.#lookups = new MapLookups(ports, this.#hosted, (name) => this.#named(name) !== undefined);
    this.#held = new HeldMaps(ports, {
      open: this.#open,
      kinds: this.#kinds,
      named: (name) => this.#named(name),
      openAs: (kind, name) => this.#openAs(kind, name),
      evict: (open) => void this.#closing.drop(open.store, this.#remove(open), true),
    });
  }

  get clockOffMs(): number {
    return this.#reports.clocks.offMs;
  }

  /** Values can be updated by requests to the owners of their keys. */
  connect(node: UpdatingNode): void {
    this.#updates = new MapUpdates(node, (store) => this.#held.holdOwned(store));
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_KIND`, `ERR_QUEUE_FULL` */
  map<V>(name: string, options: MapOptions<V>): ReplicatedMap<V> {
    const { kind, own } = checkMapOptions(options);
    const { encoding, conflict, merge } = options;
    checkStoreName(kind, name);
    if (own !== undefined) this.#needUpdates();
    const known = this.#used(name);
    const isOfKind = conflict === undefined || conflict === known?.kind.label;
    if (known?.shared instanceof ReplicatedMap && isOfKind) {
      const map = known.shared as ReplicatedMap<V>;
      map.form({ encoding, merge });
      if (own !== undefined) this.#updates?.setPolicy(known.store, own);
      return map;
    }
    const make = (ports: SharedPorts): ReplicatedMap<V> => {
      return new ReplicatedMap<V>(name, { encoding, merge }, ports);
    };
    return this.#opened(kind, name, make, own);
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_KIND`, `ERR_QUEUE_FULL` */
  set(name: string): ReplicatedSet {
    const kind = KIND_NAMES.set;
    checkStoreName(kind, name);
    const known = this.#used(name)?.shared;
    if (known instanceof ReplicatedSet) return known;
    return this.#opened(kind, name, (ports) => new ReplicatedSet(name, ports));
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_KIND`, `ERR_QUEUE_FULL` */
  counter(name: string): ReplicatedCounter {
    const kind = KIND_NAMES.counter;
    checkStoreName(kind, name);
    const known = this.#used(name)?.shared;
    if (known instanceof ReplicatedCounter) return known;
    return this.#opened(kind, name, (ports) => new ReplicatedCounter(name, ports));
  }

  get snapshots(): Snapshots | undefined {
    return this.#ports.snapshots;
  }

  get stats(): Readonly<Record<"open" | "loading", number>> {
    const loading = [...this.#open.keys()].filter((store) => !this.#hosted.isReady(store));
    return { open: this.#open.size, loading: loading.length };
  }

  /** All open maps, sets and counters. */
  views(): MapView[] {
    return this.held().map((held) => held.view());
  }

  /** @internal */
  held(): { readonly name: string; view(): MapView }[] {
    return [...this.#open.values()].map(({ shared }) => shared);
  }

  /**
   * Whether this node, its snapshots or another member has a map, set or counter of this name. With `holdAll`, it is open then.
   * @throws HearsayError `ERR_STATE`
   */
  async has(name: string): Promise<boolean> {
    const store = await this.#lookups.find(name);
    if (store !== undefined) this.#held.heardOf(store);
    return store !== undefined || this.#named(name) !== undefined;
  }

  /** With `holdAll`, the node also opens the maps that have snapshots on this machine. */
  start(): void {
    this.#hosted.start();
    this.#held.start();
  }

  /** Takes the events of maps; false for any other event. */
  deliver(given: NodeEvent): boolean {
    if (given.type === "join") this.#hosted.joined();
    const event = given as MapEvent;
    switch (event.type) {
      case "mapChanged":
        this.#open.get(event.map)?.shared.deliver(event);
        this.#hosted.changed(event.map);
        return true;
      case "mapInStep":
      case "mapSearched":
      case "mapSearchEnded":
        this.#hosted.inStep(event.map);
        return true;
      case "mapLoaded":
        this.#hosted.changed(event.map);
        return true;
      case "mapKept":
        this.#writes.kept(event.ticket);
        return true;
      case "mapHandedOn":
        this.#lastWrites.handedOn(event.map, event);
        return true;
      case "storeUnknown":
        this.#held.heardOf(event.store);
        return true;
      case "storesListed":
        this.#lookups.listed();
        return true;
      default:
        return this.#reports.report(event);
    }
  }

  /**
   * Passes on the last writes. Resolves as soon as other nodes have confirmed them, and at the latest after `limitMs`, with the names
   * of the maps that still have unconfirmed writes. From now on, the node declines the offers of others.
   */
  handOn(limitMs: number): Promise<readonly string[]> {
    this.#isEnding = true;
    return this.#closing.all(this.#open, (store) => this.#lastWrites.handOnInTurn(store, limitMs));
  }

  /** The same, and with `isWhole` it waits for a successor of each map. Resolves with words for what is unconfirmed. @internal */
  async flushAll(ms: number, isWhole: boolean): Promise<string[]> {
    const handOver = (store: string): Promise<boolean> => this.#lastWrites.handOver(store, ms, ms);
    const both = [this.handOn(ms), isWhole ? this.#closing.all(this.#open, handOver) : []] as const;
    return unconfirmedParts(...(await Promise.all(both)));
  }

  /** Writes the last snapshots, before the node stops. No map can be opened afterwards. */
  async save(): Promise<void> {
    this.#ended ??= new HearsayError("ERR_STATE", "the node is stopping");
    this.#held.end();
    await this.#closing.finish();
    await new Promise<void>((resolve) => this.#hosted.end(resolve));
    await this.snapshots?.close();
  }

  /** @deprecated Use `handOn`. */
  async leaving(): Promise<void> {
    await this.handOn(1000);
  }

  /** @deprecated Use `handOn`, then `save`. */
  async flush(): Promise<void> {
    await this.handOn(250);
    await this.save();
  }

  close(error: Error): void {
    this.#ended = error;
    for (const open of this.#open.values()) open.close(error);
    this.#writes.close(error);
    this.#lastWrites.close();
    this.#lookups.close(error);
    this.#held.end();
  }

  #updated(store: string): UpdatedMap {
    const { host, rng } = this.#ports;
    const hosted = this.#hosted;
    return {
      store,
      host,
      ready: () => (hosted.isReady(store) ? host.store(store) : undefined),
      write: (key, value, ttlMs) => {
        const write: AskedWrite =
          value === undefined ? { type: "delete", key } : { type: "set", key, value, ttlMs };
        return this.#writes.write(store, write, checkWriteOptions(undefined));
      },
      save: (isUrgent) => hosted.changed(store, isUrgent),
      savedChanges: () => hosted.savedChanges(store),
      newReplica: () => newReplica(rng),
    };
  }

  /** The open value of this name, of any kind. */
  #named(name: string): OpenMap | undefined {
    for (const kind of Object.values(KIND_NAMES)) {
      const open = this.#open.get(storeNameOf(kind, name));
      if (open !== undefined) return open;
    }
    return undefined;
  }

  /** What a program asks for by this name: from now on it is no longer only held. */
  #used(name: string): OpenMap | undefined {
    const open = this.#named(name);
    if (open !== undefined) open.isHeld = false;
    return open;
  }

  #opened<S extends AnyShared>(
    kind: KindNames,
    name: string,
    make: (ports: SharedPorts) => S,
    policy?: ResolvedRingOptions,
  ): S {
    const known = this.#named(name);
    if (known !== undefined) {
      const message = `${JSON.stringify(name)} is open already, as ${describeKind(known.kind)}, and cannot be ${describeKind(kind)}`;
      const details = { expected: known.kind.label, received: kind.label };
      throw new HearsayError("ERR_KIND", message, details);
    }
    if (!this.#held.makeRoom()) {
      throw new HearsayError(
        "ERR_QUEUE_FULL",
        `${MAX_MAPS} maps, sets and counters are open already: close those that you no longer need`,
      );
    }
    const open = new OpenMap(name, kind, (one) => make(this.#portsOf(one, name)));
    this.#open.set(open.store, open);
    if (open.shared instanceof ReplicatedMap) {
      this.#updates?.opened(this.#updated(open.store), policy);
    }
    if (this.#ended !== undefined) {
      open.close(this.#ended);
      return open.shared;
    }
    const { store } = open;
    if (!this.#closing.cancel(store)) {
      this.#hosted.open(name, kind, (error) => this.#settle(store, error));
    } else if (this.#hosted.isReady(store)) this.#settle(store);
    this.#lastWrites.setEnding(store, this.#isEnding);
    for (const other of Object.values(KIND_NAMES)) {
      const isHeld =
        other !== kind && this.#ports.host.replicasOf(storeNameOf(other, name)).length > 0;
      if (isHeld) this.#kinds.differs(name, kind, other);
    }
    return open.shared;
  }

  /** A map is ready, or cannot be opened. */
  #settle(store: string, error?: Error): void {
    const open = this.#open.get(store);
    if (open === undefined) return;
    if (error === undefined)
      this.#ports.ready(open.shared.name, this.#ports.host.store(store)?.inStepWith);
    this.#updates?.ready(store);
    open.settle(error);
  }

  #close(open: OpenMap, options: CloseOptions): Promise<void> {
    return this.#closing.close(open.store, this.#remove(open), options);
  }

  /** Takes a map from the program. Returns the error for what still waits. */
  #remove(open: OpenMap): Error {
    this.#updates?.closed(open.store);
    this.#open.delete(open.store);
    const closed = new HearsayError("ERR_STATE", `${JSON.stringify(open.shared.name)} was closed`);
    open.close(closed);
    this.#held.retrySoon();
    return closed;
  }

  #portsOf(open: OpenMap, name: string): SharedPorts {
    const { undecodable, onError, buffer } = this.#ports;
    return {
      kind: open.kind.label,
      write: (asked, options) => this.#writes.write(open.store, asked, options),
      update: async (key, change, options) => {
        await this.#needUpdates().of(open.store).update(key, change, options);
      },
      read: (key, options) => this.#needUpdates().of(open.store).read(key, options),
      add: (key, amount, options) => this.#needUpdates().of(open.store).add(key, amount, options),
      store: () => this.#ports.host.store(open.store),
      holders: () => this.#ports.host.replicasOf(open.store),
      ready: () => open.ready,
      close: (options) => this.#close(open, options),
      undecodable: (key, error) => undecodable(name, key, error),
      onError,
      buffer,
    };
  }

  /** @throws HearsayError `ERR_STATE` */
  #needUpdates(): MapUpdates {
    if (this.#updates !== undefined) return this.#updates;
    const message = "updates need requests: remove the option `requests: false`";
    throw new HearsayError("ERR_STATE", message);
  }

  #openAs({ label }: KindNames, name: string): void {
    if (label === "set") this.set(name);
    else if (label === "counter") this.counter(name);
    else this.map(name, { conflict: label });
  }
}

function newReplica(rng: Rng): string {
  return `${rng.below(TWO_32).toString(36)}${rng.below(0x1_0000).toString(36)}`;
}
