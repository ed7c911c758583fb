/**
 * One exchange of push-pull averaging: both nodes end with the mean of their estimates.
 *
 *     initiator  exchange: its estimate           ──▶   answer    the receiver takes the mean of both
 *     take       adds it: the mean of both        ◀──   change: half of the difference
 *
 * @see Jelasity, Montresor, Babaoglu 2005, section 2
 * @module
 */
import type { PeerId } from "../kernel/index.ts";
import { MIN_WEIGHT } from "./aggregate-result.ts";
import {
  COLUMNS,
  CYCLE,
  DIFFERENCE,
  EPOCH,
  EXCHANGES,
  HAS,
  HAS_BOUNDS,
  HAS_OWN_ROW,
  MIN,
  MEAN,
  MAX,
  NAME,
  PENDING,
  SQUARE,
  WANTED_UNTIL,
  WEIGHT,
} from "./epoch-table.ts";
import { EpochRow } from "./epoch-row.ts";
import { isValidEstimate } from "./limits.ts";
import { addLists, areShares, halfDifference, NO_LISTS } from "./lists.ts";
import type { Lists } from "./lists.ts";
import { MAX_WANTED } from "./wire.ts";
import type { Exchange, Holding } from "./wire.ts";

/** Relative tolerance of the check of bounds. Well above the rounding errors of an epoch. */
const ROUNDING = 1e-9;

export class PairwiseMean extends EpochRow {
  /** The mean of the values; `undefined` before any has arrived. */
  get mean(): number | undefined {
    const weight = this.get(WEIGHT);
    return weight > MIN_WEIGHT ? this.get(MEAN) / weight : undefined;
  }

  /** Stops waiting for the answer to the open exchange. */
  giveUp(): void {
    this.set(PENDING, -1);
  }

  /** Whether a received estimate is possible, and within the application's bounds. */
  accepts({ weight, mean, square, least, most }: Holding): boolean {
    return this.#accepts(weight, mean, square, least, most);
  }

  #accepts(weight: number, mean: number, square: number, least: number, most: number): boolean {
    if (!isValidEstimate(weight, mean, square, least, most)) return false;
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
    this.#recordDifference(at, message.mean, message.weight);
    numbers[at + WEIGHT] = (numbers[at + WEIGHT] as number) - weight / 2;
    numbers[at + MEAN] = (numbers[at + MEAN] as number) - mean / 2;
    numbers[at + SQUARE] = (numbers[at + SQUARE] as number) - square / 2;
    if (message.least < (numbers[at + MIN] as number)) numbers[at + MIN] = message.least;
    if (message.most > (numbers[at + MAX] as number)) numbers[at + MAX] = message.most;
    return this.#write("change", message.number, weight / 2, mean / 2, square / 2, change);
  }

  /** Applies an answer. Returns false, and changes nothing, if the result would be invalid. */
  take(change: Exchange): boolean {
    const numbers = this.numbers;
    const at = this.at;
    const weight = (numbers[at + WEIGHT] as number) + change.weight;
    const mean = (numbers[at + MEAN] as number) + change.mean;
    // After crossed exchanges, the mean square can be negative for a while. Accept the mean anyway.
    const square = Math.max(0, (numbers[at + SQUARE] as number) + change.square);
    const least = Math.min(numbers[at + MIN] as number, change.least);
    const most = Math.max(numbers[at + MAX] as number, change.most);
    const lists = addLists(this.lists(), change, 1);
    if (!this.#accepts(weight, mean, square, least, most) || !areShares(lists)) return false;
    this.#recordDifference(this.at, mean + change.mean, weight + change.weight);
    numbers[at + WEIGHT] = weight;
    numbers[at + MEAN] = mean;
    numbers[at + SQUARE] = square;
    numbers[at + MIN] = least;
    numbers[at + MAX] = most;
    this.keep(lists);
    return true;
  }

  /**
   * For simulated crowds: has exactly the effect of `answer` and `take` on two nodes, without
   * messages. It handles only the common case: both are idle and in the same epoch, and each has
   * one aggregate without lists.
   * @param reaches whether messages to the other node arrive; called only if all other conditions
   * hold
   */
  averageDirectly(other: PeerId, reaches: (other: PeerId) => boolean): boolean {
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
    const least = Math.min(numbers[a + MIN] as number, numbers[b + MIN] as number);
    const most = Math.max(numbers[a + MAX] as number, numbers[b + MAX] as number);
    const weightChange = ((numbers[b + WEIGHT] as number) - weight) / 2;
    const meanChange = ((numbers[b + MEAN] as number) - mean) / 2;
    const squareChange = ((numbers[b + SQUARE] as number) - square) / 2;
    const newWeight = weight + weightChange;
    const newMean = mean + meanChange;
    const newSquare = Math.max(0, square + squareChange);
    const isSound =
      isValidEstimate(
        weight,
        mean,
        square,
        numbers[a + MIN] as number,
        numbers[a + MAX] as number,
      ) && isValidEstimate(newWeight, newMean, newSquare, least, most);
    if (!isSound || !reaches(other)) return false;
    this.#recordDifference(b, mean, weight);
    numbers[b + WEIGHT] = (numbers[b + WEIGHT] as number) - weightChange;
    numbers[b + MEAN] = (numbers[b + MEAN] as number) - meanChange;
    numbers[b + SQUARE] = (numbers[b + SQUARE] as number) - squareChange;
    numbers[b + MIN] = least;
    numbers[b + MAX] = most;
    this.#recordDifference(a, newMean + meanChange, newWeight + weightChange);
    numbers[a + WEIGHT] = newWeight;
    numbers[a + MEAN] = newMean;
    numbers[a + SQUARE] = newSquare;
    numbers[a + MIN] = least;
    numbers[a + MAX] = most;
    return true;
  }

  /** Records how much a peer's mean differs from that of the row at `at`. */
  #recordDifference(at: number, mean: number, weight: number): void {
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
      least: numbers[at + MIN] as number,
      most: numbers[at + MAX] as number,
      peaks,
      level,
      buckets,
    };
  }
}

/** Limits a number of further epochs to what a message may ask for. */
export function wantedOf(epochs: number): number {
  return Math.min(MAX_WANTED, Math.max(0, epochs));
}
