/**
 * Checks shared counters. A node must never revert to an older sum of another node. After the
 * faults, all live nodes must have, for each writer, the latest sum that any live node had. So no
 * increment is counted twice or lost.
 *
 *     a adds 3, then 4     sum 1 of a is 3, sum 2 is 7     all nodes reach sum 2, and none reverts
 *
 * @module
 */
import type { PNCounter } from "../../../hearsay/src/gossip/crdt/index.ts";
import type { NodeEvent } from "../../../hearsay/src/core/kernel/index.ts";
import { replicaOfSum } from "../../../hearsay/src/gossip/maps/protocol/index.ts";
import type { MapEvent, MapStore } from "../../../hearsay/src/gossip/maps/protocol/index.ts";

type Changed = Extract<MapEvent, { readonly type: "mapChanged" }>;
type StoreOf = (node: string) => MapStore<PNCounter> | undefined;

/** The sequence number of the latest sum of each writer. */
type Had = Map<string, number>;

export class Counts {
  readonly name = "counts";
  /** The number of changes that were checked. */
  looks = 0;
  readonly #storeOf: StoreOf;
  readonly #had = new Map<string, Had>();
  /** The sums as their writers reported them, keyed by replica name and sequence number. */
  readonly #counted = new Map<string, number>();

  constructor(storeOf: StoreOf) {
    this.#storeOf = storeOf;
  }

  /** Called when a node starts. Discards the history of its previous process. */
  started(node: string): void {
    this.#had.set(node, new Map());
  }

  /** Checks an event of a node, and describes the violation, if any. */
  event(node: string, event: NodeEvent): string | undefined {
    if (event.type !== "mapChanged") return undefined;
    const store = this.#storeOf(node);
    const had = this.#had.get(node);
    if (store === undefined || had === undefined) return undefined;
    this.looks++;
    const isLocal = (event as Changed).isLocal;
    for (const { replica, number, value = 0 } of store.map.save().rows) {
      if (replica === store.compaction?.totalName) continue;
      const [name, writer] = [`${replica}:${number}`, replicaOfSum(replica)];
      if (isLocal && writer === store.map.replica) this.#counted.set(name, value);
      const before = had.get(replica) ?? 0;
      if (number < before) return `has gone back from count ${before} of ${writer} to ${number}`;
      const counted = this.#counted.get(name);
      if (counted !== value)
        return `has the value ${value} for ${writer}:${number}, but the writer counted ${counted}`;
      had.set(replica, number);
    }
    return undefined;
  }

  /** Lists the sums on live nodes that differ from the latest sum that any live node had. */
  differences(live: readonly string[]): string[] {
    const latest = new Map<string, number>();
    for (const node of live) {
      for (const [replica, number] of this.#had.get(node) ?? []) {
        latest.set(replica, Math.max(number, latest.get(replica) ?? 0));
      }
    }
    return live.flatMap((node) => {
      const store = this.#storeOf(node);
      if (store === undefined) return [];
      const counter = store.map;
      if (store.compaction?.totalName !== undefined) return this.#wrongTotal(node, counter, latest);
      const wrong = [...latest].find(([replica, number]) => {
        return counter.of(replica) !== this.#counted.get(`${replica}:${number}`);
      });
      if (wrong === undefined) return [];
      const [replica, number] = wrong;
      const right = this.#counted.get(`${replica}:${number}`);
      return [
        `${node} has the sum ${counter.of(replica)} for ${replicaOfSum(replica)}, but the writer counted ${right}`,
      ];
    });
  }

  /**
   * Checks the total, because compacted sums cannot be checked individually.
   */
  #wrongTotal(node: string, counter: PNCounter, latest: Had): string[] {
    let right = 0;
    for (const [replica, number] of latest) right += this.#counted.get(`${replica}:${number}`) ?? 0;
    return counter.value() === right
      ? []
      : [`${node} counts ${counter.value()}, expected ${right}`];
  }

  /** Summarizes the contents of the stores for a report. */
  contents([first]: readonly string[]): string {
    const counter = first === undefined ? undefined : this.#storeOf(first)?.map;
    return `counters at ${counter?.value() ?? 0}`;
  }
}
