/**
 * A replicated map whose updates are ordered by a leader. The map's policy defines the quorum, and
 * can change while the map is open. With the policy "all", each side of a partition has its own leader.
 * @module
 */
import type { KindNames } from "../../../gossip/maps/protocol/index.ts";
import { GossipBackend } from "../../../gossip/maps/api/gossip-backend.ts";
import type { GossipBackendDependencies } from "../../../gossip/maps/api/gossip-backend.ts";
import type {
  BackendListener,
  BackendOptions,
  KeyUpdates,
} from "../../../gossip/maps/api/map-backend.ts";
import type { MapUpdates } from "./map-updates.ts";
import { resolveRingOptions } from "../../agreement/api/ring-options.ts";
import type { ResolvedRingOptions } from "../../agreement/api/ring-options.ts";

export class QuorumBackend extends GossipBackend {
  readonly #updates: MapUpdates;
  /**
   * This stays false on a node that has stopped, because such a node does not open its backends.
   */
  #isOpen = false;

  constructor(
    name: string,
    kind: KindNames,
    dependencies: GossipBackendDependencies,
    updates: MapUpdates,
  ) {
    super(name, kind, dependencies);
    this.#updates = updates;
  }

  get hasPolicy(): boolean {
    return this.#updates.hasPolicy(this.storeName);
  }

  get hasOwnPolicy(): boolean {
    return this.#updates.hasOwnPolicy(this.storeName);
  }

  get lacksChoice(): boolean {
    return !this.#updates.hasChoice(this.storeName);
  }

  override open(listener: BackendListener, options: BackendOptions): void {
    this.#isOpen = true;
    this.#updates.opened(this.storeName, policyOf(options));
    super.open(listener, options);
  }

  override configure(options: BackendOptions): void {
    super.configure(options);
    const policy = policyOf(options);
    if (this.#isOpen && policy) this.#updates.setPolicy(this.storeName, policy);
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

/** The options of the ring that orders a map's updates; `undefined` if the map has no policy. */
export function policyOf({ policy }: BackendOptions): ResolvedRingOptions | undefined {
  return policy && resolveRingOptions({ policy });
}
