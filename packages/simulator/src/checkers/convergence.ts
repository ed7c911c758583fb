/**
 * Checks shared maps. A node must never lose a write that it had. After the faults, all live nodes
 * must have the same map, no write of a live node may be lost, and no deleted key may reappear.
 *
 *     a node's row for a key   stamp 3 ──▶ stamp 7 ──▶ stamp 9   stamps only grow within a process
 *
 * A row may disappear only after a deletion with the same or a later stamp.
 * @module
 */
import { stampCount, stampMs } from "../../../hearsay/src/gossip/crdt/index.ts";
import type { NodeEvent } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  LastWriterMap,
  MapEvent,
  MapStore,
} from "../../../hearsay/src/gossip/maps/protocol/index.ts";

type Changed = Extract<MapEvent, { readonly type: "mapChanged" }>;

/** The latest stamp of each key in one process of a node, and whether that write was a deletion. */
type Had = Map<string, { readonly stamp: number; readonly isDeleted: boolean }>;

export class Convergence {
  readonly name = "convergence";
  /** The number of changes that were checked. */
  looks = 0;
  readonly #storeOf: (node: string) => MapStore<LastWriterMap> | undefined;
  readonly #had = new Map<string, Had>();

  constructor(storeOf: (node: string) => MapStore<LastWriterMap> | undefined) {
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
    for (const { key, values } of (event as Changed).changes) {
      this.looks++;
      const stamp = store.map.stampOf(key) ?? 0;
      const before = had.get(key);
      if (before !== undefined && stamp < before.stamp) {
        return `has gone back from ${stampText(before.stamp)} to ${stampText(stamp)} at key ${key}`;
      }
      had.set(key, { stamp, isDeleted: values.length === 0 });
    }
    return undefined;
  }

  /**
   * Lists the keys on which live nodes differ, and the writes that a live node once had but that no
   * node has now.
   */
  differences(live: readonly string[]): string[] {
    const [first, ...others] = live.filter((node) => this.#storeOf(node) !== undefined);
    if (first === undefined) return [];
    const expected = contentsOf(this.#storeOf(first));
    const differing = others.flatMap((node) => {
      return differenceOf(first, expected, node, contentsOf(this.#storeOf(node)));
    });
    return [...differing, ...live.flatMap((node) => this.#lost(node))];
  }

  /** Summarizes the contents of the stores for a report. */
  contents([first]: readonly string[]): string {
    const keys = first === undefined ? 0 : contentsOf(this.#storeOf(first)).size;
    return `maps of ${keys} keys`;
  }

  #lost(node: string): string[] {
    const store = this.#storeOf(node);
    return [...(this.#had.get(node) ?? [])].flatMap(([key, { stamp, isDeleted }]) => {
      const now = store?.map.stampOf(key);
      // A deletion is forgotten when all nodes have seen it.
      if ((now === undefined && isDeleted) || (now ?? 0) >= stamp) return [];
      return [`${node} has lost key ${key}, which it had at ${stampText(stamp)}`];
    });
  }
}

function contentsOf(store: MapStore<LastWriterMap> | undefined): ReadonlyMap<string, number> {
  const rows = [...(store?.map.entries() ?? [])];
  return new Map(rows.map(([key]) => [key, store?.map.stampOf(key) ?? 0]));
}

function differenceOf(
  a: string,
  ofA: ReadonlyMap<string, number>,
  b: string,
  ofB: ReadonlyMap<string, number>,
): string[] {
  for (const key of new Set([...ofA.keys(), ...ofB.keys()])) {
    const [here, there] = [ofA.get(key), ofB.get(key)];
    if (here === there) continue;
    return [`key ${key} differs: ${stampText(here)} on ${a}, but ${stampText(there)} on ${b}`];
  }
  return [];
}

function stampText(stamp: number | undefined): string {
  return stamp === undefined ? "missing" : `at ${stampMs(stamp)}.${stampCount(stamp)}`;
}
