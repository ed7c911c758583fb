/**
 * The wire format of the aggregation messages, which are sent in datagrams.
 *
 *     08 67 01 [name, number, epoch, cycle, wanted, weight, mean, square, least, most,
 *               peaks, level, buckets]
 *                                     exchange    the sender's estimate
 *     08 67 02 [the same fields]      change      the difference that the receiver adds;
 *                                                 least and most cover both nodes
 *     08 67 03 [name, epoch, cycle]   elsewhere   no exchange, because the sender is in this epoch
 *     08 67 04 [name]                 absent      the sender does not take part in this aggregate
 *
 * A peak is `[id, weight]`, and a bucket is `[key, weight]`. A message with a number that is not
 * finite or too large is malformed (`outOfRange`), and the decoder drops it.
 * @module
 */
import {
  channelMessage,
  float64,
  int,
  list,
  record,
  text,
  uint32,
} from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { DecodeError, registeredChannel } from "../../../core/kernel/index.ts";
import type { Channel, Message, MessageType } from "../../../core/kernel/index.ts";
import { LARGEST_VALUE } from "./limits.ts";
import { MAX_PEAKS } from "./peaks.ts";
import type { Peak } from "./peaks.ts";
import { MAX_BUCKETS, LARGEST_KEY, COARSEST_LEVEL } from "./sketch.ts";
import type { Bucket } from "./sketch.ts";

export const AVERAGING_CHANNEL: Channel = registeredChannel("averaging");

// The name is kept short because every message carries it.
/**
 * The length of an aggregate's name in bytes. A longer name is refused (`nameTooLong`), and a
 * message that contains one is invalid (`tooLarge`).
 */
export const MAX_AGGREGATE_NAME = 64;
/** The number of cycles in an epoch. It is the upper bound of the option `cycles`. */
const MAX_CYCLES = 1000;

/**
 * The number of further epochs that a message may request. The first epoch may only serve to wake
 * nodes, and the second produces a result.
 */
export const MAX_WANTED = 2;

/** A node's estimate in an epoch, or a change to it. */
export interface Holding {
  /** The fraction of the participating nodes that have a value. */
  readonly weight: number;
  /** The means of the values and of their squares. A node without a value counts as 0. */
  readonly mean: number;
  readonly square: number;
  readonly least: number;
  readonly most: number;
  readonly peaks: readonly Peak[];
  readonly level: number;
  readonly buckets: readonly Bucket[];
}

/** The request or the response of an exchange, which carries the sender's values. */
export interface Exchange extends Message, Holding {
  readonly type: "exchange" | "change";
  readonly aggregate: string;
  /** A random request number, so that only a node that has seen the request can answer it. */
  readonly number: number;
  readonly epoch: number;
  readonly cycle: number;
  /** The number of further epochs that some node needs. */
  readonly wanted: number;
}

/** The response of a node that is in a different epoch. */
export interface Elsewhere extends Message {
  readonly type: "elsewhere";
  readonly aggregate: string;
  readonly epoch: number;
  readonly cycle: number;
}

/** The response of a node that does not take part in the aggregate. */
export interface Absent extends Message {
  readonly type: "absent";
  readonly aggregate: string;
}

/** A message of push-pull averaging. */
export type AveragingMessage = Exchange | Elsewhere | Absent;

export function floatWithin(low: number, high: number): Field<number> {
  const field = float64();
  return {
    ...field,
    read: (reader) => {
      const value = field.read(reader);
      // The condition is written so that NaN also fails it.
      if (value >= low && value <= high) return value;
      throw new DecodeError("outOfRange", `expected a value in ${low}..${high}, got ${value}`);
    },
  };
}

export const VALUE_FIELD: Field<number> = floatWithin(-LARGEST_VALUE, LARGEST_VALUE);
const SQUARE = floatWithin(-LARGEST_VALUE * LARGEST_VALUE, LARGEST_VALUE * LARGEST_VALUE);
// A weight can be negative in a change, and also in an estimate after overlapping exchanges.
const SHARE = floatWithin(-1, 1);
export const AGGREGATE_FIELD: Field<string> = text(MAX_AGGREGATE_NAME);
export const CYCLE_FIELD: Field<number> = int(0, MAX_CYCLES);

const EXCHANGE = {
  aggregate: AGGREGATE_FIELD,
  number: uint32(),
  epoch: uint32(),
  cycle: CYCLE_FIELD,
  wanted: int(0, MAX_WANTED),
  weight: SHARE,
  mean: VALUE_FIELD,
  square: SQUARE,
  least: VALUE_FIELD,
  most: VALUE_FIELD,
  peaks: list(record<Peak>({ id: uint32(), weight: SHARE }), MAX_PEAKS),
  level: int(0, COARSEST_LEVEL),
  buckets: list(
    record<Bucket>({ key: int(-LARGEST_KEY, LARGEST_KEY), weight: SHARE }),
    MAX_BUCKETS,
  ),
};

/** The messages of push-pull averaging. */
export const AVERAGING_MESSAGES: readonly MessageType<AveragingMessage>[] = [
  channelMessage<Exchange>(AVERAGING_CHANNEL, 1, "exchange", EXCHANGE),
  channelMessage<Exchange>(AVERAGING_CHANNEL, 2, "change", EXCHANGE),
  channelMessage<Elsewhere>(AVERAGING_CHANNEL, 3, "elsewhere", {
    aggregate: AGGREGATE_FIELD,
    epoch: uint32(),
    cycle: CYCLE_FIELD,
  }),
  channelMessage<Absent>(AVERAGING_CHANNEL, 4, "absent", { aggregate: AGGREGATE_FIELD }),
];
