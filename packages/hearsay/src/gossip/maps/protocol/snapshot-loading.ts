/**
 * Loads a snapshot into a map.
 *
 *     the host reads ──▶ load ──▶ wait for a first comparison ──▶ merge the rows
 *                    ──▶ delete resurrected rows ──▶ `mapLoaded`
 *
 * A large snapshot takes many steps. After each step but the last, the store emits `mapLoading`,
 * and the host requests the next step in a later event-loop iteration. Only the step with the last
 * rows merges the snapshot's context and ends the search. Otherwise, a node could mistake this copy
 * for complete, or a missing row for deleted.
 * @module
 */
import type { StoreTurn } from "../../anti-entropy/index.ts";
import { viewedBytes } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { later } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { deltaField, DotSet, rowsOfPage } from "../../crdt/index.ts";
import type {
  Delta,
  Dot,
  DotRuns,
  HybridClock,
  Row,
  SnapshotPage,
  ValueField,
} from "../../crdt/index.ts";
import type { CounterCompaction } from "./counter/compaction.ts";
import type { UnreplicatedWrites } from "./unreplicated-writes.ts";
import type { Forgetting } from "./forgetting.ts";
import type { MapKind, SharedCrdt } from "./kinds/map-kind.ts";
import type { MapEvent, SavedContents } from "./map-events.ts";
import type { MapBudget } from "./map-budget.ts";
import type { Search } from "./search.ts";
import type { UnjudgedRows } from "./unjudged-rows.ts";

/** The parts of a store that loading uses. */
export interface LoadingStore {
  readonly name: string;
  readonly kind: Pick<MapKind, "label" | "value">;
  readonly map: SharedCrdt;
  readonly budget: MapBudget;
  readonly search: Search;
  readonly forgetting: Forgetting;
  readonly compaction: CounterCompaction | undefined;
  readonly clock: HybridClock;
  readonly unreplicated: UnreplicatedWrites;
  readonly unjudged: UnjudgedRows;
  /** Sets the number of bytes that count against the memory limits. */
  hold(bytes: number): void;
  changes(): number;
  clusterMs(turn: StoreTurn): number;
  /** Merges rows regardless of the memory limits, and returns whether any row was new. */
  merge(
    rows: readonly Row<unknown>[],
    context: DotRuns,
    turn: StoreTurn,
    isFirstCopy: boolean,
  ): boolean;
  changed(keys: readonly string[], turn: StoreTurn): void;
}

/**
 * A set of dots that can be added in any order. Each replica has a sparse bitmap, which consists of
 * words of `WORD_BITS` bits.
 */
type DotBits = Map<string, Map<number, number>>;

interface Loaded {
  phase: "waiting" | "merging" | "checking";
  readonly until: Instant;
  readonly context: DotRuns;
  /** The number of writes that the snapshot has seen but no longer contains. */
  readonly gone: number;
  /** Whether the snapshot is merged in steps that the host requests. */
  readonly isStepped: boolean;
  /**
   * The rows and pages that have not been merged yet. The next page to merge is the last in
   * `pages`.
   */
  rows: readonly Row<unknown>[];
  readonly pages: SnapshotPage[];
  steps: number;
  rowCount: number;
  weight: number;
  /** The dots of the rows that have been merged or pruned. */
  readonly dots: DotBits;
  /**
   * `prunedPage` is the page at which `prune` continues. `prunedAt` is the store's change count
   * when `prune` last found nothing.
   */
  prunedPage: number;
  prunedAt: number;
  /** The number of keys that have been checked for resurrected rows. */
  checked: number;
  /** The number of the store's changes that came from this snapshot. */
  ownChanges: number;
  endsSearch: boolean;
  hasRefused: boolean;
}

/** A step merges one page, or checks this many keys. Either takes a few milliseconds. */
const STEP_KEYS = 2048;
/**
 * Merging a large snapshot begins in a separate step, and with only a part of a page, because V8
 * has not compiled the code yet.
 */
const [LARGE_PAGES, FIRST_STEP_ROWS] = [16, 32];
/** The number of bits that fit in a small integer (Smi) in V8. */
const WORD_BITS = 30;

export class SnapshotLoading {
  readonly #store: LoadingStore;
  #delta: Field<Delta<unknown>> | undefined;
  /**
   * The keys that are left to check. An iterator cannot be saved, so a restored machine recreates
   * it.
   */
  #unchecked: Iterator<readonly Row<unknown>[]> | undefined;
  private loaded: Loaded | undefined = undefined;
  /** Whether the host is still reading the snapshot. */
  isReading = false;

  constructor(store: LoadingStore) {
    this.#store = store;
  }

  get isActive(): boolean {
    return this.loaded !== undefined;
  }

  /** Whether the snapshot may have rows that the store lacks. */
  get isPending(): boolean {
    return this.isReading || this.isActive;
  }

  /** Whether the stepwise merge has begun and has not finished. */
  get isStepping(): boolean {
    return this.loaded !== undefined && this.loaded.phase !== "waiting";
  }

  /** The number of rows that have not been merged yet. */
  get rows(): number {
    return this.loaded?.rowCount ?? 0;
  }

  get gone(): number {
    return this.loaded?.gone ?? 0;
  }

  load({ rows, context, encoded }: SavedContents, timeoutMs: number, { now }: StoreTurn): void {
    const rowCount = rows.length + (encoded?.rowCount ?? 0);
    this.#unchecked = undefined;
    this.isReading = false;
    this.loaded = {
      phase: "waiting",
      until: later(now, timeoutMs),
      context,
      gone: Math.max(0, DotSet.from(context).size - rowCount),
      isStepped: encoded !== undefined && this.#store.compaction === undefined,
      rows,
      pages: encoded?.pages.toReversed() ?? [],
      steps: 0,
      rowCount,
      weight: this.#weightOf(rows) + (encoded?.weight ?? 0),
      dots: new Map(),
      prunedPage: 0,
      prunedAt: -1,
      checked: 0,
      ownChanges: 0,
      endsSearch: false,
      hasRefused: false,
    };
    this.reserve();
  }

  /** Counts the rows that have not been merged yet against the memory limits. */
  reserve(): void {
    this.#store.hold(this.loaded?.weight ?? 0);
  }

  /** Begins to merge the snapshot, if there is one. */
  apply(turn: StoreTurn, endsSearch = false): void {
    const { loaded } = this;
    if (loaded === undefined || loaded.phase === "checking") {
      if (endsSearch) this.#store.search.end();
      return;
    }
    loaded.endsSearch ||= endsSearch;
    if (loaded.phase !== "waiting") return;
    loaded.phase = "merging";
    if (isLarge(loaded)) turn.notify<MapEvent>({ type: "mapLoading", map: this.#store.name });
    else this.step(turn);
  }

  maintain(turn: StoreTurn): void {
    if (this.loaded !== undefined && turn.now >= this.loaded.until) this.apply(turn);
  }

  step(turn: StoreTurn): void {
    const { loaded } = this;
    if (loaded === undefined || loaded.phase === "waiting") return;
    if (loaded.phase === "merging") this.#merge(loaded, turn);
    const isDone = loaded.phase === "checking" && this.#deleteRevived(loaded, turn);
    if (isDone) this.loaded = undefined;
    turn.notify<MapEvent>({ type: isDone ? "mapLoaded" : "mapLoading", map: this.#store.name });
  }

  /**
   * Frees the memory of some unmerged rows that other nodes have sent or replaced in the meantime.
   * Returns whether there were any such rows.
   */
  prune(): boolean {
    const { loaded } = this;
    const { map } = this.#store;
    if (loaded === undefined || loaded.prunedAt === this.#store.changes()) return false;
    const { pages } = loaded;
    const covered = loaded.rows.filter((row) => map.covers(row));
    if (covered.length > 0) loaded.rows = loaded.rows.filter((row) => !map.covers(row));
    for (let left = pages.length; left > 0 && covered.length < STEP_KEYS; left--) {
      const at = loaded.prunedPage++ % pages.length;
      const page = pages[at] as SnapshotPage;
      const skipped = new Set(page.skipped);
      for (const [i, row] of this.#rowsOf({ ...page, skipped: [] }).entries()) {
        if (skipped.has(i) || !map.covers(row)) continue;
        skipped.add(i);
        covered.push(row);
      }
      pages[at] = { ...page, skipped: [...skipped] };
    }
    if (covered.length === 0) loaded.prunedAt = this.#store.changes();
    this.#release(loaded, covered);
    return covered.length > 0;
  }

  #merge(loaded: Loaded, turn: StoreTurn): void {
    const store = this.#store;
    const { map, compaction } = store;
    const given = this.#nextRows(loaded);
    const isLast = loaded.pages.length === 0;
    this.#release(loaded, given);
    if (isLast) loaded.phase = "checking";
    const { isFirstCopy } = store.search;
    if (isLast && loaded.endsSearch) store.search.end();
    const { horizonMs } = store.forgetting;
    const nowMs = store.clusterMs(turn);
    const rows = compaction?.admit(given, "snapshot", turn) ?? given;
    const alive = rows.filter((row) => !map.wasDeleted(row, horizonMs, nowMs));
    const [changes, refusals] = [store.changes(), map.refusals];
    const context = isLast && !loaded.hasRefused ? loaded.context : [];
    if (store.merge(alive, context, turn, isFirstCopy)) store.unreplicated.accept(turn.now);
    loaded.hasRefused ||= map.refusals !== refusals;
    loaded.ownChanges += store.changes() - changes;
  }

  #nextRows(loaded: Loaded): readonly Row<unknown>[] {
    const { pages, isStepped } = loaded;
    const isPartial = isLarge(loaded);
    const taken = isPartial && loaded.rows.length > 0 ? [] : pages.splice(isStepped ? -1 : 0);
    const rows = loaded.rows.concat(...taken.toReversed().map((page) => this.#rowsOf(page)));
    loaded.rows = isPartial ? rows.splice(FIRST_STEP_ROWS + ++loaded.steps) : [];
    return rows;
  }

  /**
   * Deletes resurrected rows, which the snapshot has seen but no longer contains. Such rows come
   * from an older snapshot that another replica merged first. Returns whether all rows have been
   * checked.
   */
  #deleteRevived(loaded: Loaded, turn: StoreTurn): boolean {
    const store = this.#store;
    const { map, clock, forgetting } = store;
    if (store.compaction !== undefined || store.changes() === loaded.ownChanges) return true;
    const nowMs = store.clusterMs(turn);
    const seen = DotSet.from(loaded.context);
    const rows = this.#nextUnchecked(loaded);
    const revived = rows.filter((row) => {
      const isOld = !clock.isRecent(row.order, forgetting.horizonMs, nowMs);
      return isOld && seen.has(row.replica, row.number) && !hasDot(loaded.dots, row);
    });
    if (store.unjudged.among(rows, seen).some((row) => !hasDot(loaded.dots, row)))
      turn.notify<MapEvent>({ type: "mapUnjudged", map: store.name });
    if (revived.length > 0) {
      for (const row of revived) map.deleteAgain(row, nowMs);
      store.changed([...new Set(revived.map(({ key }) => key))], turn);
      store.unreplicated.accept(turn.now);
    }
    return this.#unchecked === undefined;
  }

  #nextUnchecked(loaded: Loaded): Row<unknown>[] {
    if (this.#unchecked === undefined) {
      this.#unchecked = this.#store.map.scan();
      for (let i = 0; i < loaded.checked; i++) this.#unchecked.next();
    }
    const rows: Row<unknown>[] = [];
    for (; rows.length < STEP_KEYS || !loaded.isStepped; loaded.checked++) {
      const next = this.#unchecked.next();
      if (next.done === true) {
        this.#unchecked = undefined;
        break;
      }
      rows.push(...next.value);
    }
    return rows;
  }

  /** Accounts for rows that no longer wait to be merged. */
  #release(loaded: Loaded, rows: readonly Row<unknown>[]): void {
    addDots(loaded.dots, rows);
    loaded.rowCount -= rows.length;
    loaded.weight -= this.#weightOf(rows);
    this.reserve();
  }

  #rowsOf(page: SnapshotPage): readonly Row<unknown>[] {
    this.#delta ??= deltaField(loadedValue(this.#store.kind), this.#store.map.limits);
    // Copy the page, because values may be views, and a retained row must not retain the whole
    // file.
    return rowsOfPage({ ...page, bytes: new Uint8Array(page.bytes) }, this.#delta);
  }

  #weightOf(rows: readonly Row<unknown>[]): number {
    let weight = 0;
    for (const row of rows) weight += this.#store.budget.weightOf(row);
    return weight;
  }
}

/**
 * Decodes the values of a snapshot. A last-writer-wins map copies its values, so they need no
 * buffers of their own.
 */
function loadedValue({ label, value }: LoadingStore["kind"]): ValueField<unknown> {
  return label === "last-writer-wins" ? viewedBytes : value;
}

function isLarge({ isStepped, pages }: Loaded): boolean {
  return isStepped && pages.length > LARGE_PAGES;
}

/** Adds dots to a bitmap. Consecutive dots often share a word, which is then written only once. */
function addDots(dots: DotBits, added: readonly Dot[]): void {
  let bits = 0;
  for (let i = 0; i < added.length; i++) {
    const { replica, number } = added[i] as Dot;
    const next = added[i + 1];
    const at = Math.floor(number / WORD_BITS);
    bits |= 1 << (number % WORD_BITS);
    if (next?.replica === replica && Math.floor(next.number / WORD_BITS) === at) continue;
    let message = dots.get(replica);
    if (message === undefined) dots.set(replica, (message = new Map()));
    message.set(at, (message.get(at) ?? 0) | bits);
    bits = 0;
  }
}

function hasDot(dots: DotBits, { replica, number }: Dot): boolean {
  const word = dots.get(replica)?.get(Math.floor(number / WORD_BITS)) ?? 0;
  return (word & (1 << (number % WORD_BITS))) !== 0;
}
