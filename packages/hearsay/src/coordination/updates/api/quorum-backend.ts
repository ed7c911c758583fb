/**
 * A replicated map whose updates a leader orders. The map's policy defines the quorum, and can
 * change while the map is open. Without a policy, each side of a partition has its own leader.
 * @module
 */
import type { KindNames } from "../../../gossip/maps/protocol/index.ts";
import { GossipBackend } from "../../../cluster/maps/api/gossip-backend.ts";
import type { GossipBackendPorts } from "../../../cluster/maps/api/gossip-backend.ts";
import type { BackendListener, BackendOptions } from "../../../gossip/maps/api/map-backend.ts";
import type { MapUpdates } from "./map-updates.ts";
import type { KeyUpdates } from "./own-updates.ts";

export class QuorumBackend extends GossipBackend {
  readonly #updates: MapUpdates;
  /** A node that has stopped does not open its backends. */
  #isOpen = false;

  constructor(name: string, kind: KindNames, ports: GossipBackendPorts, updates: MapUpdates) {
    super(name, kind, ports);
    this.#updates = updates;
  }

  get hasPolicy(): boolean {
    return this.#updates.hasPolicy(this.storeName);
  }

  override open(listener: BackendListener, options: BackendOptions): void {
    this.#isOpen = true;
    this.#updates.opened(this.storeName, options.policy);
    super.open(listener, options);
  }

  override configure(options: BackendOptions): void {
    super.configure(options);
    if (this.#isOpen && options.policy) this.#updates.setPolicy(this.storeName, options.policy);
  }

  override updates(): KeyUpdates {
    return this.#updates.of(this.storeName);
  }

  override isLinearizable(): boolean {
    return this.hasPolicy;
  }

  override storeOpened(error?: Error): void {
    if (error !== undefined) super.storeOpened(error);
    else this.#updates.whenCurrent(this.storeName, (failure) => super.storeOpened(failure));
  }

  override detach(): void {
    this.#updates.closed(this.storeName);
    super.detach();
  }

  protected override released(): void {
    this.#updates.released(this.storeName);
    super.released();
  }

  protected override drained(): void {
    this.#updates.drained(this.storeName);
  }
}
