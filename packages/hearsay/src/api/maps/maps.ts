/**
 * The maps, sets and counters that an application has opened.
 *
 *     node.map ──▶ Maps ──▶ HostedMaps ──▶ ready         MapWrites ──▶ machine ──▶ events ──▶ Maps ──▶ watchers
 *
 * A name has one kind. Opening it as another kind is an error; a node that shares it as another kind is reported.
 * @module
 */
import {
  HearsayError,
  Latch,
  LazyMap,
  optionError,
  OUTAGE_MS,
  SECOND_MS,
  Waiters,
  within,
} from "../../core/kernel/index.ts";
import type { NodeEvent, Rng } from "../../core/kernel/index.ts";
import {
  readStoreName,
  checkStoreName,
  HostedMaps,
  KIND_NAMES,
  storeNameOf,
} from "../../protocols/maps/replication/index.ts";
import type { MapEvent, KindNames } from "../../protocols/maps/replication/index.ts";
import type { EventBuffer } from "../events/emitter.ts";
import type { Subsystem } from "../runtime/subsystem.ts";
import { noop } from "../noop.ts";
import type { Readiness } from "../runtime/readiness.ts";
import { resolveRingOptions } from "../options/ring-options.ts";
import type { ResolvedRingOptions } from "../options/ring-options.ts";
import { ReplicatedCounter } from "./counter.ts";
import { ClosingMaps, deadlineAfter } from "./closing-maps.ts";
import type { ClosingPorts } from "./closing-maps.ts";
import { DurableMaps } from "./durable-maps.ts";
import type { DurablePorts } from "./durable-maps.ts";
import {
  describeKind,
  leftError,
  MapReports,
  shownName,
  untransferredPart,
} from "./map-reports.ts";
import type { ResolvedMaps } from "../options/map-options.ts";
import { MapUpdates } from "./map-updates.ts";
import type { KeyUpdates, UpdatingNode } from "./own-updates.ts";
import { MapWrites } from "./map-writes.ts";
import type { CloseOptions } from "./write-options.ts";
import { ReplicatedMap } from "./map.ts";
import { OldRings } from "./old-rings.ts";
import { MAP_OPTIONS } from "./open-options.ts";
import type { MapOptions } from "./open-options.ts";
import { ReplicatedSet } from "./set.ts";
import type { MapView, SharedPorts } from "./shared-value.ts";
import type { Snapshots } from "./snapshots.ts";
import type { Calls } from "../calls/calls.ts";

export interface MapsPorts extends ClosingPorts {
  /** @internal */
  readonly calls: Calls;
  readonly options: ResolvedMaps;
  readonly snapshots: Snapshots | undefined;
  /** The node, if it has a database. */
  readonly durableNode: DurablePorts["node"] | undefined;
  readonly soon?: DurablePorts["soon"];
  readonly rng: Rng;
  readonly readiness: ClosingPorts["readiness"] &
    Pick<Readiness, "by" | "ready" | "contacted" | "maxJoinMs" | "hasUnreached">;
  readonly trouble: (error: HearsayError) => void;
  /** A map is ready; `from` is the node from which it has everything. */
  readonly ready: (map: string, from: string | undefined) => void;
  readonly undecodable: (map: string, key: string, error: unknown) => void;
  readonly onError: (error: unknown) => void;
  readonly buffer: EventBuffer;
}

/** Whether a shutdown only begins the hand-overs, or awaits them. During the last ones, writes are refused. @internal */
export type MapFlush = "begin" | "await" | "last";

/** What an application holds, whatever its type. */
type AnyShared = Pick<ReplicatedMap, "name" | "view" | "deliver" | "end"> &
  Partial<Pick<ReplicatedMap, "validating">>;

interface OpenMap {
  readonly kind: KindNames;
  /** Its name in the cluster. */
  readonly store: string;
  readonly shared: AnyShared;
  ready: Latch;
  isDurable: boolean;
  /** The updates of a durable map with `forwardUpdates`. */
  forwarding?: KeyUpdates;
  /** Whether it is open only because of `holdAll`. Only such maps are evicted. */
  isHeld: boolean;
}

/**
 * Open maps, sets and counters; the default of `maxStores`. More are refused with `ERR_QUEUE_FULL`,
 * and further maps of other nodes are not opened.
 */
export const MAX_MAPS = 1024;
/** How often `has` checks whether the node has joined its cluster. */
const POLL_MS = 50;
const TWO_32 = 0x1_0000_0000;

export class Maps implements Subsystem {
  readonly #ports: MapsPorts;
  readonly #hosted: HostedMaps;
  readonly #writes: MapWrites;
  readonly #closing: ClosingMaps;
  readonly #reports: MapReports;
  /** `undefined` without a database. */
  readonly #durable: DurableMaps | undefined;
  /** Calls of `has` that wait for the directory. */
  readonly #listed = new Waiters();
  /** Rejects when the node has stopped. */
  readonly #closed = new Latch();
  /** By name in the cluster. */
  readonly #open = new LazyMap<string, OpenMap>();
  #updates: MapUpdates | undefined;
  #oldRings: OldRings | undefined;
  /** Why nothing more can be opened: the node stops, or has stopped. */
  #ended: Error | undefined;
  #cancelListing: (() => void) | undefined;
  #cancelRetry: (() => void) | undefined;

  constructor(ports: MapsPorts) {
    const { host, options, rng, trouble, readiness } = ports;
    this.#ports = ports;
    this.#hosted = new HostedMaps(host, {
      config: options.config,
      everyMs: options.snapshotEveryMs,
      replica: () => newReplica(rng),
      isNodeReady: () => readiness.by !== undefined && readiness.by !== "alone",
      hasNodeGivenUp: () => readiness.by === "alone",
      maxJoinMs: readiness.maxJoinMs,
      hasUnreached: () => readiness.hasUnreached,
    });
    this.#writes = new MapWrites(host, rng.below(TWO_32));
    this.#closing = new ClosingMaps(ports, this.#hosted, this.#writes);
    this.#reports = new MapReports(trouble, host.now, ports.snapshots);
    this.#durable =
      ports.durableNode &&
      new DurableMaps({
        node: ports.durableNode,
        soon: ports.soon,
        host,
        hosted: this.#hosted,
        config: options.config,
        contacted: () => readiness.contacted(),
        joined: () => this.#joined(),
        oldRings: () => this.#oldRings,
        isNodeEnding: () => this.#closing.isNodeEnding,
        ready: (map, error) => this.#settleDurable(map, error),
        changed: (event) => this.#open.get(event.map)?.shared.deliver(event),
        heardOf: (map) => this.#heardOfDurable(map),
      });
  }

  get clockOffMs(): number {
    return this.#reports.clockOffMs;
  }

  /** Values can be updated by requests to the owners of their keys. */
  connect(node: UpdatingNode): void {
    this.#updates = new MapUpdates(node, this.#ports.host, this.#hosted);
    this.#oldRings = new OldRings(node, this.#updates);
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_KIND`, `ERR_QUEUE_FULL` */
  map<V>(name: string, options: MapOptions<V>): ReplicatedMap<V> {
    const checked = MAP_OPTIONS.resolve(options);
    const kind = KIND_NAMES[checked.conflict];
    const own = checked.policy && resolveRingOptions({ policy: checked.policy });
    const { encoding, conflict, merge } = options;
    checkStoreName(kind, name);
    const { durable } = checked;
    if (durable === true && this.#durable === undefined) {
      const message = `durable: map ${JSON.stringify(name)} needs a database. Create the node with the option database, such as postgres(pool) from "hearsay/postgres"`;
      throw new HearsayError("ERR_OPTION", message, { option: "durable", received: true });
    }
    if (own !== undefined) this.#needUpdates();
    if (durable === true) this.#makeHeldDurable(name);
    const known = this.#used(name);
    const isOfKind = (conflict === undefined && durable !== true) || kind === known?.kind;
    if (known?.shared instanceof ReplicatedMap && isOfKind) {
      const map = known.shared as ReplicatedMap<V>;
      if (durable !== undefined && durable !== known.isDurable) {
        throw optionError("durable", `${known.isDurable}, with which the map was opened`, durable);
      }
      map.form({ encoding, merge });
      if (!known.isDurable && own !== undefined) this.#updates?.setPolicy(known.store, own);
      if (checked.forwardUpdates) this.#forwardUpdates(known.store, own);
      return map;
    }
    const make = (ports: SharedPorts): ReplicatedMap<V> => {
      return new ReplicatedMap<V>(name, { encoding, merge }, ports);
    };
    const map = this.#opened(kind, name, make, own, durable);
    if (checked.forwardUpdates) this.#forwardUpdates(name, own);
    return map;
  }

  #forwardUpdates(store: string, policy: ResolvedRingOptions | undefined): void {
    const open = this.#open.get(store);
    if (open?.isDurable !== true || policy === undefined || this.#durable?.has(store) !== true)
      return;
    open.forwarding ??= this.#needUpdates().forwarding(store, policy, this.#durable.updates(store));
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

  /** Whether a map, set or counter is open that no database keeps. @internal */
  get hasDataInMemory(): boolean {
    return this.#withStores().size > 0;
  }

  /** Whether a map has contents that no staying replica has confirmed. @internal */
  get lacksSuccessor(): boolean {
    return this.#closing.lacksSuccessor(this.#withStores());
  }

  /** Begins the hand-overs of a draining node. Its maps stay usable, so call this again after further writes. @internal */
  drain(): void {
    this.#closing.drain(this.#withStores());
  }

  get snapshots(): Snapshots | undefined {
    return this.#ports.snapshots;
  }

  get stats(): Readonly<Record<"open" | "loading", number>> {
    const loading = [...this.#open.values()].filter(({ store, isDurable, ready }) => {
      return isDurable ? !ready.isSettled : !this.#hosted.isReady(store);
    });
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
    const store = await this.#find(name);
    if (store !== undefined) this.#heardOf(store);
    return store !== undefined || this.#named(name) !== undefined;
  }

  /** With `holdAll`, the node also opens the maps that have snapshots on this machine. */
  start(): void {
    this.#hosted.start();
    this.#durable?.start();
    void this.#closing.start();
    this.#ports.readiness.ready({}).then(() => this.#hosted.joined(), noop);
    if (this.#ports.options.holdAll) void this.#holdSnapshots();
  }

  /** Takes the events of maps; false for any other event. */
  deliver(given: NodeEvent): boolean {
    if (this.#durable?.deliver(given) === true) return true;
    const event = given as MapEvent;
    switch (event.type) {
      case "mapChanged":
        if (this.#durable?.has(event.map) === true) {
          this.#durable.plainChanged(
            event.map,
            event.changes.map(({ key }) => key),
          );
        } else this.#open.get(event.map)?.shared.deliver(event);
        this.#hosted.changed(event.map);
        return true;
      case "mapInStep":
      case "mapSearched":
      case "mapSearchEnded":
        this.#hosted.inStep(event.map);
        return true;
      case "mapLoading":
        this.#hosted.loading(event.map);
        return true;
      case "mapLoaded":
        this.#hosted.changed(event.map);
        return true;
      case "mapKept":
        this.#writes.kept(event);
        return true;
      case "storeUnknown":
        this.#heardOf(event.store);
        return true;
      case "storeSought":
        if (!this.#open.has(event.store)) this.#lend(event.store);
        else if (this.#durable?.has(event.store)) this.#durable.snapshotSought(event.store);
        return true;
      case "mapPartial":
        // Another durable replica closes its plain store once the database has all rows.
        if (this.#durable?.has(event.map) && this.#durable.machine?.isListed(event.map))
          return true;
        return this.#reports.report(event);
      case "mapWaits":
        if (!this.#closing.isNodeEnding) return this.#reports.report(event);
        // A node that has left detects no failures, so it would wait for a silent member for ever.
        this.#settle(event.map, leftError(event.map));
        return true;
      case "storesListed":
        this.#listed.resolve();
        return true;
      default:
        return this.#updates?.deliver(event) === true || this.#reports.report(event);
    }
  }

  /**
   * Hands every map over to another replica. Resolves, at the latest after `limitMs`, with the names of the maps that could not be
   * transferred. From now on, the node confirms no writes of others.
   */
  async handOn(limitMs: number): Promise<readonly string[]> {
    const [uncommitted, failed] = await this.#transferAll(limitMs);
    return [...new Set([...uncommitted, ...failed])].map(shownName);
  }

  /** Like `handOn`, but describes what could not be transferred. @internal */
  async flushAll(ms: number, flush: MapFlush): Promise<string[]> {
    if (flush === "begin") {
      this.#closing.beginAll(this.#withStores());
      return [];
    }
    const [uncommitted, failed] = await this.#transferAll(ms, flush === "last");
    return [
      ...uncommitted.map((name) => untransferredPart(name, true)),
      ...failed.map((store) => this.#closing.describe(store)),
    ];
  }

  /** Writes the last snapshots, before the node stops. No map can be opened afterwards. */
  async save(): Promise<void> {
    this.#ended ??= new HearsayError("ERR_STATE", "the node is stopping");
    this.#stopHolding();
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
    for (const open of this.#open.values()) endMap(open, error);
    this.#writes.close(error);
    this.#durable?.stop(error);
    this.#updates?.stop();
    this.#closed.reject(error);
    this.#listed.reject(error);
    this.#stopHolding();
  }

  /** Resolves with the durable maps whose writes have not committed in time, and the stores that were not handed over. */
  async #transferAll(limitMs: number, isLast = false): Promise<[string[], string[]]> {
    const { host } = this.#ports;
    const endsAt = host.now() + limitMs;
    const validating = [...this.#open.values()].flatMap(({ shared }) => shared.validating ?? []);
    if (validating.length > 0) {
      await within(Promise.all(validating).then(noop), {
        deadline: deadlineAfter(host, limitMs, noop),
      });
    }
    if (isLast) this.#writes.refuse();
    const leftMs = validating.length > 0 ? Math.max(0, endsAt - host.now()) : limitMs;
    const uncommitted = this.#durable?.drainAll(leftMs) ?? [];
    return Promise.all([uncommitted, this.#closing.all(this.#withStores(), leftMs)]);
  }

  /** A durable map has a store only while it migrates. */
  #withStores(): ReadonlyMap<string, OpenMap> {
    if (this.#durable === undefined) return this.#open;
    const { host } = this.#ports;
    return new Map([...this.#open].filter(([store, open]) => !open.isDurable || host.store(store)));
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
    isDurable = false,
  ): S {
    const known = this.#named(name);
    if (known !== undefined) {
      const message = `${JSON.stringify(name)} is open already, as ${describeKind(known.kind)}, and cannot be ${describeKind(kind)}`;
      const details = { expected: known.kind.label, received: kind.label };
      throw new HearsayError("ERR_KIND", message, details);
    }
    if (!this.#makeRoom()) {
      throw new HearsayError(
        "ERR_QUEUE_FULL",
        `${MAX_MAPS} maps, sets and counters are already open: close those that you no longer need`,
      );
    }
    const store = storeNameOf(kind, name);
    const shared = make(this.#portsOf(name, kind, () => open));
    const open: OpenMap = { kind, store, shared, ready: new Latch(), isDurable, isHeld: false };
    this.#open.set(store, open);
    this.#durable?.finishClosing(store, isDurable);
    if (shared instanceof ReplicatedMap && !isDurable) this.#updates?.opened(store, policy);
    if (this.#ended !== undefined) {
      endMap(open, this.#ended);
      return shared;
    }
    if (isDurable) this.#durable?.open(store, this.#closing.cancel(store), policy);
    else if (!this.#closing.cancel(store)) {
      this.#hosted.open(name, kind, (error) => this.#settle(store, error));
    } else if (this.#hosted.isReady(store)) this.#settle(store);
    this.#closing.opened(store);
    for (const other of Object.values(KIND_NAMES)) {
      const isHeld =
        other !== kind && this.#ports.host.replicasOf(storeNameOf(other, name)).length > 0;
      if (isHeld) this.#reports.kindDiffers(name, kind, other);
    }
    return shared;
  }

  #lend(store: string): void {
    this.#closing.lend(store, {
      onLoaded: () => this.#updates?.lent(store),
      // The updates of durable replicas wait for an open plain store.
      mustStay: () =>
        this.#durable?.machine?.isListed(store) === true &&
        this.#oldRings?.hasUnclaimedVotes(store) === true,
      settle: (error) => this.#settle(store, error),
    });
  }

  /** A map is ready, or cannot be opened. */
  #settle(store: string, error?: Error): void {
    const open = this.#open.get(store);
    if (open === undefined) return;
    if (open.isDurable) return this.#durable?.plainSettled(store, error);
    const settle = (failure?: Error): void => {
      if (this.#open.get(store) !== open || open.isDurable) return;
      if (failure !== undefined) return open.ready.reject(failure);
      this.#ports.ready(open.shared.name, this.#ports.host.store(store)?.inStepWith);
      open.ready.resolve();
    };
    if (error !== undefined || this.#updates === undefined) settle(error);
    else this.#updates.whenCurrent(store, settle);
  }

  #settleDurable(name: string, error?: Error): void {
    const open = this.#open.get(name);
    if (open?.isDurable !== true || open.ready.isSettled) return;
    if (error !== undefined) return open.ready.reject(error);
    this.#ports.ready(name, undefined);
    open.ready.resolve();
  }

  /** A map that is open only because of `holdAll` must not block the updates of its durable replicas. */
  #makeHeldDurable(name: string): void {
    const open = this.#open.get(name);
    if (open?.isHeld !== true || open.isDurable || this.#ended !== undefined) return;
    this.#updates?.closed(name);
    open.isDurable = true;
    if (open.ready.isSettled) open.ready = new Latch();
    this.#durable?.open(name, true);
  }

  #heardOfDurable(name: string): void {
    if (this.#named(name) === undefined) this.#heardOf(name);
    else this.#makeHeldDurable(name);
  }

  /** Takes a map from the program. Returns the error for what still waits. */
  #remove(open: OpenMap): Error {
    if (!open.isDurable) this.#updates?.closed(open.store);
    this.#open.delete(open.store);
    const closed = new HearsayError("ERR_STATE", `${JSON.stringify(open.shared.name)} was closed`);
    endMap(open, closed);
    this.#retrySoon();
    return closed;
  }

  #portsOf(name: string, kind: KindNames, open: () => OpenMap): SharedPorts {
    const { calls, host, undecodable, onError, buffer } = this.#ports;
    const store = storeNameOf(kind, name);
    const durable = (): DurableMaps | undefined => (open().isDurable ? this.#durable : undefined);
    return {
      calls,
      kind: kind.label,
      write: (asked, options) => (durable() ?? this.#writes).write(store, asked, options),
      updates: () =>
        open().forwarding ?? durable()?.updates(store) ?? this.#needUpdates().of(store),
      isLinearizable: () => open().isDurable || this.#needUpdates().hasPolicy(store),
      table: () => durable()?.machine?.table(store),
      isMigrating: () => durable() && durable()?.machine?.isMigrating(store) === true,
      store: () => (open().isDurable ? undefined : host.store(store)),
      holders: () => durable()?.machine?.replicas(store) ?? host.replicasOf(store),
      isLoading: () => !open().ready.isSettled,
      ready: (options) => open().ready.wait(options),
      close: (options: CloseOptions) =>
        durable()?.close(store, this.#remove(open())) ??
        this.#closing.close(store, () => this.#remove(open()), options),
      undecodable: (key, error) => undecodable(name, key, error),
      onError,
      after: (ms, callback) => host.after(ms, callback),
      buffer,
    };
  }

  /** @throws HearsayError `ERR_STATE` */
  #needUpdates(): MapUpdates {
    if (this.#updates !== undefined) return this.#updates;
    const message = "updates need requests: remove the option `requests: false`";
    throw new HearsayError("ERR_STATE", message);
  }

  /** The store of this name that a snapshot or another member has; none if the name is open here. */
  async #find(name: string): Promise<string | undefined> {
    const { host, snapshots } = this.#ports;
    if (this.#named(name) !== undefined) return undefined;
    const stores = Object.values(KIND_NAMES).map((kind) => storeNameOf(kind, name));
    const saved = (await snapshots?.maps())?.find((store) => stores.includes(store));
    if (saved !== undefined) return saved;
    await this.#joined();
    const listed = this.#listed.wait();
    host.command({ type: "list" });
    await listed;
    if (this.#durable?.machine?.isListed(name) === true) return name;
    return stores.find((store) => host.replicasOf(store).length > 0);
  }

  /** Resolves when the node has joined its cluster, or is alone. */
  async #joined(): Promise<void> {
    while (!this.#hosted.knowsMembers || this.#closed.isSettled) {
      await this.#closed.wait({ deadline: deadlineAfter(this.#ports.host, POLL_MS, noop) });
    }
  }

  /**
   * Another node has a store that is not open here. With `holdAll` this node opens it too, unless the name is open as another
   * kind. A name of no known kind comes from a later version, or from an attacker.
   */
  #heardOf(store: string): void {
    const read = readStoreName(store);
    if (read === undefined) return;
    const { kind, name } = read;
    const known = this.#named(name);
    if (known !== undefined && known.kind !== kind)
      this.#reports.kindDiffers(name, known.kind, kind);
    if (known !== undefined || !this.#ports.options.holdAll) return;
    if (!this.#makeRoom()) return this.#retrySoon();
    if (kind.label === "set") this.set(name);
    else if (kind.label === "counter") this.counter(name);
    else if (this.#durable?.machine?.isListed(store) === true) this.map(name, { durable: true });
    else this.map(name, { conflict: kind.label });
    const open = this.#open.get(store);
    if (open !== undefined) open.isHeld = true;
  }

  /** If necessary, evicts the held map that is idle for longest. Returns whether one more map can be opened. */
  #makeRoom(): boolean {
    if (this.#open.size < MAX_MAPS) return true;
    const { host } = this.#ports;
    const idleMs = ({ store }: OpenMap): number => {
      const heardAt = host.store(store)?.heardAt ?? 0;
      return heardAt === 0 ? Infinity : host.now() - heardAt;
    };
    const held = [...this.#open.values()].filter(({ isHeld, isDurable }) => isHeld && !isDurable);
    const [oldest] = held.sort((a, b) => idleMs(b) - idleMs(a));
    if (oldest === undefined || idleMs(oldest) < OUTAGE_MS) return false;
    void this.#closing.drop(oldest.store, this.#remove(oldest), true);
    return true;
  }

  /** The directory reports each store once. A store that has found no room, or was closed here, is tried again. */
  #retrySoon(): void {
    const { host, options } = this.#ports;
    if (!options.holdAll || this.#ended !== undefined) return;
    this.#cancelRetry ??= host.after(SECOND_MS, () => {
      this.#cancelRetry = undefined;
      for (const store of host.listedStores) {
        this.#heardOf(store);
        if (this.#cancelRetry !== undefined) return;
      }
    });
  }

  async #holdSnapshots(): Promise<void> {
    const { host, options, snapshots } = this.#ports;
    if (snapshots === undefined) return;
    const stores = await snapshots.maps();
    for (const store of stores ?? []) this.#heardOf(store);
    if (stores !== undefined || this.#ended !== undefined) return;
    this.#cancelListing = host.after(options.snapshotEveryMs, () => void this.#holdSnapshots());
  }

  #stopHolding(): void {
    this.#cancelListing?.();
    this.#cancelRetry?.();
  }
}

function endMap({ shared, ready }: OpenMap, error: Error): void {
  shared.end(error.message);
  ready.reject(error);
}

function newReplica(rng: Rng): string {
  return `${rng.below(TWO_32).toString(36)}${rng.below(0x1_0000).toString(36)}`;
}
