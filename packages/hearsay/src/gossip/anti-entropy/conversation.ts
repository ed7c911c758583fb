/**
 * Runs a comparison between two stores without a network, for tests, experiments, and stores in one
 * process.
 *
 *     begin ──▶ answer ──▶ answer ──▶ … until one side returns no answer
 *
 * @module
 */
import { checkParts, Sfc32 } from "../../core/kernel/index.ts";
import type { Instant, Rng } from "../../core/kernel/index.ts";
import type { Comparison, StoreTurn } from "./store.ts";

export interface ConversationOptions {
  /** Source of randomness. @default a generator with a fixed seed */
  readonly rng?: Rng;
  /** The wall-clock time of both stores, if their writes were given times. @default 0 */
  readonly wallMs?: number;
  /**
   * The maximum size of one message in bytes.
   * @default 262144
   */
  readonly maxBytes?: number;
  /**
   * The size in bytes up to which the first message needs no stream.
   * @default 1200
   */
  readonly packetBytes?: number;
  /**
   * The number of messages after which the comparison is aborted.
   * @default 100000
   */
  readonly maxSteps?: number;
  /** Called with every message. */
  readonly onWords?: (payload: Uint8Array) => void;
  /** Called with a reason whenever a store skips work or discards input. */
  readonly drop?: (reason: string) => void;
}

/**
 * Runs a complete comparison, in which `from` sends the first message. Returns the number of
 * messages.
 * @throws DecodeError if one side cannot decode the other side's message
 */
export function converse(
  from: Comparison,
  to: Comparison,
  options: ConversationOptions = {},
): number {
  // The default is so high that it only stops a comparison that would otherwise never end.
  const { maxSteps = 100_000, onWords } = checkParts(options, {
    wallMs: true,
    maxBytes: true,
    packetBytes: true,
    maxSteps: true,
    onWords: true,
    drop: true,
  });
  const turn = turnOf(options);
  let [sender, receiver] = [from, to];
  let payload: Uint8Array | undefined = sender.begin(turn);
  let steps = 0;
  while (payload !== undefined) {
    onWords?.(payload);
    if (++steps >= maxSteps) break;
    payload = receiver.answer(payload, turn);
    [sender, receiver] = [receiver, sender];
  }
  return steps;
}

/** Creates a `StoreTurn` for use outside a machine. The store's events are discarded. */
export function turnOf(options: ConversationOptions): StoreTurn {
  // The defaults equal those of the anti-entropy options `maxWordsBytes` and `packetBytes`.
  const { maxBytes = 262_144, packetBytes = 1200 } = options;
  const { rng = new Sfc32(0), wallMs = 0, drop = () => {} } = options;
  return {
    now: wallMs as Instant,
    wallMs,
    rng,
    maxBytes,
    packetBytes,
    notify: () => {},
    drop,
    spread: () => {},
  };
}
