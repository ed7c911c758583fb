/**
 * Connects the open maps of a gossip node to `MapRelay`: calls become commands, and events settle
 * promises or become `trouble` events.
 * @module
 */
import { HearsayError, Latch } from "../../../core/kernel/index.ts";
import { optionError, SECOND_MS } from "../../../core/kernel/index.ts";
import type { ErrorCode } from "../../../core/kernel/index.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import { EVENT_BUFFER_OPTIONS } from "../../../runtime/events/emitter.ts";
import { OpenCommands } from "../../../runtime/events/open-commands.ts";
import type { Troubles } from "../../../runtime/events/troubles.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import { resolveAntiEntropyConfig } from "../../anti-entropy/index.ts";
import { resolveCrdtLimits } from "../../crdt/index.ts";
import type { MapRelayCommand, MapRelayEvent } from "../../map-relay/index.ts";
import { mapCapacities } from "../../maps/api/map-capacities.ts";
import { mapClocksOf } from "../../maps/api/map-clocks.ts";
import { MapReports } from "../../maps/api/map-reports.ts";
import { MapWrites } from "../../maps/api/map-writes.ts";
import type { ReplicatedMap } from "../../maps/api/map.ts";
import { HeapShare } from "../../maps/api/heap-share.ts";
import { mapLimit, mapLimitAdvice, MAX_GOSSIP_MAPS, OpenMaps } from "../../maps/api/open-maps.ts";
import { NodeMapHost } from "../../maps/protocol/index.ts";
import type { MapEvent, MapsConfig } from "../../maps/protocol/index.ts";
import { checkGossipMapOptions } from "./gossip-map-options.ts";
import type { GossipMapOptions } from "./gossip-map-options.ts";
import { RelayBackend } from "./relay-backend.ts";
import type { RunningGossip } from "./running-gossip.ts";

interface GossipMapsDependencies {
  readonly config: MapsConfig;
  readonly maxFrameBytes: number;
  readonly ports: Ports;
  /** The nodes with which this node shares `maxBytes`. */
  readonly heapUsers?: Ports["heapUsers"];
  readonly calls: Calls;
  readonly troubles: Troubles;
  /** @throws HearsayError `ERR_STATE` */
  readonly need: () => RunningGossip;
}

/**
 * How often a node with maps passes its wall-clock time to the machine, so that the machine detects
 * clock jumps.
 */
const CLOCK_MS = 5 * SECOND_MS;

export class GossipMaps {
  /** The number of values that could not be decoded. */
  undecodable = 0;
  readonly #dependencies: GossipMapsDependencies;
  readonly #commands = new OpenCommands();
  readonly #handedOver = new Latch();
  readonly #host: NodeMapHost;
  readonly #writes: MapWrites;
  readonly #open: OpenMaps;
  readonly #heap: HeapShare | undefined;
  #node: RunningGossip | undefined;
  #stopClock: (() => void) | undefined;

  constructor(dependencies: GossipMapsDependencies) {
    const { config, calls, troubles, heapUsers } = dependencies;
    this.#dependencies = dependencies;
    const host = (this.#host = this.#makeHost());
    this.#heap = heapUsers && new HeapShare(heapUsers, host, config.maxBytes);
    // Confirmations are sent on links, so a confirmation for an earlier process cannot arrive.
    const writes = (this.#writes = new MapWrites(host, 0));
    const trouble = (error: HearsayError): void => this.#warn(error.message, error);
    this.#open = new OpenMaps({
      calls,
      host,
      writes,
      trouble,
      hosted: {
        markSynchronized: (store) => this.#open.storeOpened(store),
        changed: noop,
        loading: noop,
      },
      reports: new MapReports(trouble, host.now),
      backends: {
        check: (name) => this.#checkCapacity(name),
        create: (name) => new RelayBackend(name, { host, writes, command: this.#command }),
      },
      limits: resolveCrdtLimits(config.limits),
      maxMaps: mapLimit(config, MAX_GOSSIP_MAPS),
      maxMapsOfAnyHeap: MAX_GOSSIP_MAPS,
      ready: noop,
      undecodable: (map, key, cause) => {
        this.undecodable++;
        const message = `the value of key ${JSON.stringify(key)} in map ${map} does not decode: use the same encoding or schema on every node`;
        this.#warn(`map ${map}`, new HearsayError("ERR_INVALID", message, { cause }));
      },
      onError: (error) => troubles.threw("a watcher of a map", error),
      buffer: EVENT_BUFFER_OPTIONS.defaults,
    });
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  open<V>(name: string, options: GossipMapOptions<V>): ReplicatedMap<V> {
    checkGossipMapOptions(options);
    return this.#open.map(name, options);
  }

  /** The maps that the application has open, and how many of them are not ready. */
  get stats(): { readonly open: number; readonly loading: number } {
    const open = [...this.#open.stores.values()];
    return { open: open.length, loading: open.filter(({ ready }) => !ready.isSettled).length };
  }

  /**
   * Returns the usage of the map limits. All maps of the cluster count, because the node holds them
   * all.
   */
  capacities(): Capacity[] {
    const { config } = this.#dependencies;
    const stores = this.#node?.maps?.stores ?? [];
    const replicas = stores.map((store) => ({ shared: store, backend: { store } }));
    const limits = { ...config, maxEntries: resolveCrdtLimits(config.limits).maxEntries };
    const count = { kind: "maps", used: stores.length, limit: mapLimit(config, MAX_GOSSIP_MAPS) };
    return [count, ...mapCapacities(replicas, limits, undefined)];
  }

  start(node: RunningGossip): void {
    this.#node = node;
    this.#command({ type: "clock", wallMs: this.#host.wallMs() });
    for (const store of this.#open.stores.keys()) {
      this.#checkCapacity(store);
      this.#command({ type: "use", store });
    }
  }

  onReady(): void {
    this.#command({ type: "ready" });
  }

  deliver({ event }: MapRelayEvent): void {
    if (event.type === "mapChanged" || event.type === "storeOpened") this.#heap?.review();
    switch (event.type) {
      case "mutated":
        return this.#commands.resolve(event.id, undefined);
      case "storeRefused": {
        const error = new HearsayError(event.code as ErrorCode, event.message);
        return this.#commands.reject(event.id, error);
      }
      case "storeOpened":
        if (this.#stopClock === undefined) this.#tick();
        return;
      case "mapSkipped": {
        const error = tooManyMaps(event.map, mapLimit(this.#dependencies.config, MAX_GOSSIP_MAPS));
        this.#open.storeOpened(event.map, error);
        return this.#warn("maps", error);
      }
      case "mapsHandedOver":
        return this.#handedOver.resolve();
      default:
        this.#open.deliver(event as MapEvent);
    }
  }

  /** Sends the writes of this event-loop iteration. */
  sendBatches(): void {
    this.#writes.spread();
  }

  /** Copies the writes that an exit could lose. The maps stay usable. */
  hurry(): void {
    this.#writes.hurry(this.#open.stores.keys());
  }

  /**
   * Rejects further writes, and resolves when neighbours have confirmed all maps. The promise
   * rejects if the node stops first.
   */
  async handOver(timeoutMs: number, mayExtend: boolean): Promise<void> {
    const endsAt = this.#host.now() + timeoutMs;
    this.#open.refuse();
    for (const { shared } of this.#open.stores.values()) {
      if (shared.validating !== undefined) await shared.validating;
    }
    this.#writes.refuse();
    this.#writes.spread();
    const leftMs = Math.max(0, endsAt - this.#host.now());
    this.#command({ type: "shutDown", timeoutMs: leftMs, mayExtend });
    if (this.#node?.maps !== undefined) await this.#handedOver.wait();
  }

  close(error: Error): void {
    this.#node = undefined;
    this.#stopClock?.();
    this.#heap?.close();
    this.#open.close(error);
    this.#commands.rejectAll(error);
    this.#handedOver.reject(error);
  }

  #makeHost(): NodeMapHost {
    const { ports, need } = this.#dependencies;
    return new NodeMapHost(
      {
        ...mapClocksOf(ports.clock),
        machine: () => this.#node?.maps?.antiEntropy,
        send: this.#command,
        ask: (command, done) => {
          try {
            need();
          } catch (error) {
            return done(error as Error);
          }
          this.#commands.ask((id) => this.#command(command(id)), done);
        },
      },
      undefined,
    );
  }

  readonly #command = (command: MapRelayCommand): void => {
    const { driver, maps } = this.#node ?? {};
    if (maps !== undefined) driver?.command(maps.name, command);
  };

  #tick(): void {
    this.#stopClock = undefined;
    if (!this.#node?.maps?.stores.length) return;
    this.#stopClock = this.#host.after(CLOCK_MS, () => this.#tick());
    this.#command({ type: "clock", wallMs: this.#host.wallMs() });
  }

  /** @throws HearsayError if this node cannot hold the map */
  #checkCapacity(name: string): void {
    const { config, maxFrameBytes, calls } = this.#dependencies;
    if (this.#host.store(name) !== undefined) return;
    const { maxWordsBytes } = resolveAntiEntropyConfig(config.antiEntropy);
    if (maxFrameBytes < maxWordsBytes) {
      const expected = `at least maps.antiEntropy.maxWordsBytes (${maxWordsBytes}), to use maps`;
      throw optionError("composition.maxFrameBytes", expected, maxFrameBytes);
    }
    if (this.#node === undefined) return;
    const { maps } = this.#node;
    if (maps === undefined) {
      const names = this.#node.ownTenants.map((tenant) => tenant.name).join(", ");
      const message = `maps need the channel letter "n", which one of this node's tenants (${names}) uses. Remove that tenant, or use createNode`;
      throw new HearsayError("ERR_OPTION", message, { option: "tenants" });
    }
    const limit = mapLimit(config, MAX_GOSSIP_MAPS);
    if (maps.stores.length >= limit && !maps.canMakeRoom)
      throw calls.refused(tooManyMaps(name, limit));
  }

  #warn(key: string, error: HearsayError): void {
    const { troubles } = this.#dependencies;
    troubles.reportLoss(`${error.code} ${key}`, () => error);
    troubles.warnIfUnheard(() => error, error.code);
  }
}

function tooManyMaps(name: string, limit: number): HearsayError {
  const message = `this node has no room for map ${JSON.stringify(name)}, because it already holds ${limit} maps of the cluster. Use prefixes of keys instead of many maps${mapLimitAdvice(limit, MAX_GOSSIP_MAPS)}`;
  return new HearsayError("ERR_QUEUE_FULL", message);
}
