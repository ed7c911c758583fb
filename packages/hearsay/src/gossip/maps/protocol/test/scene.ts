/**
 * Replicas of one map that compare their rows, at a time that the test sets.
 * @module
 */
import { ClusterTime, turnOf } from "../../../anti-entropy/index.ts";
import type { StoreTurn } from "../../../anti-entropy/index.ts";
import type { CrdtLimits, Delta } from "../../../crdt/index.ts";
import { Sfc32 } from "../../../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../../../core/kernel/index.ts";
import { LAST_WRITER } from "../kinds/last-writer.ts";
import type { MapKind } from "../kinds/map-kind.ts";
import type { MapMemory } from "../map-budget.ts";
import type { MapMutation, MapWrite } from "../map-events.ts";
import { MapStore } from "../map-store.ts";
import type { MapStoreConfig } from "../map-store.ts";
import { RowComparison } from "../row-comparison.ts";

const DAY_MS = 86_400_000;
const NOON = 1_700_000_000_000;

export const STORE_CONFIG: MapStoreConfig = {
  limits: {},
  maxDriftMs: 60_000,
  forgetAfterMs: DAY_MS,
};

export function setOf(
  key: string,
  more: Partial<Extract<MapWrite, { type: "set" }>> = {},
): MapWrite {
  return { type: "set", key, value: Uint8Array.of(1), awaited: undefined, ...more };
}

export interface Node {
  readonly store: MapStore;
  readonly comparison: RowComparison;
  /** How far its clock is off. */
  offMs: number;
  readonly time?: ClusterTime;
}

export interface Heap {
  readonly maxBytes: number;
  readonly memory: MapMemory;
}

export class Scene {
  readonly #kind: MapKind;
  readonly #maxBytes: number;
  readonly #rng = new Sfc32(1);
  now = 0;
  readonly events: NodeEvent[] = [];

  constructor(kind: MapKind = LAST_WRITER as MapKind, maxBytes = 16_384) {
    this.#kind = kind;
    this.#maxBytes = maxBytes;
  }

  get turn(): StoreTurn {
    return this.turnOf({ offMs: 0 });
  }

  turnOf({ offMs, time }: Pick<Node, "offMs" | "time">): StoreTurn {
    const wallMs = NOON + this.now + offMs;
    const turn = turnOf({ rng: this.#rng, wallMs, maxBytes: this.#maxBytes });
    const notify = (event: NodeEvent): void => void this.events.push(event);
    return { ...turn, now: this.now as Instant, time, notify };
  }

  /** A node, which forgets deletions after a day. Nodes with the same `heap` share its limit. */
  node(name: string, limits: Partial<CrdtLimits> = {}, searches = false, heap?: Heap): Node {
    // Small enough that a message has room for what was seen besides.
    const own = { maxValueBytes: 8000, ...limits };
    const options = { ...STORE_CONFIG, replica: name, limits: own };
    const all = { ...options, searches, maxBytes: heap?.maxBytes };
    const store = new MapStore("map", this.#kind, all, name, heap?.memory);
    const time = new ClusterTime(options.maxDriftMs, () => new Set(store.holders));
    return { store, comparison: new RowComparison(name, store), offMs: 0, time };
  }

  /** The next store of a node that has closed its store. */
  reopened({ store: old }: Node, name: string): Node {
    const { lastWrite } = old;
    const options = { ...STORE_CONFIG, replica: name, limits: old.map.limits };
    const all = { ...options, ...(lastWrite && { earlierWrite: lastWrite }) };
    const store = new MapStore("map", this.#kind, all, name);
    return { store, comparison: new RowComparison(name, store), offMs: 0 };
  }

  write(node: Node, key: string, bytes = 100): void {
    const mutation: MapMutation =
      this.#kind.label === "counter"
        ? { type: "add", amount: bytes, awaited: undefined }
        : { type: "set", key, value: new Uint8Array(bytes).fill(1), awaited: undefined };
    node.store.mutate(mutation, this.turnOf(node));
  }

  delete(node: Node, key: string): void {
    if (this.#kind.label === "counter") return;
    node.store.mutate({ type: "delete", key, awaited: undefined }, this.turnOf(node));
  }

  /** Makes a node load a snapshot. */
  load(node: Node, saved: Delta<unknown>): void {
    node.store.mutate({ type: "load", saved, timeoutMs: 0 }, this.turnOf(node));
    node.store.mutate({ type: "acceptFetched" }, this.turnOf(node));
  }

  /** Advances the time, and runs the periodic maintenance of the running nodes. */
  pass(days: number, ...running: readonly Node[]): void {
    this.now += days * DAY_MS;
    for (const node of running) node.store.maintain(this.turnOf(node));
  }

  /**
   * Runs a comparison to its end, and returns the number of messages. `between` is called after
   * each message.
   */
  compare(from: Node, to: Node, between: (step: number) => void = () => {}): number {
    let payload: Uint8Array | undefined = from.comparison.begin(this.turnOf(from));
    let steps = 0;
    while (payload !== undefined) {
      if (++steps > 5000) throw new Error("the comparison does not end");
      if (payload.length > this.#maxBytes) throw new Error(`a message of ${payload.length} bytes`);
      between(steps);
      const next = steps % 2 === 1 ? to : from;
      payload = next.comparison.answer(payload, this.turnOf(next));
    }
    return steps;
  }
}

/** All rows, in an order that does not depend on their arrival. */
export function rowsOf({ store }: Node): string[] {
  const { rows } = store.map.save();
  return rows.map(({ key, replica, number }) => `${key} ${replica} ${number}`).sort();
}
