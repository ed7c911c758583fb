/**
 * Dots and dot sets: a compact record of the writes that a replica has seen.
 *
 *     replica  ann                 bob
 *     numbers  1 2 3 4 · · 7 8     1 2 3
 *     runs     [1, 4, 7, 8]        [1, 3]
 *
 * A dot is a replica's name and the sequence number of one of its mutations. A replica has usually
 * seen all writes of another replica up to some number, so a dot set is stored as ascending,
 * disjoint ranges ("runs"): first, last, first, last … This is the causal context of Almeida,
 * Shoker and Baquero (2018), with the version vector and the dot cloud in one structure.
 * @module
 */
import { RunList, subtractRuns } from "./run-list.ts";

/** Identifies one mutation across all replicas. */
export interface Dot {
  readonly replica: string;
  /** The sequence number of the mutation on its replica, starting at 1. */
  readonly number: number;
}

/** A dot set as plain data, with replicas sorted by UTF-16 code units. */
export type DotRuns = readonly (readonly [replica: string, runs: readonly number[]])[];

/**
 * Returns the causal context of a write to one key, as plain data. The context has one or two dots.
 */
export function runsOf(dot: Dot, other?: Dot): DotRuns {
  const runs = [dot.replica, [dot.number, dot.number]] as const;
  if (other === undefined) return [runs];
  if (other.replica !== dot.replica) {
    const others = [other.replica, [other.number, other.number]] as const;
    return other.replica < dot.replica ? [others, runs] : [runs, others];
  }
  const [first, last] = [Math.min(dot.number, other.number), Math.max(dot.number, other.number)];
  return [[dot.replica, last - first < 2 ? [first, last] : [first, first, last, last]]];
}

/**
 * The first character of a _pinned_ name. Such a name stands for no writer, but for a fact that must
 * outlast any number of writers.
 */
export const PINNED = "~";

/** A set of writes, each identified by its replica and sequence number, stored as ranges. */
export class DotSet {
  readonly #lists = new Map<string, RunList>();
  #runCount = 0;
  #pinned = 0;
  /** The last replica in the iteration order of `#lists`, if it is known. */
  #last: string | undefined;

  /** Creates a set from ranges. */
  static from(runs: DotRuns): DotSet {
    const set = new DotSet();
    set.addRuns(runs);
    return set;
  }

  /** Creates a set from individual dots. */
  static of(dots: Iterable<Dot>): DotSet {
    const set = new DotSet();
    for (const { replica, number } of dots) set.add(replica, number);
    return set;
  }

  /** The number of replicas that have a dot in the set. */
  get replicas(): number {
    return this.#lists.size;
  }

  /** @internal The number of replicas whose names are not pinned. */
  get writers(): number {
    return this.#lists.size - this.#pinned;
  }

  /** The number of ranges that the set consists of. */
  get runCount(): number {
    return this.#runCount;
  }

  /** The number of dots in the set. Ranges can cover more dots than could be iterated. */
  get size(): number {
    let size = 0;
    for (const { runs } of this.#lists.values()) {
      for (let i = 0; i < runs.length; i += 2) {
        size += (runs[i + 1] as number) - (runs[i] as number) + 1;
      }
    }
    return size;
  }

  /**
   * Returns the highest sequence number of a replica, or 0 if the set has no dot of that replica.
   */
  highest(replica: string): number {
    return this.#lists.get(replica)?.highest ?? 0;
  }

  /** Whether the set has this dot. */
  has(replica: string, number: number): boolean {
    return this.#lists.get(replica)?.has(number) ?? false;
  }

  /** @internal Whether the set has this dot, and all earlier dots of its replica. */
  hasAllUpTo({ replica, number }: Dot): boolean {
    const [first, last = 0] = this.#lists.get(replica)?.runs ?? [];
    return first === 1 && last >= number;
  }

  /** Whether this set has every dot of the other set. */
  covers(other: DotSet): boolean {
    for (const [replica, { runs }] of other.#lists) {
      const own = this.#lists.get(replica);
      if (own === undefined || subtractRuns(runs, own.runs).length > 0) return false;
    }
    return true;
  }

  /** Adds a dot. */
  add(replica: string, number: number): void {
    this.#addRun(replica, number, number);
  }

  /** Adds dots. */
  addDots(dots: readonly Dot[]): void {
    for (let i = 0; i < dots.length;) {
      const { replica, number } = dots[i] as Dot;
      let last = number;
      // The rows of a burst or a snapshot often have consecutive numbers.
      while (++i < dots.length && isDot(dots[i] as Dot, replica, last + 1)) last++;
      this.#addRun(replica, number, last);
    }
  }

  /** Adds all dots of another set. */
  addAll(other: DotSet): void {
    for (const [replica, { runs }] of other.#lists) this.#union(replica, runs);
  }

  /** Adds all dots of a set that is given as plain data. */
  addRuns(runs: DotRuns): void {
    for (const [replica, numbers] of runs) if (numbers.length > 0) this.#union(replica, numbers);
  }

  /** Returns the dots of this set that are not in `other`. */
  minus(other: DotSet): DotSet {
    const rest = new DotSet();
    for (const [replica, { runs }] of this.#lists) {
      const left = subtractRuns(runs, other.#lists.get(replica)?.runs ?? []);
      if (left.length > 0) rest.#put(replica, left);
    }
    return rest;
  }

  /** Returns the dots that are in both sets. */
  intersection(other: DotSet): DotSet {
    return this.minus(this.minus(other));
  }

  *[Symbol.iterator](): IterableIterator<Dot> {
    for (const [replica, { runs }] of this.#lists) {
      for (let i = 0; i < runs.length; i += 2) {
        for (let number = runs[i] as number; number <= (runs[i + 1] as number); number++) {
          yield { replica, number };
        }
      }
    }
  }

  /** Returns a copy of the set as plain data. */
  toRuns(): DotRuns {
    return this.inOrder().toSorted(([a], [b]) => (a < b ? -1 : 1));
  }

  /**
   * Returns the set as plain data, with replicas in the order of `renew`, so that the most recent
   * writer is last. Pinned names follow the writers.
   */
  inOrder(): DotRuns {
    const all = [...this.#lists].map(([replica, { runs }]) => [replica, [...runs]] as const);
    if (this.#pinned === 0) return all;
    return all.sort(([a], [b]) => Number(isPinned(a)) - Number(isPinned(b)));
  }

  /** Marks a replica as the most recent writer. */
  renew(replica: string): void {
    const list = replica === this.#last ? undefined : this.#lists.get(replica);
    if (list === undefined) return;
    this.#lists.delete(replica);
    this.#lists.set(replica, list);
    this.#last = replica;
  }

  /** Drops all dots of a replica. */
  drop(replica: string): void {
    this.#runCount -= this.#lists.get(replica)?.count ?? 0;
    if (this.#lists.delete(replica) && isPinned(replica)) this.#pinned--;
  }

  /**
   * Drops the least recently renewed replicas, except `kept`, until at most `max` remain. Pinned
   * names are dropped last, and the replicas in `first` are dropped first.
   * @internal
   */
  dropOldest(max: number, kept: string, first: DotRuns = []): void {
    if (this.#lists.size <= max) return;
    const drop = (replicas: Iterable<string>, arePinned: boolean): void => {
      for (const replica of replicas) {
        if (this.#lists.size <= max) return;
        if (replica !== kept && isPinned(replica) === arePinned) this.drop(replica);
      }
    };
    const older = first.map(([replica]) => replica);
    drop(older, false);
    drop(this.#lists.keys(), false);
    drop(this.#lists.keys(), true);
  }

  /**
   * Reduces the least recently renewed replicas to their first and last range, until at most `max`
   * ranges remain.
   */
  dropRuns(max: number): void {
    for (const [replica, { runs }] of this.#lists) {
      if (this.#runCount <= max) return;
      if (runs.length > 4) this.#put(replica, [...runs.slice(0, 2), ...runs.slice(-2)]);
    }
  }

  #addRun(replica: string, first: number, last: number): void {
    const list = this.#lists.get(replica);
    if (list === undefined) this.#put(replica, [first, last]);
    else this.#extend(list, first, last);
  }

  #union(replica: string, runs: readonly number[]): void {
    const list = this.#lists.get(replica);
    if (list === undefined) return this.#put(replica, runs);
    for (let i = 0; i < runs.length; i += 2) {
      this.#extend(list, runs[i] as number, runs[i + 1] as number);
    }
  }

  #extend(list: RunList, first: number, last: number): void {
    const before = list.count;
    list.add(first, last);
    this.#runCount += list.count - before;
  }

  #put(replica: string, runs: readonly number[]): void {
    const known = this.#lists.get(replica);
    if (known === undefined) this.#last = replica;
    if (known === undefined && isPinned(replica)) this.#pinned++;
    this.#runCount += runs.length / 2 - (known?.count ?? 0);
    this.#lists.set(replica, new RunList(runs));
  }
}

function isPinned(replica: string): boolean {
  return replica.startsWith(PINNED);
}

function isDot(dot: Dot, replica: string, number: number): boolean {
  return dot.number === number && dot.replica === replica;
}
