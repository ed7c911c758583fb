/**
 * Fetches the rows that another replica had when the pull began. The caller polls the pull, and
 * decides when to give up.
 * @module
 */
import { later, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MapStore, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";

export class Pull {
  isDone = false;
  readonly #host: NodeMapHost;
  readonly #store: string;
  readonly #replica: string;
  /** The time at which the request is repeated. It is unset until the pull has begun. */
  #repeatAt: Instant | undefined;
  /**
   * Whether this pull has joined an earlier pull, which may miss later writes. If so, another pull
   * follows.
   */
  #isShared = false;

  constructor(host: NodeMapHost, store: string, replica: string) {
    this.#host = host;
    this.#store = store;
    this.#replica = replica;
  }

  get hasBegun(): boolean {
    return this.#repeatAt !== undefined;
  }

  /** Sends or repeats the request, or notices that the pull is done. */
  advance({ transfer }: MapStore): void {
    const now = this.#host.now();
    const isOpen = transfer.pulls.has(this.#replica);
    if (this.hasBegun && !isOpen && !this.#isShared) return void (this.isDone = true);
    if (isOpen && (transfer.isInFlight(now) || now < (this.#repeatAt ?? now))) return;
    if (!isOpen || !this.hasBegun) this.#isShared = isOpen;
    this.#repeatAt = later(now, RESPONSE_MS);
    this.#host.command({ type: "reconcile", store: this.#store, pullFrom: this.#replica });
  }
}
