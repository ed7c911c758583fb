/**
 * Chooses the backend of each map, and owns the objects that the backends of a node share.
 * @module
 */
import { HearsayError, LazyMap } from "../../../core/kernel/index.ts";
import type { NodeEvent } from "../../../core/kernel/index.ts";
import type { DurableEvent, DurableCommand } from "../protocol/index.ts";
import { storeNameOf } from "../../../gossip/maps/protocol/index.ts";
import type { KindNames, MapEvent } from "../../../gossip/maps/protocol/index.ts";
import { DurableCommands } from "./durable-commands.ts";
import type { DurableDependencies } from "./durable-commands.ts";
import { GossipBackend, noUpdatesError } from "../../../gossip/maps/api/gossip-backend.ts";
import type { BackendOptions, MapBackend } from "../../../gossip/maps/api/map-backend.ts";
import { MapUpdates } from "../../updates/api/map-updates.ts";
import { MigrationBackend } from "./migration-backend.ts";
import { OldRings } from "./old-rings.ts";
import type { UpdatingNode } from "../../updates/api/own-updates.ts";
import { QuorumBackend } from "../../updates/api/quorum-backend.ts";
import { DURABLE } from "../protocol/index.ts";
import type {
  BackendHost,
  BackendProvider,
  DatabaseStatus,
} from "../../../cluster/maps/api/backend-provider.ts";

type BackendsDependencies = BackendHost & Pick<DurableDependencies, "durableNode" | "soon">;

/**
 * The events of the durable maps' state machine that concern a single map. They can arrive after
 * that map was closed.
 */
const MIGRATION_EVENTS: ReadonlySet<string> = new Set<DurableEvent["type"]>([
  "durableChanged",
  "durableReady",
  "durableRefused",
  "plainWanted",
  "plainSeeded",
  "plainLost",
  "ringSought",
  "votesWanted",
  "votesImported",
]);

export class MapBackends implements BackendProvider<UpdatingNode> {
  readonly #dependencies: BackendsDependencies;
  /** This is `undefined` if the node has no database. */
  readonly #commands: DurableCommands | undefined;
  /** The durable maps that are open, or are waiting for their last writes. */
  readonly #durable = new LazyMap<string, MigrationBackend>();
  #updates: MapUpdates | undefined;
  #oldRings: OldRings | undefined;
  #isStarted = false;

  constructor(dependencies: BackendsDependencies) {
    this.#dependencies = dependencies;
    this.#commands =
      dependencies.durableNode && new DurableCommands(dependencies.durableNode, dependencies);
  }

  connect(node: UpdatingNode): void {
    this.#updates = new MapUpdates(node, this.#dependencies.host, this.#dependencies.hosted);
    this.#oldRings = new OldRings(node, this.#updates);
  }

  get database(): DatabaseStatus | undefined {
    return this.#commands?.machine;
  }

  start(): void {
    this.#isStarted = true;
    for (const backend of this.#durable.values()) backend.start();
  }

  check(name: string, { policy, durable }: BackendOptions): void {
    if (durable === true && this.#commands === undefined) {
      const message = `durable: map ${JSON.stringify(name)} needs a database. Create the node with the option database, such as postgres(pool) from "hearsay/postgres"`;
      throw new HearsayError("ERR_OPTION", message, { option: "durable", received: true });
    }
    if (policy !== undefined && this.#updates === undefined) throw noUpdatesError();
  }

  create(name: string, kind: KindNames, { durable }: BackendOptions): MapBackend {
    const dependencies = this.#dependencies;
    const closing = this.#durable.get(storeNameOf(kind, name));
    if (durable === true)
      return closing ?? this.#migrate(new GossipBackend(name, kind, dependencies), false);
    closing?.database.finishClosing();
    if (this.#updates === undefined || kind.label === "set" || kind.label === "counter")
      return new GossipBackend(name, kind, dependencies);
    return new QuorumBackend(name, kind, dependencies, this.#updates);
  }

  replace(backend: MapBackend, { durable }: BackendOptions): MapBackend | undefined {
    if (durable !== true || !(backend instanceof GossipBackend)) return undefined;
    backend.detach();
    return this.#migrate(backend, true);
  }

  announced(store: string): { readonly durable: true } | undefined {
    return this.#commands?.machine?.isListed(store) === true ? { durable: true } : undefined;
  }

  acquiredForPeer(store: string): void {
    this.#updates?.acquiredForPeer(store);
  }

  /**
   * Whether a store that was opened to serve another node must stay open, so that durable replicas
   * wait for the updates in this node's vote file.
   */
  needsAcquiredStore(store: string): boolean {
    return this.announced(store) !== undefined && this.#oldRings?.hasUnclaimedVotes(store) === true;
  }

  intercept(store: string, event: MapEvent): boolean {
    return this.#durable.get(store)?.deliver(event) === true;
  }

  deliver(given: NodeEvent): boolean {
    const event = given as DurableEvent;
    if (event.type === "durableSettled") this.#commands?.settle(event);
    else if (event.type === "durableUnknown")
      this.#dependencies.discovered(event.map, { durable: true });
    else if (MIGRATION_EVENTS.has(event.type) && "map" in event)
      this.#durable.get(event.map)?.deliver(event);
    else return this.#updates?.deliver(event) === true;
    return true;
  }

  pollDatabase(): void {
    const node = this.#dependencies.durableNode;
    node?.need().driver.command(DURABLE, { type: "poll" } satisfies DurableCommand);
  }

  isCaughtUp(map: string): boolean {
    return this.#dependencies.durableNode?.need().durable?.isCaughtUp(map) === true;
  }

  foreignReplicas(map: string): readonly string[] {
    return this.#commands?.machine?.foreignReplicas(map) ?? [];
  }

  async drain(timeoutMs: number): Promise<string[]> {
    const each = Array.from(this.#durable, async ([map, { database }]) =>
      (await database.drain(timeoutMs)) ? [] : [map],
    );
    return (await Promise.all(each)).flat();
  }

  stop(error: Error): void {
    for (const backend of this.#durable.values()) backend.stop(error);
    this.#updates?.stop();
  }

  #migrate(plain: GossipBackend, isPlainOpen: boolean): MigrationBackend {
    this.#updates?.drained(plain.storeName);
    const backend: MigrationBackend = new MigrationBackend(plain, isPlainOpen, {
      ...this.#dependencies,
      commands: this.#commands as DurableCommands,
      updates: this.#updates,
      oldRings: this.#oldRings,
      opened: () => {
        this.#durable.set(plain.storeName, backend);
        if (this.#isStarted) backend.start();
      },
      closed: () => this.#durable.delete(plain.storeName),
    });
    return backend;
  }
}
