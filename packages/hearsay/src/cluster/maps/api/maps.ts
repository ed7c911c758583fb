/**
 * The maps, sets and counters that an application has opened.
 *
 *     node.map ──▶ Maps ──▶ MapBackend ──▶ machine ──▶ events ──▶ Maps ──▶ watchers
 *
 * A name has one kind. Opening it as another kind is an error; a node that shares it as another kind is reported.
 * @module
 */
import {
  HearsayError,
  Latch,
  LazyMap,
  REPORT_INTERVAL_MS,
  Waiters,
  within,
} from "../../../core/kernel/index.ts";
import type { NodeEvent, Rng } from "../../../core/kernel/index.ts";
import { resolveCrdtLimits } from "../../../gossip/crdt/index.ts";
import type { CrdtLimits } from "../../../gossip/crdt/index.ts";
import {
  readStoreName,
  checkStoreName,
  HostedMaps,
  KIND_NAMES,
  mutationOf,
  storeNameOf,
} from "../../../gossip/maps/protocol/index.ts";
import type { MapEvent, KindNames, ReplicaEvent } from "../../../gossip/maps/protocol/index.ts";
import type { EventBuffer } from "../../../runtime/events/emitter.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import { noop } from "../../../runtime/calls/noop.ts";
import type { Readiness } from "../../../gossip/bootstrap/api/readiness.ts";
import { ReplicatedCounter } from "../../../gossip/maps/api/counter.ts";
import { ClosingMaps, deadlineAfter } from "./closing-maps.ts";
import type { ClosingPorts } from "./closing-maps.ts";
import { checkMapKey, checkMapValue, checkText } from "../../../gossip/maps/api/entry-checks.ts";
import { HeldMaps } from "./held-maps.ts";
import type {
  BackendListener,
  BackendOptions,
  MapBackend,
} from "../../../gossip/maps/api/map-backend.ts";
import {
  describeKind,
  fullError,
  leftError,
  MapReports,
  shownName,
  tooLargeError,
  untransferredPart,
} from "../../../gossip/maps/api/map-reports.ts";
import type { ResolvedMaps } from "./map-options.ts";
import { mapCapacities, replicasBehind } from "./map-health.ts";
import type { ReplicaBehind } from "./map-health.ts";
import { MapWrites } from "../../../gossip/maps/api/map-writes.ts";
import { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import { fitsAnyConflict, MAP_OPTIONS } from "../../../gossip/maps/api/open-options.ts";
import type { MapOptions } from "../../../gossip/maps/api/open-options.ts";
import { replicaChecks } from "./replica-checks.ts";
import type { CheckedMap, ReplicaChecksPorts } from "./replica-checks.ts";
import { ReplicatedSet } from "../../../gossip/maps/api/set.ts";
import type { MapView, SharedPorts } from "../../../gossip/maps/api/shared-value.ts";
import type { Snapshots } from "./snapshots.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { BackendHost, BackendProvider } from "./backend-provider.ts";
import type { AntiEntropy } from "../../../gossip/anti-entropy/index.ts";

export interface MapsPorts extends ClosingPorts, Pick<ReplicaChecksPorts, "separated"> {
  /** @internal */
  readonly calls: Calls;
  readonly options: ResolvedMaps;
  readonly backends: (host: BackendHost) => BackendProvider;
  readonly snapshots: Snapshots | undefined;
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
type AnyShared = Pick<ReplicatedMap, "name" | "ready" | "view" | "deliver" | "end"> &
  Partial<Pick<ReplicatedMap, "validating">>;

interface OpenMap extends CheckedMap {
  readonly kind: KindNames;
  readonly shared: AnyShared;
  ready: Latch;
  backend: MapBackend;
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
  readonly #held: HeldMaps;
  readonly #reports: MapReports;
  readonly #backends: BackendProvider;
  readonly #limits: CrdtLimits;
  /** Calls of `has` that wait for the directory. */
  readonly #listed = new Waiters();
  /** Rejects when the node has stopped. */
  readonly #closed = new Latch();
  /** By name in the cluster. */
  readonly #open = new LazyMap<string, OpenMap>();
  /** Why nothing more can be opened: the node stops, or has stopped. */
  #ended: Error | undefined;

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
    this.#held = new HeldMaps({
      host,
      hosted: this.#hosted,
      options,
      heardOf: (store) => this.#heardOf(store),
      isFull: () => this.#open.size >= MAX_MAPS,
      isPinned: (store) => {
        const { shared, backend } = this.#open.get(store) as OpenMap;
        return shared.view().watchers > 0 || backend.hasPolicy === true;
      },
      drop: (store, keepsSnapshot) => {
        const open = this.#open.get(store) as OpenMap;
        open.backend.evict?.(() => this.#remove(open), keepsSnapshot);
      },
    });
    this.#reports = new MapReports(
      trouble,
      host.now,
      (store) => ports.snapshots?.troubles.some(({ map }) => map === store) === true,
    );
    this.#limits = resolveCrdtLimits(options.config.limits);
    this.#backends = ports.backends({
      host,
      options,
      trouble,
      hosted: this.#hosted,
      writes: this.#writes,
      closing: this.#closing,
      contacted: () => readiness.contacted(),
      joined: () => this.#joined(),
      storeOpened: (store, error) => this.#settle(store, error),
      heardOf: (name, wanted) => {
        if (this.#named(name) === undefined) this.#heardOf(name);
        else this.#adaptHeld(name, wanted);
      },
    });
  }

  /** @internal */
  capacities(): Capacity[] {
    const { options } = this.#ports;
    const limits = { ...options.config, maxEntries: this.#limits.maxEntries };
    return [
      { kind: "maps", used: this.#open.size, limit: MAX_MAPS },
      ...mapCapacities(this.#open.values(), limits, this.#backends.database),
    ];
  }

  /** @internal */
  behind(): ReplicaBehind[] {
    const { host } = this.#ports;
    return replicasBehind(this.#open.values(), this.#backends.database, host.now());
  }

  get clockOffMs(): number {
    return this.#reports.clockOffMs;
  }

  /** Returns `wallMs`, unless the cluster time or the database's clock shows that it is wrong. @internal */
  expiryTime(
    { antiEntropy }: { antiEntropy: AntiEntropy | undefined },
    wallMs: number,
    isDurable: boolean,
  ): number {
    const { host, options } = this.#ports;
    const now = host.now();
    const ms = isDurable
      ? this.#backends.database?.databaseMs(now)
      : antiEntropy?.clusterMs(wallMs, now);
    return ms && Math.abs(ms - wallMs) > options.config.maxDriftMs ? Math.floor(ms) : wallMs;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_KIND`, `ERR_QUEUE_FULL` */
  map<V>(name: string, options: MapOptions<V>): ReplicatedMap<V> {
    const checked = MAP_OPTIONS.resolve(options);
    const kind = KIND_NAMES[checked.conflict];
    const { encoding, merge } = options;
    checkStoreName(kind, name);
    this.#backends.check(name, checked);
    this.#adaptHeld(name, checked);
    const known = this.#used(name);
    if (
      known?.shared instanceof ReplicatedMap &&
      (kind === known.kind || fitsAnyConflict(options))
    ) {
      const map = known.shared as ReplicatedMap<V>;
      map.form({ encoding, merge }, () => known.backend.configure(checked));
      return map;
    }
    const make = (ports: SharedPorts, open: () => OpenMap): ReplicatedMap<V> => {
      const checks = replicaChecks({ ...this.#ports, backends: this.#backends }, open);
      return new ReplicatedMap<V>(name, { encoding, merge }, ports, checks);
    };
    return this.#opened(kind, name, make, checked);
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
    const loading = [...this.#open.values()].filter(({ backend }) => backend.isLoading);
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
    if (store === undefined) return this.#named(name) !== undefined;
    this.#held.wanted(store);
    this.#heardOf(store);
    return true;
  }

  /** With `holdAll`, the node also opens the maps that have snapshots on this machine. */
  start(): void {
    this.#hosted.start();
    this.#backends.start();
    this.#closing.start();
    this.#ports.readiness.ready({}).then(() => this.#hosted.joined(), noop);
    this.#held.start();
  }

  /** Takes the events of maps; false for any other event. */
  deliver(given: NodeEvent): boolean {
    const event = given as MapEvent | ReplicaEvent;
    switch (event.type) {
      case "replicaAction":
        this.#ports.host.deliver(event);
        return true;
      case "mapChanged":
        if (!this.#backends.intercept(event.map, event))
          this.#open.get(event.map)?.shared.deliver(event);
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
        else this.#backends.intercept(event.store, event);
        return true;
      case "mapPartial":
        return this.#backends.intercept(event.map, event) || this.#reports.report(event);
      case "mapWaits":
        if (!this.#closing.isNodeEnding) return this.#reports.report(event);
        // A node that has left detects no failures, so it would wait for a silent member for ever.
        this.#settle(event.map, leftError(event.map));
        return true;
      case "mapFull":
        if (event.isFull) this.#refused(event.map, fullError(event.map, event.shortage));
        return this.#reports.report(event);
      case "mapTooLarge":
        this.#tooLarge(event.map, tooLargeError(event.map, event.detail));
        return true;
      case "storesListed":
        this.#listed.resolve();
        return true;
      default:
        return this.#backends.deliver(event) || this.#reports.report(event);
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
    this.#held.stop();
    this.#closing.finish();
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
    this.#backends.stop(error);
    this.#closed.reject(error);
    this.#listed.reject(error);
    this.#held.stop();
  }

  /** Resolves with the maps whose writes have not committed in time, and the stores that were not handed over. */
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
    const uncommitted = this.#backends.drain(leftMs);
    return Promise.all([uncommitted, this.#closing.all(this.#withStores(), leftMs)]);
  }

  /** If possible a live view, so that a map that is closed during the hand-over is not reported twice. */
  #withStores(): ReadonlyMap<string, OpenMap> {
    const chosen = [...this.#open].filter(([, { backend }]) => backend.needsHandOver);
    return chosen.length === this.#open.size ? this.#open : new Map(chosen);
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
    if (open !== undefined) this.#held.used(open.store);
    return open;
  }

  #opened<S extends AnyShared>(
    kind: KindNames,
    name: string,
    make: (ports: SharedPorts, open: () => OpenMap) => S,
    options: BackendOptions = {},
  ): S {
    const known = this.#named(name);
    if (known !== undefined) {
      const message = `${JSON.stringify(name)} is open already, as ${describeKind(known.kind)}, and cannot be ${describeKind(kind)}`;
      const details = { expected: known.kind.label, received: kind.label };
      throw new HearsayError("ERR_KIND", message, details);
    }
    if (!this.#held.makeRoom()) {
      throw this.#ports.calls.refused(
        new HearsayError(
          "ERR_QUEUE_FULL",
          `${MAX_MAPS} maps, sets and counters are already open: close those that you no longer need`,
        ),
      );
    }
    const store = storeNameOf(kind, name);
    const shared = make(
      this.#portsOf(name, kind, () => open),
      () => open,
    );
    const backend = this.#backends.create(name, kind, options);
    const open: OpenMap = {
      kind,
      store,
      shared,
      ready: new Latch(),
      blocked: new Latch(),
      backend,
    };
    this.#open.set(store, open);
    if (this.#ended !== undefined) {
      endMap(open, this.#ended);
      return shared;
    }
    this.#openBackend(open, options);
    this.#closing.opened(store);
    for (const other of Object.values(KIND_NAMES)) {
      const isHeld =
        other !== kind && this.#ports.host.replicasOf(storeNameOf(other, name)).length > 0;
      if (isHeld) this.#reports.kindDiffers(name, kind, other);
    }
    return shared;
  }

  #refused(store: string, error: HearsayError): void {
    const { host } = this.#ports;
    const open = this.#open.get(store);
    if (open === undefined) return;
    const [before, listed] = [open.refusal?.replicas ?? [], host.replicasOf(store)];
    // The last rows of a closing replica can arrive after the directory has dropped it.
    const replicas = listed.every((name) => before.includes(name)) ? before : listed;
    open.refusal = { at: host.now(), error, replicas };
  }

  /** Each comparison meets the value again, so only the first refusal after a pause is reported. */
  #tooLarge(store: string, error: HearsayError): void {
    const open = this.#open.get(store);
    if (open === undefined) return;
    const { at = -Infinity, error: last } = open.refusal ?? {};
    this.#refused(store, error);
    open.blocked.reject(error);
    if (last?.code !== error.code || this.#ports.host.now() - at >= REPORT_INTERVAL_MS)
      this.#ports.trouble(error);
  }

  #lend(store: string): void {
    this.#closing.lend(store, {
      onLoaded: () => this.#backends.lent(store),
      mustStay: () => this.#backends.needsLentStore(store),
      settle: (error) => this.#settle(store, error),
    });
  }

  /** A store has ended its search, or cannot be opened. */
  #settle(store: string, error?: Error): void {
    this.#open.get(store)?.backend.storeOpened?.(error);
  }

  #openBackend(open: OpenMap, options: BackendOptions): void {
    const { store, shared, ready, backend } = open;
    const listener: BackendListener = {
      ready: (from) => {
        if (this.#open.get(store) !== open) return;
        this.#ports.ready(shared.name, from);
        ready.resolve();
      },
      failed: (error) => ready.reject(error),
      changed: (entries) => this.#open.get(store)?.shared.deliver(entries),
    };
    backend.open(listener, options);
  }

  /** A map that is open only because of `holdAll` follows the programs to their backend, whose migration it would block. */
  #adaptHeld(name: string, options: BackendOptions): void {
    const open = this.#open.get(name);
    if (open === undefined || !this.#held.has(name) || this.#ended !== undefined) return;
    const backend = this.#backends.replace(open.backend, options);
    if (backend === undefined) return;
    this.#held.used(name, "migration");
    open.backend = backend;
    if (open.ready.isSettled) open.ready = new Latch();
    this.#openBackend(open, options);
  }

  /** Takes a map from the program. Returns the error for what still waits. */
  #remove(open: OpenMap): Error {
    this.#open.delete(open.store);
    const closed = new HearsayError("ERR_STATE", `${JSON.stringify(open.shared.name)} was closed`);
    endMap(open, closed);
    this.#held.closed(open.store);
    return closed;
  }

  #portsOf(name: string, kind: KindNames, open: () => OpenMap): SharedPorts {
    const { calls, host, undecodable, onError, buffer } = this.#ports;
    return {
      calls,
      kind: kind.label,
      checkKey: (key) => checkMapKey(key, this.#limits),
      checkLookupKey: (key) => {
        checkText("key", key);
        open().backend.checkLookupKey?.(key, this.#limits);
      },
      checkValue: (bytes) => checkMapValue(bytes, this.#limits),
      write: (asked, options) => open().backend.write(asked, options),
      updates: () => open().backend.updates(),
      isLinearizable: () => open().backend.isLinearizable(),
      isPartial: () => open().backend.isPartial === true,
      trouble: this.#ports.trouble,
      scan: (after) => open().backend.scan?.(after),
      table: () => open().backend.table,
      isMigrating: () => open().backend.isMigrating,
      store: () => open().backend.store,
      holders: () => open().backend.replicas,
      isLoading: () => !open().ready.isSettled,
      useAsCache: (maxBytes) =>
        host.command(mutationOf(host, open().store, { type: "cache", maxBytes })),
      ready: (options) => open().ready.wait(options),
      close: (options) => open().backend.close(() => this.#remove(open()), options),
      undecodable: (key, error) => undecodable(name, key, error),
      onError,
      after: (ms, callback) => host.after(ms, callback),
      buffer,
    };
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
    if (this.#backends.announced(name) !== undefined) return name;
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
    if (known !== undefined || this.#ended !== undefined) return;
    this.#held.hold(store, () => {
      if (kind.label === "set") this.set(name);
      else if (kind.label === "counter") this.counter(name);
      else this.map(name, this.#backends.announced(store) ?? { conflict: kind.label });
    });
  }
}

function endMap({ shared, ready }: OpenMap, error: Error): void {
  shared.end(error.message);
  ready.reject(error);
}

function newReplica(rng: Rng): string {
  return `${rng.below(TWO_32).toString(36)}${rng.below(0x1_0000).toString(36)}`;
}
