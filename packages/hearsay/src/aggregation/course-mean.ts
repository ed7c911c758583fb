/**
 * What two nodes do to each other: both come to the mean of what they hold.
 *
 *     who asks   exchange: what I hold            ──▶   answer    ours becomes the mean of both
 *     take       adds it: the mean of both        ◀──   change: half of the difference
 *
 * @see Jelasity, Montresor, Babaoglu 2005, section 2
 * @module
 */
import type { PeerId } from "../kernel/index.ts";
import { LEAST_WEIGHT } from "./aggregate-result.ts";
import {
  COLUMNS,
  CYCLE,
  DIFFERENCE,
  EPOCH,
  EXCHANGES,
  HAS,
  HAS_BOUNDS,
  HAS_OWN_ROW,
  LEAST,
  MEAN,
  MOST,
  NAME,
  PENDING,
  SQUARE,
  WANTED_UNTIL,
  WEIGHT,
} from "./course-table.ts";
import { CourseRow } from "./course-row.ts";
import { isHolding } from "./limits.ts";
import { addLists, areShares, halfDifference, NO_LISTS } from "./lists.ts";
import type { Lists } from "./lists.ts";
import { MAX_WANTED } from "./wire.ts";
import type { Exchange, Holding } from "./wire.ts";

/** How far sums of a bounded number may be beyond its bounds, relative to them. */
const ROUNDING = 1e-9;

export class CourseMean extends CourseRow {
  /** Of the values; `undefined` before one has come. */
  get mean(): number | undefined {
    const weight = this.get(WEIGHT);
    return weight > LEAST_WEIGHT ? this.get(MEAN) / weight : undefined;
  }

  /** Nothing is to come of the exchange that is under way. */
  giveUp(): void {
    this.set(PENDING, -1);
  }

  /** Whether a received estimate is possible, and within the application's bounds. */
  accepts({ weight, mean, square, least, most }: Holding): boolean {
    return this.#accepts(weight, mean, square, least, most);
  }

  #accepts(weight: number, mean: number, square: number, least: number, most: number): boolean {
    if (!isHolding(weight, mean, square, least, most)) return false;
    if ((this.get(HAS) & HAS_BOUNDS) === 0) return true;
    const [low, high] = this.record.contribution.bounds as readonly [number, number];
    const slack = ROUNDING * (Math.abs(low) + Math.abs(high));
    const isWithin = mean >= low * weight - slack && mean <= high * weight + slack;
    return isWithin && (least > most || (least >= low && most <= high));
  }

  /**
   * Averages with the sender of a request; returns the change for it, or `undefined` if the result
   * makes no sense.
   */
  answer(message: Exchange): Exchange | undefined {
    const lists = this.lists();
    const change = halfDifference(lists, message);
    if (change !== NO_LISTS) {
      const left = addLists(lists, change, -1);
      if (!areShares(change) || !areShares(left)) return undefined;
      this.keep(left);
    }
    const numbers = this.numbers;
    const at = this.at;
    const weight = (numbers[at + WEIGHT] as number) - message.weight;
    const mean = (numbers[at + MEAN] as number) - message.mean;
    const square = (numbers[at + SQUARE] as number) - message.square;
    this.#note(at, message.mean, message.weight);
    numbers[at + WEIGHT] = (numbers[at + WEIGHT] as number) - weight / 2;
    numbers[at + MEAN] = (numbers[at + MEAN] as number) - mean / 2;
    numbers[at + SQUARE] = (numbers[at + SQUARE] as number) - square / 2;
    if (message.least < (numbers[at + LEAST] as number)) numbers[at + LEAST] = message.least;
    if (message.most > (numbers[at + MOST] as number)) numbers[at + MOST] = message.most;
    return this.#write("change", message.number, weight / 2, mean / 2, square / 2, change);
  }

  /** Adds what an answer says; not if that makes no sense. */
  take(change: Exchange): boolean {
    const numbers = this.numbers;
    const at = this.at;
    const weight = (numbers[at + WEIGHT] as number) + change.weight;
    const mean = (numbers[at + MEAN] as number) + change.mean;
    // After an exchange that has crossed others it may be less than nothing for a while: the mean counts more.
    const square = Math.max(0, (numbers[at + SQUARE] as number) + change.square);
    const least = Math.min(numbers[at + LEAST] as number, change.least);
    const most = Math.max(numbers[at + MOST] as number, change.most);
    const lists = addLists(this.lists(), change, 1);
    if (!this.#accepts(weight, mean, square, least, most) || !areShares(lists)) return false;
    this.#note(this.at, mean + change.mean, weight + change.weight);
    numbers[at + WEIGHT] = weight;
    numbers[at + MEAN] = mean;
    numbers[at + SQUARE] = square;
    numbers[at + LEAST] = least;
    numbers[at + MOST] = most;
    this.keep(lists);
    return true;
  }

  /**
   * Does at once what `answer` and `take` do to two nodes, to the last bit. It only does so where both
   * are as nearly always: in the same epoch, idle, with one aggregate and nothing beside its numbers.
   * @param reaches whether messages to the other node arrive; called if nothing else is in the way
   */
  meet(other: PeerId, reaches: (other: PeerId) => boolean): boolean {
    const numbers = this.numbers;
    const a = this.at;
    const b = other * COLUMNS;
    if (numbers[a + HAS] !== HAS_OWN_ROW || numbers[b + HAS] !== HAS_OWN_ROW) return false;
    const epoch = numbers[a + EPOCH] as number;
    if (numbers[b + EPOCH] !== epoch || numbers[b + NAME] !== numbers[a + NAME]) return false;
    if ((numbers[b + CYCLE] as number) < 0) return false;
    if ((numbers[a + PENDING] as number) >= 0 || (numbers[b + PENDING] as number) >= 0)
      return false;
    const wanted = wantedOf((numbers[a + WANTED_UNTIL] as number) - epoch);
    if (epoch + wanted > (numbers[b + WANTED_UNTIL] as number)) return false;
    const weight = numbers[a + WEIGHT] as number;
    const mean = numbers[a + MEAN] as number;
    const square = numbers[a + SQUARE] as number;
    const least = Math.min(numbers[a + LEAST] as number, numbers[b + LEAST] as number);
    const most = Math.max(numbers[a + MOST] as number, numbers[b + MOST] as number);
    const weightChange = ((numbers[b + WEIGHT] as number) - weight) / 2;
    const meanChange = ((numbers[b + MEAN] as number) - mean) / 2;
    const squareChange = ((numbers[b + SQUARE] as number) - square) / 2;
    const newWeight = weight + weightChange;
    const newMean = mean + meanChange;
    const newSquare = Math.max(0, square + squareChange);
    const isSound =
      isHolding(weight, mean, square, numbers[a + LEAST] as number, numbers[a + MOST] as number) &&
      isHolding(newWeight, newMean, newSquare, least, most);
    if (!isSound || !reaches(other)) return false;
    this.#note(b, mean, weight);
    numbers[b + WEIGHT] = (numbers[b + WEIGHT] as number) - weightChange;
    numbers[b + MEAN] = (numbers[b + MEAN] as number) - meanChange;
    numbers[b + SQUARE] = (numbers[b + SQUARE] as number) - squareChange;
    numbers[b + LEAST] = least;
    numbers[b + MOST] = most;
    this.#note(a, newMean + meanChange, newWeight + weightChange);
    numbers[a + WEIGHT] = newWeight;
    numbers[a + MEAN] = newMean;
    numbers[a + SQUARE] = newSquare;
    numbers[a + LEAST] = least;
    numbers[a + MOST] = most;
    return true;
  }

  /** Records how much another node's mean differs from that of the row which begins there. */
  #note(at: number, mean: number, weight: number): void {
    const numbers = this.numbers;
    numbers[at + EXCHANGES] = (numbers[at + EXCHANGES] as number) + 1;
    const ours = numbers[at + WEIGHT] as number;
    // A node without a known value has no mean.
    if (!(weight > 0 && ours > 0)) return;
    const off = mean / weight - (numbers[at + MEAN] as number) / ours;
    const before = numbers[at + DIFFERENCE] as number;
    numbers[at + DIFFERENCE] = before < 0 ? off * off : (before + off * off) / 2;
  }

  protected message(type: Exchange["type"], number: number): Exchange {
    const numbers = this.numbers;
    const at = this.at;
    return this.#write(
      type,
      number,
      numbers[at + WEIGHT] as number,
      numbers[at + MEAN] as number,
      numbers[at + SQUARE] as number,
      this.lists(),
    );
  }

  /** Field by field: a spread would cost more than the exchange. */
  #write(
    type: Exchange["type"],
    number: number,
    weight: number,
    mean: number,
    square: number,
    { peaks, level, buckets }: Lists,
  ): Exchange {
    const numbers = this.numbers;
    const at = this.at;
    const epoch = numbers[at + EPOCH] as number;
    return {
      type,
      aggregate: this.table.nameOf(numbers[at + NAME] as number),
      number,
      epoch,
      cycle: Math.max(0, numbers[at + CYCLE] as number),
      wanted: wantedOf((numbers[at + WANTED_UNTIL] as number) - epoch),
      weight,
      mean,
      square,
      least: numbers[at + LEAST] as number,
      most: numbers[at + MOST] as number,
      peaks,
      level,
      buckets,
    };
  }
}

/** As many epochs after this one as a message may ask for. */
export function wantedOf(epochs: number): number {
  return Math.min(MAX_WANTED, Math.max(0, epochs));
}
