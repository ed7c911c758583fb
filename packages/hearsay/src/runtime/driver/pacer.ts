/**
 * Spreads long work, such as state exchanges and map comparisons, over several event-loop
 * iterations, so that the node keeps answering probes.
 *
 *     stream A   piece · piece · piece · ended
 *     stream B   writable
 *
 * The streams are served round-robin, and the steps of each stream keep their order. After
 * `SLICE_MS` of work, sockets and timers run.
 *
 * Reading a list of a thousand members takes a tenth of a second. In virtual time, work takes no
 * time, so nothing is delayed there.
 * @module
 */
import { LazyMap, registeredChannel } from "../../core/kernel/index.ts";
import { TYPE_BYTE } from "../../core/codec/index.ts";
import { EXCHANGE_OPENER } from "../../core/composition/index.ts";
import type { Clock } from "../host/clock.ts";

// An event-loop iteration may take 20 ms. A slice is only a tenth of that, because its last step
// overruns it.
const SLICE_MS = 2;
// A piece contains about 16 members with full tags. When they are compressed, similar members take
// 16 bytes each.
const PLAIN_PIECE_BYTES = 8192;
const COMPRESSED_PIECE_BYTES = 256;

// This is enough for a list of 16,000 members with full tags.
/**
 * The number of received bytes that may wait to be processed. Further data is processed
 * immediately, which slows its senders down.
 */
const MAX_WAITING_BYTES = 8 << 20;

type PacerClock = Pick<Clock, "now" | "afterIo">;

/** A step returns true if it has more work to do and must run again. */
type Step = () => boolean | void;

export class Pacer {
  readonly #clock: PacerClock;
  /** The waiting steps of each stream. The first stream in the map runs next. */
  readonly #queues = new LazyMap<unknown, Step[]>();
  #waitingBytes = 0;
  #spentMs = 0;
  #isPaused = false;
  #isWorking = false;

  constructor(clock: PacerClock) {
    this.#clock = clock;
  }

  /**
   * Runs `step` after the earlier steps of its stream. It runs immediately if the slice has time
   * left.
   */
  run(stream: unknown, step: Step): void {
    const queue = this.#queues.get(stream);
    if (queue === undefined) this.#queues.set(stream, [step]);
    else queue.push(step);
    this.#work();
  }

  /**
   * Passes the bytes to `take` in one step. They are copied only if they must wait. They count as
   * at least one piece towards `MAX_WAITING_BYTES`, which bounds the number of waiting steps.
   */
  whole(stream: unknown, bytes: Uint8Array, take: (bytes: Uint8Array) => void): void {
    const weight = Math.max(bytes.length, PLAIN_PIECE_BYTES);
    const isNext = this.#queues.size === 0 && this.#spentMs < SLICE_MS;
    const kept = isNext ? bytes : new Uint8Array(bytes);
    this.#waitingBytes += weight;
    this.run(stream, () => {
      this.#waitingBytes -= weight;
      take(kept);
    });
  }

  /**
   * Returns a function that takes the decrypted chunks of a stream, and gives them to `take` in
   * pieces.
   */
  reader(stream: unknown, take: (piece: Uint8Array) => void): (chunk: Uint8Array) => void {
    let pieceBytes: number | undefined;
    return (chunk) => {
      pieceBytes ??= chunk[0] === TYPE_BYTE.compress ? COMPRESSED_PIECE_BYTES : PLAIN_PIECE_BYTES;
      let rest: Uint8Array = new Uint8Array(chunk);
      this.#waitingBytes += rest.length;
      this.run(stream, () => {
        const piece = rest.subarray(0, pieceBytes);
        rest = rest.subarray(piece.length);
        this.#waitingBytes -= piece.length;
        take(piece);
        return rest.length > 0;
      });
    };
  }

  #work(): void {
    // A step may add further steps.
    if (this.#isWorking) return;
    const clock = this.#clock;
    this.#isWorking = true;
    try {
      // An entry that is deleted and set again moves to the end of the map, so this loop visits it
      // again.
      for (const [stream, queue] of this.#queues) {
        if (this.#spentMs >= SLICE_MS && this.#waitingBytes <= MAX_WAITING_BYTES) break;
        const start = clock.now();
        if (queue[0]?.() !== true) queue.shift();
        this.#spentMs += clock.now() - start;
        this.#queues.delete(stream);
        if (queue.length > 0) this.#queues.set(stream, queue);
      }
    } finally {
      this.#isWorking = false;
    }
    if (this.#queues.size === 0 || this.#isPaused) return;
    this.#isPaused = true;
    clock.afterIo(this.#resume, () => 0);
  }

  readonly #resume = (): void => {
    this.#isPaused = false;
    this.#spentMs = 0;
    this.#work();
  };
}

// The channel of map comparisons. Only long work is paced, and never work that a probe, a write or
// a request depends on. Such work is recognized by its first bytes.

const COMPARISON_CHANNEL = registeredChannel("antiEntropy").charCodeAt(0);
/** The anti-entropy messages `comparison`, `syncRequest`, `syncResponse` and `summary`. */
const COMPARISON_KINDS: ReadonlySet<number | undefined> = new Set([1, 9, 10, 11]);

/**
 * How a stream is paced. A state exchange is read in small pieces, because each piece causes work.
 * A comparison is read in whole chunks, because it causes work only when its message is complete.
 */
export type Pacing = "pieces" | "chunks" | "none";

/** Chooses the pacing mode from the first bytes that the dialer sends. */
export function pacingOf([opener, channel]: Uint8Array): Pacing {
  if (opener === TYPE_BYTE.pushPull || opener === TYPE_BYTE.compress) return "pieces";
  const isComparison = opener === EXCHANGE_OPENER && channel === COMPARISON_CHANNEL;
  return isComparison ? "chunks" : "none";
}

/**
 * Whether a packet belongs to a map comparison, and so may be paced. In a compound packet, only the
 * first message is checked, which follows the count and the lengths. The other messages are
 * piggybacked updates.
 */
export function mayWait(packet: Uint8Array): boolean {
  const at = packet[0] === TYPE_BYTE.compound ? 2 + 2 * (packet[1] ?? 0) : 0;
  const isOfChannel = packet[at + 1] === COMPARISON_CHANNEL && packet[at] === TYPE_BYTE.user;
  return isOfChannel && COMPARISON_KINDS.has(packet[at + 2]);
}
