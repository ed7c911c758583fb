/**
 * The backend of a durable map, which sends the map's calls to the database. Replicas without the
 * option `durable`, or their files, may hold data that the database lacks. As long as that is
 * possible, the state machine also tells this backend to open the map's plain (non-durable) store,
 * and to vote in the map's old ring. A rollback can cause that situation at any time, so every
 * durable map has this wrapper.
 * @see coordination/database/protocol/migration.ts
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { CrdtLimits } from "../../../gossip/crdt/index.ts";
import type { DurableCommand, DurableEvent, DurableTable } from "../protocol/index.ts";
import type { MapEvent } from "../../../gossip/maps/protocol/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { ResolvedRingOptions } from "../../agreement/api/ring-options.ts";
import { refusedMapError } from "./cluster-errors.ts";
import { DatabaseBackend } from "./database-backend.ts";
import type { DurableCommands } from "./durable-commands.ts";
import type { GossipBackend } from "../../../gossip/maps/api/gossip-backend.ts";
import type {
  BackendListener,
  BackendOptions,
  MapBackend,
  KeyUpdates,
  ScannedPage,
} from "../../../gossip/maps/api/map-backend.ts";
import type { MapUpdates } from "../../updates/api/map-updates.ts";
import type { AskedWrite, PendingWrite } from "../../../gossip/maps/api/map-writes.ts";
import type { OldRings } from "./old-rings.ts";
import type { CheckedWriteOptions } from "../../../gossip/maps/api/write-options.ts";
import { policyOf } from "../../updates/api/quorum-backend.ts";
import type { BackendHost } from "../../../cluster/maps/api/backend-provider.ts";

/**
 * The maps of session stores are cached only partially. They are recognized by their name, because
 * `holdAll` opens a map without the program's options.
 */
const SESSIONS_PREFIX = "hearsay.sessions ";

export interface MigrationDependencies extends Pick<BackendHost, "host" | "closing"> {
  readonly commands: DurableCommands;
  /**
   * `updates` and `oldRings` are `undefined` on a node that does not support requests, whose maps
   * have no rings.
   */
  readonly updates: MapUpdates | undefined;
  readonly oldRings: OldRings | undefined;
  /** Resolves when the node has tried to contact each instance that discovery lists. */
  contacted(): Promise<void>;
  /** Resolves when the node has joined its cluster, or is alone. */
  joined(): Promise<void>;
  trouble(error: HearsayError): void;
  opened(): void;
  closed(): void;
}

export class MigrationBackend implements MapBackend {
  readonly database: DatabaseBackend;
  readonly #plain: GossipBackend;
  readonly #map: string;
  readonly #dependencies: MigrationDependencies;
  #state: "new" | "open" | "closed" = "new";
  #isPlainOpen: boolean;
  #listener: BackendListener | undefined;
  /** The policy is used only to resume the ring that the map had before it was durable. */
  #policy: ResolvedRingOptions | undefined;
  #forwarding: KeyUpdates | undefined;

  constructor(plain: GossipBackend, isPlainOpen: boolean, dependencies: MigrationDependencies) {
    this.#plain = plain;
    this.#map = plain.storeName;
    this.#isPlainOpen = isPlainOpen;
    this.#dependencies = dependencies;
    this.database = new DatabaseBackend(this.#map, dependencies.host, dependencies.commands, () =>
      this.#onClosed(),
    );
  }

  get table(): DurableTable | undefined {
    return this.database.table;
  }

  get replicas(): readonly string[] {
    return this.database.replicas;
  }

  get isLoading(): boolean {
    return this.database.isLoading;
  }

  get needsHandOver(): boolean {
    return this.#plain.store !== undefined;
  }

  get isMigrating(): boolean {
    return this.#dependencies.commands.machine?.isMigrating(this.#map) === true;
  }

  /** Opens the map. This also cancels a `close` that is waiting for its last writes. */
  open(listener: BackendListener, options: BackendOptions): void {
    this.#listener = listener;
    this.#forwarding = undefined;
    this.configure(options);
    if (this.#plain.retainStore("migration")) this.#isPlainOpen = true;
    this.database.open(listener);
    if (this.#state !== "new") return;
    this.#state = "open";
    this.#policy = policyOf(options);
    this.#dependencies.opened();
  }

  /**
   * Opens the map in the state machine of a running node, and reports to the state machine what is
   * stored on disk.
   */
  start(): void {
    const [dependencies, map] = [this.#dependencies, this.#map];
    const { snapshots } = dependencies.host;
    this.#send({ type: "open", map, isPartial: this.isPartial });
    const found = Promise.all([snapshots?.maps(), dependencies.oldRings?.find(map, this.#policy)]);
    const stored = found.then(([saved, foundedMs]) => {
      // If the snapshot store cannot be listed, assume that it has a snapshot of the map.
      const hasSnapshot = this.#isPlainOpen || (saved?.includes(map) ?? snapshots !== undefined);
      const hasDisk = snapshots?.isExclusive === true;
      this.#send({ type: "stored", map, hasSnapshot, hasDisk, foundedMs });
    });
    Promise.all([stored, dependencies.joined()]).then(
      () => this.#send({ type: "joined", map }),
      noop,
    );
    Promise.all([stored, dependencies.contacted()]).then(
      () => this.#send({ type: "contacted", map }),
      noop,
    );
  }

  configure(options: BackendOptions): void {
    const { forwardUpdates } = options;
    const policy = policyOf(options);
    this.database.configure(options);
    if (forwardUpdates !== true || policy === undefined) return;
    this.#forwarding ??= this.#dependencies.updates?.forwarding(
      this.#map,
      policy,
      this.database.updates(),
    );
  }

  checkLookupKey(key: string, limits: CrdtLimits): void {
    this.database.checkLookupKey(key, limits);
  }

  write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite {
    return this.database.write(asked, options);
  }

  updates(): KeyUpdates {
    return this.#forwarding ?? this.database.updates();
  }

  get isPartial(): boolean {
    return this.#map.startsWith(SESSIONS_PREFIX);
  }

  scan(after: string | undefined): Promise<ScannedPage> {
    return this.database.scan(after);
  }

  isLinearizable(): boolean {
    return this.database.isLinearizable();
  }

  storeOpened(error?: Error): void {
    if (error !== undefined) return this.database.settle(error);
    const { isNodeEnding } = this.#dependencies.closing;
    this.#send({ type: "plainReady", map: this.#map, isNodeEnding });
  }

  close(remove: () => Error): Promise<void> {
    return this.database.close(remove);
  }

  /** Fails all pending calls because the node has stopped. */
  stop(error: Error): void {
    this.database.settle(error);
    this.#dependencies.oldRings?.end(this.#map, false);
    this.#dependencies.commands.rejectAll(this.#map, error);
  }

  /**
   * Handles an event of this map from the state machine or the plain store. Returns false if the
   * event still needs its usual handling.
   */
  deliver(event: DurableEvent | MapEvent): boolean {
    const map = this.#map;
    const { commands, oldRings } = this.#dependencies;
    switch (event.type) {
      case "durableChanged":
        this.#listener?.changed(event);
        break;
      case "durableReady":
        this.database.settle();
        break;
      case "durableRefused":
        this.database.refuse(refusedMapError(map, event.member, event.received), event.unsent);
        break;
      case "mapChanged":
        this.#send({ type: "plainChanged", map, keys: event.changes.map(({ key }) => key) });
        break;
      case "mapPartial":
        // Suppress the event for a durable map, because other durable replicas close their plain
        // stores once the database has all rows.
        return commands.machine?.isListed(map) === true;
      case "storeSought":
        // A store that was unreadable during the migration can still have a snapshot.
        this.#send({ type: "snapshotSought", map });
        break;
      case "plainWanted":
        this.#setPlainOpen(event.isOpen);
        break;
      case "plainSeeded":
        this.#plain.resumeSearch();
        break;
      case "plainLost":
        this.#dependencies.trouble(plainLostError(map, event.name));
        break;
      case "ringSought":
        if (oldRings?.findRunning(map, this.#policy)) this.#send({ type: "ringFound", map });
        break;
      case "votesWanted": {
        const confirmed = (): void => this.#send({ type: "votesConfirmed", map });
        oldRings?.resume(map, event.mayConfirm ? confirmed : undefined);
        break;
      }
      case "votesImported":
        oldRings?.end(map, true);
        break;
      default:
        return false;
    }
    return true;
  }

  /**
   * Opens or closes the plain store. The state machine closes it only when the database has all its
   * rows, so closing needs no snapshot.
   */
  #setPlainOpen(isOpen: boolean): void {
    const wasOpen = this.#isPlainOpen;
    this.#isPlainOpen = isOpen;
    if (!isOpen) this.#plain.closeStore(false);
    else if (!wasOpen) {
      const maySearch = (): boolean =>
        this.#dependencies.commands.machine?.isSeeding(this.#map) !== true;
      this.#plain.openStore("migration", (error) => this.storeOpened(error), maySearch);
    } else if (!this.#plain.isLoading) this.storeOpened();
  }

  #onClosed(): void {
    this.#dependencies.oldRings?.end(this.#map, false);
    if (this.#isPlainOpen) this.#plain.closeStore(true);
    this.#state = "closed";
    this.#dependencies.closed();
  }

  /** Sends nothing after the close, because a later backend may then use the same map name. */
  #send(command: DurableCommand): void {
    if (this.#state === "open") this.#dependencies.commands.send(command);
  }
}

function plainLostError(map: string, member: string): HearsayError {
  const message = `${member}, the last replica of map ${JSON.stringify(map)} without the option durable, has failed before it handed the map over. Its last second of writes and updates may be lost. Check the keys that must not repeat, and stop old instances gracefully`;
  return new HearsayError("ERR_MEMORY_LOST", message, { received: "restarted" });
}
