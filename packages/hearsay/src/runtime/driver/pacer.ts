/**
 * Spreads long work, such as state exchanges and comparisons of maps, over turns of the event loop, so that probes are answered.
 *
 *     stream A   piece · piece · piece · ended       the streams take turns, each in its own order;
 *     stream B   writable                            after `SLICE_MS` of work, sockets and timers run
 *
 * The list of a thousand members takes a tenth of a second to read. In virtual time, work takes no time, so nothing waits there.
 * @module
 */
import { LazyMap, registeredChannel } from "../../core/kernel/index.ts";
import { TYPE_BYTE } from "../../core/codec/index.ts";
import { EXCHANGE_OPENER } from "../../core/composition/index.ts";
import type { Clock } from "../host/clock.ts";

// A tenth of the 20 ms that a turn may take, since the last step runs over it.
const SLICE_MS = 2;
// About 16 members with full tags. Compressed, similar members take 16 bytes each.
const PLAIN_PIECE_BYTES = 8192;
const COMPRESSED_PIECE_BYTES = 256;

// The lists of 16,000 members with full tags.
/**
 * Bytes of received data that wait to be processed. Further data is processed immediately, which
 * slows its senders down.
 */
const MAX_WAITING_BYTES = 8 << 20;

type PacerClock = Pick<Clock, "now" | "afterIo">;

/** Returns true if it has more to do. */
type Step = () => boolean | void;

/** @internal */
export class Pacer {
  readonly #clock: PacerClock;
  /** By stream; the first has the next step. */
  readonly #queues = new LazyMap<unknown, Step[]>();
  #waitingBytes = 0;
  #spentMs = 0;
  #isPaused = false;
  #isWorking = false;

  constructor(clock: PacerClock) {
    this.#clock = clock;
  }

  /** Runs `step` after the earlier ones of its stream: at once, if there is time. */
  run(stream: unknown, step: Step): void {
    const queue = this.#queues.get(stream);
    if (queue === undefined) this.#queues.set(stream, [step]);
    else queue.push(step);
    this.#work();
  }

  /**
   * Gives `take` the bytes in one step. They are copied only if they must wait, and count as at
   * least a piece, which bounds the number of waiting steps.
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

  /** Returns a function that takes the decrypted chunks of a stream, and gives them to `take` in pieces. */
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
      // An entry that is set again comes last, also in this loop.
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

// Only long work waits for the pacer, and none that a probe, a write or a request depends on. The first bytes identify it.

const COMPARISON_CHANNEL = registeredChannel("antiEntropy").charCodeAt(0);
/** The messages `talk`, `seek`, `sought` and `summary` of anti-entropy. */
const COMPARISON_KINDS: ReadonlySet<number | undefined> = new Set([1, 9, 10, 11]);

/** A state exchange is read in pieces, since each piece is work. A comparison is work when its message is whole. */
export type Pacing = "pieces" | "chunks" | "none";

/** By the first bytes from the dialer. */
export function pacingOf([opener, channel]: Uint8Array): Pacing {
  if (opener === TYPE_BYTE.pushPull || opener === TYPE_BYTE.compress) return "pieces";
  const isComparison = opener === EXCHANGE_OPENER && channel === COMPARISON_CHANNEL;
  return isComparison ? "chunks" : "none";
}

/** In a compound, the first message follows the count and the lengths. The others are updates that fill the packet. */
export function mayWait(packet: Uint8Array): boolean {
  const at = packet[0] === TYPE_BYTE.compound ? 2 + 2 * (packet[1] ?? 0) : 0;
  const isOfChannel = packet[at + 1] === COMPARISON_CHANNEL && packet[at] === TYPE_BYTE.user;
  return isOfChannel && COMPARISON_KINDS.has(packet[at + 2]);
}
