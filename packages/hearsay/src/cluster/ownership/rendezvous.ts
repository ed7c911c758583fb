/**
 * Rendezvous hashing (highest random weight): each member draws a number for each key, and the
 * member with the highest number owns the key.
 *
 *     key "report"    ann 0.31    bob 0.87 ◀ owner    cem 0.52 ◀ next in line
 *
 * All nodes with the same members and weights compute the same owners. When a member joins or
 * leaves, only its own share of the keys moves. A member with twice the weight of another member
 * owns twice as many keys.
 *
 * The hash functions are part of the protocol: a node that drew different numbers would disagree
 * with the cluster about all owners.
 * @see docs/sharding.md
 * @module
 */
import { ln } from "../../core/kernel/index.ts";

/** A member that can own keys. */
export interface WeightedMember {
  readonly name: string;
  /** The member's weight, which must be greater than 0. */
  readonly weight: number;
}

/** The members that have the same weight, ordered by name, with the two hashes of each name. */
interface Group {
  readonly weight: number;
  readonly names: readonly string[];
  /** The index of each name among all candidates. */
  readonly places: readonly number[];
  readonly high: Int32Array;
  readonly low: Int32Array;
}

interface Ranked {
  readonly name: string;
  readonly draw: number;
  readonly weight: number;
}

const MIN_DRAW = -0x8000_0000;
const TWO_32 = 0x1_0000_0000;

export class Rendezvous {
  /** All candidates, ordered by name. */
  readonly candidates: readonly WeightedMember[];
  // The groups are built at the first lookup, because most views are replaced before any key is
  // looked up, or are used only for jobs.
  #groups: readonly Group[] | undefined;

  constructor(candidates: readonly WeightedMember[]) {
    this.candidates = [...candidates].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the member that owns a key, or `undefined` if there are no candidates. */
  owner(key: string): string | undefined {
    const high = highHash(key);
    const low = lowHash(key);
    let best: Ranked | undefined;
    this.#groups ??= groupsOf(this.candidates);
    for (const { names, weight, high: highs, low: lows } of this.#groups) {
      let winner = 0;
      let max = MIN_DRAW;
      for (let i = 0; i < highs.length; i++) {
        const draw = drawOf((highs[i] as number) ^ high, (lows[i] as number) ^ low);
        if (draw <= max) continue;
        max = draw;
        winner = i;
      }
      const next = { name: names[winner] as string, draw: max, weight };
      if (best === undefined || isBefore(next, best)) best = next;
    }
    return best?.name;
  }

  /**
   * Returns up to `count` members: the owner of a key, followed by the members that are next in
   * line.
   */
  owners(key: string, count: number): string[] {
    const high = highHash(key);
    const low = lowHash(key);
    const best: Ranked[] = [];
    this.#groups ??= groupsOf(this.candidates);
    for (const { names, weight, high: highs, low: lows } of this.#groups) {
      // Within a group, the drawn numbers alone determine the order. Only the best `count` members
      // of each group need the weighted comparison with other groups.
      let min = MIN_DRAW - 1;
      const ofGroup: Ranked[] = [];
      for (let i = 0; i < names.length; i++) {
        const draw = drawOf((highs[i] as number) ^ high, (lows[i] as number) ^ low);
        if (draw <= min) continue;
        insert(ofGroup, { name: names[i] as string, draw, weight }, count);
        if (ofGroup.length === count) min = (ofGroup[count - 1] as Ranked).draw;
      }
      for (const ranked of ofGroup) insert(best, ranked, count);
    }
    return best.map(({ name }) => name);
  }

  /**
   * Returns a finite number for each of `candidates`. The candidates are in line in the order of
   * these numbers, and of their names if the numbers are equal.
   */
  delays(key: string): number[] {
    const high = highHash(key);
    const low = lowHash(key);
    const groups = (this.#groups ??= groupsOf(this.candidates));
    const delays = Array<number>(this.candidates.length);
    for (const { places, weight, high: highs, low: lows } of groups) {
      for (let i = 0; i < places.length; i++) {
        const draw = drawOf((highs[i] as number) ^ high, (lows[i] as number) ^ low);
        delays[places[i] as number] =
          groups.length === 1 ? -draw : Math.min(delayOf({ draw, weight }), Number.MAX_VALUE);
      }
    }
    return delays;
  }
}

function groupsOf(candidates: readonly WeightedMember[]): Group[] {
  const byWeight = Map.groupBy(candidates.keys(), (i) => (candidates[i] as WeightedMember).weight);
  return Array.from(byWeight, ([weight, places]) => {
    const names = places.map((i) => (candidates[i] as WeightedMember).name);
    const [high, low] = [new Int32Array(names.map(highHash)), new Int32Array(names.map(lowHash))];
    return { weight, names, places, high, low };
  });
}

/** Inserts a member into the sorted list `best`, and keeps only the first `count` entries. */
function insert(best: Ranked[], next: Ranked, count: number): void {
  let at = best.length;
  while (at > 0 && isBefore(next, best[at - 1] as Ranked)) at--;
  if (at >= count) return;
  best.splice(at, 0, next);
  if (best.length > count) best.pop();
}

function isBefore(a: Ranked, b: Ranked): boolean {
  if (a.weight === b.weight) return a.draw > b.draw || (a.draw === b.draw && a.name < b.name);
  const [ofA, ofB] = [delayOf(a), delayOf(b)];
  return ofA < ofB || (ofA === ofB && a.name < b.name);
}

/**
 * Converts a drawn number into an exponentially distributed time whose rate is the weight. The
 * member with the shortest time wins, so each member wins in proportion to its weight.
 */
function delayOf({ draw, weight }: Omit<Ranked, "name">): number {
  return -ln((draw - MIN_DRAW + 0.5) / TWO_32) / weight;
}

/**
 * Computes the number that a member draws for a key from the hashes of both, as a signed 32-bit
 * integer.
 */
function drawOf(high: number, low: number): number {
  let mixed = Math.imul(high ^ (high >>> 16), 0x85eb_ca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13) ^ low, 0xc2b2_ae35);
  return mixed ^ (mixed >>> 16);
}

function highHash(text: string): number {
  return hashOf(text, 0x9e37_79b1);
}

function lowHash(text: string): number {
  return hashOf(text, 0x85eb_ca77);
}

/**
 * Returns a 32-bit hash of a string. This is MurmurHash3, with one UTF-16 code unit in place of
 * each four-byte block.
 */
function hashOf(text: string, seed: number): number {
  let hash = seed | 0;
  for (let i = 0; i < text.length; i++) {
    const unit = Math.imul(text.charCodeAt(i), 0xcc9e_2d51);
    hash ^= Math.imul((unit << 15) | (unit >>> 17), 0x1b87_3593);
    hash = (Math.imul((hash << 13) | (hash >>> 19), 5) + 0xe654_6b64) | 0;
  }
  hash ^= text.length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return hash ^ (hash >>> 16);
}
