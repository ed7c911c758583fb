/**
 * Dots, and sets of them: what a replica has seen, in a few numbers.
 *
 *     replica  ann                 bob
 *     numbers  1 2 3 4 · · 7 8     1 2 3
 *     runs     [1, 4, 7, 8]        [1, 3]
 *
 * Each mutation of a replica has the next number; replica and number are its dot. What one has seen of another is
 * nearly always everything up to some number, so a set of dots is kept as runs: first, last, first, last …,
 * ascending, with gaps between them. This is the causal context of Almeida, Shoker and Baquero (2018), with its
 * version vector and its cloud of dots in one form.
 * @module
 */

/** Identifies one mutation across all replicas. */
export interface Dot {
  readonly replica: string;
  /** Counts the replica's mutations from 1. */
  readonly number: number;
}

/** A set of dots as plain data, replicas in the order of their code units. */
export type DotRuns = readonly (readonly [replica: string, runs: readonly number[]])[];

/** One or two dots as plain data: what a write of one key reports. */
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

/** Whether the runs of one replica have this number. @internal */
export function isInRuns(runs: readonly number[], number: number): boolean {
  // The last run that begins at or below the number.
  let low = 0;
  let high = runs.length / 2;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (at(runs, 2 * middle) <= number) low = middle + 1;
    else high = middle;
  }
  return low > 0 && number <= at(runs, 2 * low - 1);
}

/** As many as there are in a packet. */
const FEW_DOTS = 16;
/** Pending runs are merged when their list has this share of the length of the long list. */
const PENDING_SHARE = 1 / 12;

/** A set of writes, each known by its replica and number, stored as ranges. */
export class DotSet {
  readonly #merged = new Map<string, number[]>();
  /**
   * Runs that wait to be merged into long lists. A first copy adds its dots in random order, and merging each batch at once would take
   * quadratic time.
   */
  #pending: Map<string, number[]> | undefined;
  #runCount = 0;
  /** The replica behind all others, if that is known. */
  #last: string | undefined;

  /** Makes a set of ranges. */
  static from(runs: DotRuns): DotSet {
    const set = new DotSet();
    set.addRuns(runs);
    return set;
  }

  /** Makes a set of single dots. */
  static of(dots: Iterable<Dot>): DotSet {
    const numbers = new Map<string, number[]>();
    for (const { replica, number } of dots) {
      const known = numbers.get(replica);
      if (known === undefined) numbers.set(replica, [number]);
      else known.push(number);
    }
    const set = new DotSet();
    for (const [replica, all] of numbers) set.#put(replica, runsOfNumbers(all));
    return set;
  }

  get #runs(): Map<string, number[]> {
    this.#mergePending();
    return this.#merged;
  }

  /** The number of replicas that have a dot in the set. */
  get replicas(): number {
    return this.#merged.size;
  }

  /** Ranges that the set consists of. */
  get runCount(): number {
    this.#mergePending();
    return this.#runCount;
  }

  /** The number of dots in the set. Ranges can cover more dots than could be iterated. */
  get size(): number {
    let size = 0;
    for (const runs of this.#runs.values()) {
      for (let i = 0; i < runs.length; i += 2) size += at(runs, i + 1) - at(runs, i) + 1;
    }
    return size;
  }

  /** The highest number of a replica, or 0. */
  highest(replica: string): number {
    const merged = this.#merged.get(replica)?.at(-1) ?? 0;
    return Math.max(merged, this.#pending?.get(replica)?.at(-1) ?? 0);
  }

  /** Whether the set has this dot. */
  has(replica: string, number: number): boolean {
    const runs = this.#merged.get(replica);
    if (runs === undefined) return false;
    const pending = this.#pending?.get(replica);
    return isInRuns(runs, number) || (pending !== undefined && isInRuns(pending, number));
  }

  /** Whether this set has every dot of the other set. */
  covers(other: DotSet): boolean {
    for (const [replica, runs] of other.#runs) {
      const own = this.#runs.get(replica);
      if (own === undefined || subtract(runs, own).length > 0) return false;
    }
    return true;
  }

  /** Adds a dot. */
  add(replica: string, number: number): void {
    const runs = this.#merged.get(replica);
    if (runs?.at(-1) === number - 1) runs[runs.length - 1] = number;
    else this.#union(replica, [number, number]);
  }

  /**
   * Adds dots. A large number of dots is sorted first, which is faster than inserting each dot
   * separately.
   */
  addDots(dots: readonly Dot[]): void {
    if (dots.length <= FEW_DOTS) for (const { replica, number } of dots) this.add(replica, number);
    else for (const [replica, runs] of DotSet.of(dots).#merged) this.#unionLater(replica, runs);
  }

  /** Adds all dots of another set. */
  addAll(other: DotSet): void {
    for (const [replica, runs] of other.#runs) this.#union(replica, runs);
  }

  /** Adds all dots of plain data. */
  addRuns(runs: DotRuns): void {
    for (const [replica, numbers] of runs) if (numbers.length > 0) this.#union(replica, numbers);
  }

  /** The dots of this set that the other one does not have. */
  minus(other: DotSet): DotSet {
    const rest = new DotSet();
    for (const [replica, runs] of this.#runs) {
      const left = subtract(runs, other.#runs.get(replica) ?? []);
      if (left.length > 0) rest.#put(replica, left);
    }
    return rest;
  }

  /** The dots that both sets have. */
  intersection(other: DotSet): DotSet {
    return this.minus(this.minus(other));
  }

  *[Symbol.iterator](): IterableIterator<Dot> {
    for (const [replica, runs] of this.#runs) {
      for (let i = 0; i < runs.length; i += 2) {
        for (let number = at(runs, i); number <= at(runs, i + 1); number++) {
          yield { replica, number };
        }
      }
    }
  }

  /** A copy as plain data. */
  toRuns(): DotRuns {
    const rows = [...this.#runs].map(([replica, runs]) => [replica, [...runs]] as const);
    return rows.sort(([a], [b]) => (a < b ? -1 : 1));
  }

  /** As plain data, replicas in the order of `renew`: the one that wrote last is the last. */
  inOrder(): DotRuns {
    return Array.from(this.#runs, ([replica, runs]) => [replica, [...runs]] as const);
  }

  /** Marks a replica as the most recent writer. */
  renew(replica: string): void {
    const runs = replica === this.#last ? undefined : this.#merged.get(replica);
    if (runs === undefined) return;
    this.#merged.delete(replica);
    this.#merged.set(replica, runs);
    this.#last = replica;
  }

  /** Drops all dots of a replica. */
  drop(replica: string): void {
    this.#runCount -= (this.#merged.get(replica)?.length ?? 0) / 2;
    this.#merged.delete(replica);
    this.#pending?.delete(replica);
  }

  /** Drops the replicas that were renewed longest ago, down to `most`; never `kept`. */
  dropOldest(most: number, kept: string): void {
    if (this.#merged.size <= most) return;
    for (const replica of this.#merged.keys()) {
      if (this.#merged.size <= most) return;
      if (replica !== kept) this.drop(replica);
    }
  }

  /** Keeps only the first and the last run of the replicas renewed longest ago, until there are no more runs than `most`. */
  dropRuns(most: number): void {
    for (const [replica, runs] of this.#runs) {
      if (this.#runCount <= most) return;
      if (runs.length > 4) this.#put(replica, [...runs.slice(0, 2), ...runs.slice(-2)]);
    }
  }

  #unionLater(replica: string, runs: number[]): void {
    const pending = this.#pending?.get(replica);
    if (pending !== undefined) unite(pending, runs);
    const waiting = pending ?? runs;
    if (waiting.length < PENDING_SHARE * (this.#merged.get(replica)?.length ?? 0)) {
      (this.#pending ??= new Map()).set(replica, waiting);
    } else {
      this.#pending?.delete(replica);
      this.#union(replica, waiting);
    }
  }

  #mergePending(): void {
    if (this.#pending === undefined) return;
    for (const [replica, runs] of this.#pending) this.#union(replica, runs);
    this.#pending = undefined;
  }

  #union(replica: string, runs: readonly number[]): void {
    const own = this.#merged.get(replica);
    if (own === undefined) this.#put(replica, [...runs]);
    else if (at(own, 0) <= at(runs, 0) && at(runs, runs.length - 1) <= at(own, 1)) return;
    else if (runs !== own) {
      const before = own.length;
      if (runs.length > 2) unite(own, runs);
      else insert(own, at(runs, 0), at(runs, 1));
      this.#runCount += (own.length - before) / 2;
    }
  }

  #put(replica: string, runs: number[]): void {
    const known = this.#merged.get(replica);
    if (known === undefined) this.#last = replica;
    this.#runCount += (runs.length - (known?.length ?? 0)) / 2;
    this.#merged.set(replica, runs);
  }
}

function at(runs: readonly number[], index: number): number {
  return runs[index] as number;
}

function runsOfNumbers(numbers: number[]): number[] {
  if (numbers.some((number, i) => i > 0 && number < at(numbers, i - 1))) {
    numbers.sort((a, b) => a - b);
  }
  const runs: number[] = [];
  for (const number of numbers) {
    if (runs.length > 0 && number <= at(runs, runs.length - 1) + 1) runs[runs.length - 1] = number;
    else runs.push(number, number);
  }
  return runs;
}

/** Puts one run into a list, in place: what a single write changes must not cost as much as all that was seen. */
function insert(runs: number[], first: number, last: number): void {
  // The first run that touches the new one, or lies behind it.
  let low = 0;
  let high = runs.length / 2;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (at(runs, 2 * middle + 1) + 1 < first) low = middle + 1;
    else high = middle;
  }
  let end = low;
  while (2 * end < runs.length && at(runs, 2 * end) <= last + 1) end++;
  if (end === low) runs.splice(2 * low, 0, first, last);
  else {
    const from = Math.min(first, at(runs, 2 * low));
    const to = Math.max(last, at(runs, 2 * end - 1));
    runs.splice(2 * low, 2 * (end - low), from, to);
  }
}

/** Puts many runs into a list, in place: a map's first copy adds a few to a long list thousands of times. */
function unite(runs: number[], more: readonly number[]): void {
  let i = runs.length;
  let j = more.length;
  for (let k = 0; k < j; k++) runs.push(0);
  // From the end, so that no run is overwritten before it has moved.
  for (let to = runs.length - 2; j > 0; to -= 2) {
    const isOwn = i > 0 && at(runs, i - 2) > at(more, j - 2);
    const source = isOwn ? runs : more;
    const from = isOwn ? (i -= 2) : (j -= 2);
    runs[to + 1] = at(source, from + 1);
    runs[to] = at(source, from);
  }
  joinTouching(runs);
}

function joinTouching(runs: number[]): void {
  let end = 2;
  for (let i = 2; i < runs.length; i += 2) {
    if (at(runs, i) > at(runs, end - 1) + 1) {
      runs[end++] = at(runs, i);
      runs[end++] = at(runs, i + 1);
    } else runs[end - 1] = Math.max(at(runs, end - 1), at(runs, i + 1));
  }
  runs.length = end;
}

/** The dots in the ranges `a` and not in `b`. */
function subtract(a: readonly number[], b: readonly number[]): number[] {
  const left: number[] = [];
  let j = 0;
  for (let i = 0; i < a.length; i += 2) {
    let first = at(a, i);
    const last = at(a, i + 1);
    while (j < b.length && at(b, j + 1) < first) j += 2;
    for (let k = j; k < b.length && at(b, k) <= last; k += 2) {
      if (at(b, k) > first) left.push(first, at(b, k) - 1);
      first = at(b, k + 1) + 1;
    }
    if (first <= last) left.push(first, last);
  }
  return left;
}
