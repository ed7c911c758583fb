/**
 * The contract between `Maps` and the code that chooses each map's backend. The node injects the
 * implementation, so that `Maps` depends on neither consensus nor the database.
 * @module
 */
import type { HearsayError, Instant, NodeEvent } from "../../../core/kernel/index.ts";
import type {
  BackendOptions,
  MapBackend,
  BackendFactory,
} from "../../../gossip/maps/api/map-backend.ts";
import type { MapEvent, MapsConfig, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import type { GossipBackendDependencies } from "../../../gossip/maps/api/gossip-backend.ts";
import type { Snapshots } from "./snapshots.ts";
import type { ClosingMaps } from "./closing-maps.ts";

/** What `Maps` provides to its backends. */
export interface BackendHost extends GossipBackendDependencies {
  readonly host: NodeMapHost<Snapshots>;
  readonly closing: ClosingMaps;
  readonly options: { readonly config: MapsConfig };
  readonly trouble: (error: HearsayError) => void;
  /** Resolves when the node has tried each instance that discovery lists. */
  contacted(): Promise<void>;
  /** Resolves when the node has joined its cluster, or is alone. */
  joined(): Promise<void>;
  /**
   * Called when another node has opened a map with options that need a backend other than a
   * replicated store.
   */
  discovered(name: string, options: BackendOptions): void;
}

/** The state of a running node's durable maps. */
export interface DatabaseStatus {
  /** The memory that durable maps use, with their tombstones, in bytes. */
  readonly totalBytes: number;
  /** When the node last caught up with the database. */
  readonly syncedAt: number;
  /** Whether the node caches only some rows of the map. */
  isPartial(map: string): boolean;
  /** The database's wall clock, in ms since 1970. */
  databaseMs(now: Instant): number;
}

/**
 * Creates and manages the backends of maps. `Services` are the parts of the node that the backends
 * need for updates through a leader.
 */
export interface BackendProvider<Services = unknown> extends BackendFactory {
  /**
   * The state of the durable maps. It is `undefined` without a database, and while the node is not
   * running.
   */
  readonly database: DatabaseStatus | undefined;
  /** Enables updates through a leader. A node without requests does not call it. */
  connect(services: Services): void;
  start(): void;
  /**
   * Returns a new backend that takes over the data of an open backend, if these options need a
   * different backend.
   */
  replace(backend: MapBackend, options: BackendOptions): MapBackend | undefined;
  /**
   * Returns the options with which other members have opened a map, unless they keep the map in a
   * replicated store.
   */
  announced(store: string): { readonly durable: true } | undefined;
  /**
   * Called when this node has loaded the snapshot of a closed map in order to serve it to another
   * node.
   */
  acquiredForPeer(store: string): void;
  /** Whether a store that was loaded for another node must stay open. */
  needsAcquiredStore(store: string): boolean;
  /**
   * Offers an event of a replicated store to the migration that uses the store. Returns whether it
   * took the event.
   */
  intercept(store: string, event: MapEvent): boolean;
  /** Handles the events of the backends' own protocols. Returns false for any other event. */
  deliver(event: NodeEvent): boolean;
  /** Starts to read the database's latest changes. @throws HearsayError `ERR_STATE` */
  pollDatabase(): void;
  /** Whether a durable map has every row of the latest poll. @throws HearsayError `ERR_STATE` */
  isCaughtUp(map: string): boolean;
  /**
   * Returns the members whose writes to a durable map go to different rows of the database than
   * this node's writes.
   */
  foreignReplicas(map: string): readonly string[];
  /** Resolves with the maps whose writes have not committed within `timeoutMs`. */
  drain(timeoutMs: number): Promise<string[]>;
  /** Called when the node has stopped. */
  stop(error: Error): void;
}
