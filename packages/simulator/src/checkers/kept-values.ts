/**
 * Checks maps that keep concurrent values. After the faults, all live nodes must have every value
 * that any of them had, except for values that a later writer had seen. A deletion removes only the
 * values that its node had seen, and those values must never reappear.
 *
 *     a  sets x        a1
 *     b  deletes x     b1, has seen a1
 *     a  sets x        a2, has seen a1      correct: x = a2, because no later writer had seen a2
 *
 * The checker determines what a writer had seen from the writer's node at the time of the write,
 * not from the rows of the map.
 * @module
 */
import type { Dot } from "../../../hearsay/src/gossip/crdt/index.ts";
import type { NodeEvent } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  MapEvent,
  MapStore,
  ObservedRemoveMap,
} from "../../../hearsay/src/gossip/maps/protocol/index.ts";

type Changed = Extract<MapEvent, { readonly type: "mapChanged" }>;
type StoreOf = (node: string) => MapStore<ObservedRemoveMap> | undefined;

interface Write {
  readonly key: string;
  readonly isDeletion: boolean;
  /** The writes of this key that the writer had seen. */
  readonly over: readonly string[];
}

/**
 * The state of one process of a node: the current writes of each key, and all writes that the
 * process ever had.
 */
interface ProcessWrites {
  readonly has: Map<string, ReadonlySet<string>>;
  readonly had: Set<string>;
}

export class KeptValues {
  readonly name = "keptValues";
  /** The number of changes that were checked. */
  looks = 0;
  readonly #storeOf: StoreOf;
  readonly #processes = new Map<string, ProcessWrites>();
  readonly #writes = new Map<string, Write>();
  /** The writes that a later writer had seen. */
  readonly #seenOver = new Set<string>();

  constructor(storeOf: StoreOf) {
    this.#storeOf = storeOf;
  }

  /** Called when a node starts. Discards the history of its previous process. */
  started(node: string): void {
    this.#processes.set(node, { has: new Map(), had: new Set() });
  }

  /** Checks an event of a node, and describes the violation, if any. */
  event(node: string, event: NodeEvent): string | undefined {
    if (event.type !== "mapChanged") return undefined;
    const { changes, isLocal } = event as Changed;
    const store = this.#storeOf(node);
    const processWrites = this.#processes.get(node);
    if (store === undefined || processWrites === undefined) return undefined;
    for (const { key } of changes) {
      this.looks++;
      const before = processWrites.has.get(key) ?? new Set<string>();
      const now = new Set(store.map.siblings(key).map(nameOf));
      if (isLocal) this.#learn(store, key, before);
      const wrong = this.#wrong(key, before, now, processWrites);
      if (wrong !== undefined) return wrong;
      processWrites.has.set(key, now);
      for (const write of now) processWrites.had.add(write);
    }
    return undefined;
  }

  /** Lists the values that live nodes lack, or should no longer have. */
  differences(live: readonly string[]): string[] {
    const there = live.filter((node) => this.#storeOf(node) !== undefined);
    const expected = this.#expected(there);
    return there.flatMap((node) => {
      const has = valuesOf(this.#storeOf(node));
      const lacks = [...expected].find(([write]) => !has.has(write));
      if (lacks !== undefined) return [`${node} has lost ${lacks[0]} of key ${lacks[1]}`];
      const more = [...has].find(([write]) => !expected.has(write));
      return more === undefined ? [] : [`${node} still has ${more[0]} of key ${more[1]}`];
    });
  }

  /** Summarizes the contents of the stores for a report. */
  contents([first]: readonly string[]): string {
    return `maps of ${(first === undefined ? undefined : this.#storeOf(first))?.size ?? 0} keys`;
  }

  /**
   * Records a local write. It is the only value of its key at this point, because it replaces all
   * values that the node had.
   */
  #learn(store: MapStore<ObservedRemoveMap>, key: string, before: ReadonlySet<string>): void {
    const [row] = store.map.siblings(key);
    if (row === undefined) return;
    const isDeletion = row.value?.value === undefined;
    this.#writes.set(nameOf(row), { key, isDeletion, over: [...before] });
    for (const write of before) this.#seenOver.add(write);
  }

  #wrong(
    key: string,
    before: ReadonlySet<string>,
    now: ReadonlySet<string>,
    { had }: ProcessWrites,
  ): string | undefined {
    for (const write of before) {
      if (now.has(write) || this.#seenOver.has(write)) continue;
      // A deletion is forgotten when all nodes have seen it.
      if (this.#writes.get(write)?.isDeletion === true) continue;
      return `has lost ${write} of key ${key}, although no later writer had seen it`;
    }
    for (const write of now) {
      if (!before.has(write) && had.has(write)) return `has ${write} of key ${key} again`;
    }
    return undefined;
  }

  /**
   * Returns all writes that live nodes ever had, except for the writes that a later writer had
   * seen.
   */
  #expected(live: readonly string[]): ReadonlyMap<string, string> {
    const had = new Set(live.flatMap((node) => [...(this.#processes.get(node)?.had ?? [])]));
    const over = new Set<string>();
    const open = [...had];
    for (let write = open.pop(); write !== undefined; write = open.pop()) {
      for (const older of this.#writes.get(write)?.over ?? []) {
        if (over.has(older)) continue;
        over.add(older);
        open.push(older);
      }
    }
    const expected = new Map<string, string>();
    for (const write of had) {
      const known = this.#writes.get(write);
      if (known !== undefined && !known.isDeletion && !over.has(write)) {
        expected.set(write, known.key);
      }
    }
    return expected;
  }
}

function nameOf({ replica, number }: Dot): string {
  return `${replica}:${number}`;
}

/** Maps each current write that has a value to its key. */
function valuesOf(store: MapStore<ObservedRemoveMap> | undefined): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const key of store?.keys() ?? []) {
    for (const row of store?.map.siblings(key) ?? []) {
      if (row.value?.value !== undefined) values.set(nameOf(row), key);
    }
  }
  return values;
}
