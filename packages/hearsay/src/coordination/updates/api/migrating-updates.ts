/**
 * Routes the updates of a durable map with `forwardUpdates`. While replicas without the `durable`
 * option remain, the leader of the old ring still decides all updates, so a rolling deployment
 * needs no pause. Afterwards the database decides updates, once the rows of those replicas have
 * been imported.
 * @module
 */
import { later } from "../../../core/kernel/index.ts";
import { GROUP_PREFIX } from "../protocol/index.ts";
import { OwnUpdates } from "./own-updates.ts";
import type { UpdatingNode } from "./own-updates.ts";
import type { KeyUpdates } from "../../../gossip/maps/api/map-backend.ts";
import type { ChangeValues } from "../../../gossip/maps/api/value-change.ts";
import type { CheckedUpdateOptions } from "../../../gossip/maps/api/write-options.ts";

/**
 * This error aborts a request between two attempts, at a point where no attempt can have changed
 * the map.
 */
const NO_PLAIN_REPLICA = new Error("no replica without the option durable remains");

export class MigratingUpdates implements KeyUpdates {
  readonly #store: string;
  readonly #node: UpdatingNode;
  readonly #durable: KeyUpdates;
  readonly #plain: KeyUpdates;
  readonly #known: () => string | undefined;
  #asked = 0;

  /**
   * @param rule the policy of the plain replicas, in the form that update requests carry
   * @param known returns the leader, if this node votes in the old ring and knows its leader
   */
  constructor(
    store: string,
    rule: string,
    node: UpdatingNode,
    durable: KeyUpdates,
    known: () => string | undefined,
  ) {
    this.#known = known;
    this.#store = store;
    this.#node = node;
    this.#durable = durable;
    this.#plain = new OwnUpdates(store, node, () => ({ rule, ownerOf: () => this.#leader() }));
  }

  add(key: string, amount: number, options: CheckedUpdateOptions): Promise<number> {
    return this.#run(options, (updates, left) => updates.add(key, amount, left));
  }

  read(key: string, options: CheckedUpdateOptions): Promise<Uint8Array[]> {
    return this.#run(options, (updates, left) => updates.read(key, left));
  }

  update(key: string, change: ChangeValues, options: CheckedUpdateOptions): Promise<void> {
    return this.#run(options, (updates, left) => updates.update(key, change, left));
  }

  #run<T>(
    options: CheckedUpdateOptions,
    call: (updates: KeyUpdates, options: CheckedUpdateOptions) => Promise<T>,
  ): Promise<T> {
    if (this.#plainReplicas().length === 0) return call(this.#durable, options);
    const { clock } = this.#node.rings;
    const endsAt = later(clock.now(), options.timeoutMs);
    return call(this.#plain, options).catch((error: unknown) => {
      if (error !== NO_PLAIN_REPLICA) throw error;
      const timeoutMs = Math.max(1, Math.ceil(endsAt - clock.now()));
      return call(this.#durable, { ...options, timeoutMs });
    });
  }

  #plainReplicas(): string[] {
    return this.#node.rings.host.running?.durable?.plainReplicas(this.#store) ?? [];
  }

  /**
   * Returns the leader of the old ring, or a guess. A replica that is not the leader rejects the
   * request, and the next attempt asks another replica.
   */
  #leader(): string {
    const replicas = this.#plainReplicas();
    if (replicas.length === 0) throw NO_PLAIN_REPLICA;
    const { running } = this.#node.rings.host;
    const announced = running?.agreement.cluster.hintOf(GROUP_PREFIX + this.#store)?.leaderName;
    const leader = this.#known() ?? announced;
    const isReplica = (name: string): boolean =>
      name === this.#node.rings.self ||
      running?.durable?.replicas(this.#store).includes(name) === true;
    if (leader !== undefined && isReplica(leader)) return leader;
    return replicas[this.#asked++ % replicas.length] as string;
  }
}
