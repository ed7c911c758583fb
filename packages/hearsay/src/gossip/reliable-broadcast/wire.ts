/**
 * The wire format of repair and hand-over. These messages share the channel of the protocol that
 * spreads the broadcasts.
 *
 *     summary       08 id e4 [time, cutoff, horizon, recent, old, start, lost until, final,
 *                             paced?, [[stamp, ticks], …]?]
 *     compare       08 id e5 [ticket, horizon, cutoff, [[from, to, count, hash], …]]
 *     differences   08 id e6 [ticket, [[from, to, count, hash], …], [row, …]]
 *     fetch         08 id e7 [ticket, urgent, busy, [[origin, epoch, ranges], …]]
 *     fetched       08 id e8 [ticket, last, [message, …]]
 *     offer         08 id e9 [ticket, fetches, closing origin, unconfirmed since, [row, …]]
 *     receipt       08 id ea [ticket, confirmed, has all]
 *     askAge        08 id eb [ticket, origin, epoch, number]
 *     age           08 id ec [ticket, origin, epoch, number, stamp, age]
 *
 *     row           [origin, epoch, ranges, stamp, [[first, last, first stamp, last stamp], …]]
 *     message       [origin, epoch, number, topic, hops, payload, age, stamp]
 *
 * Only a summary can be sent as a datagram. A node of 0.9 is never sent `askAge`.
 * @module
 */
import {
  bool,
  channelMessage,
  int,
  list,
  optional,
  record,
  text,
  uint32,
} from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import { DecodeError, MAX_NAME_BYTES } from "../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../core/kernel/index.ts";
import {
  GREATEST_STAMP,
  PUBLICATION_FIELDS,
  PUBLICATION_ID_FIELDS,
} from "../broadcast/publication.ts";
import type { Publication, PublicationId } from "../broadcast/publication.ts";
import { MAX_CLOCK_LAGS } from "./clock-lags.ts";
import type { ClockLag, ClockLags } from "./clock-lags.ts";
import { MAX_MARKS, NO_MARKS, withMarksOf } from "./eviction-marks.ts";
import type { EvictionMark, EvictionMarks } from "./eviction-marks.ts";
import type { LogSummary } from "./message-log.ts";
import { areRanges, NO_RANGES, union } from "./number-ranges.ts";
import type { Ranges } from "./number-ranges.ts";
import type { PublisherId } from "./publisher-record.ts";
import { HASHES } from "./tally.ts";
import type { Tally } from "./tally.ts";

/**
 * The number of ranges of one publisher's sequence numbers that a gossip node tracks. If there are
 * more gaps, the node reports the oldest gap as lost.
 */
export const MAX_NUMBER_RANGES = 1024;
/**
 * The number of items in one list of a gossip node's repair message. A message with more items is
 * invalid (`tooMany`).
 */
export const MAX_REPAIR_ITEMS = 4096;

export interface SummaryMessage extends LogSummary {
  readonly type: "summary";
  /** The sender's cluster clock. */
  readonly time: number;
  /** The summary omits messages after this stamp, because they may still be in flight. */
  readonly cutoff: number;
  readonly horizon: number;
  /**
   * The stamp at which the sender started, or an earlier stamp if the sender has taken over earlier
   * messages from peers.
   */
  readonly startStamp: number;
  /**
   * Some messages up to this stamp reached only a part of the cluster before they were forgotten.
   */
  readonly lostUntil: number;
  /** Whether the sender has compared the receiver's summary with its own, and needs no answer. */
  readonly isFinal: boolean;
  /** Whether the sender answers Plumtree's checkpoints. */
  readonly isPaced?: boolean | undefined;
  /** The messages whose stamps lag behind `time`. */
  readonly lags?: ClockLags | undefined;
}

/** The tally of the publishers whose position is at least `from` and less than `to`. */
export interface RangeTally extends Tally {
  readonly from: number;
  readonly to: number;
}

/** A subset of the messages of one publisher. */
export interface Selection extends PublisherId {
  readonly numbers: Ranges;
}

/** The messages of one publisher that the sender has settled. */
export interface PublisherRow extends Selection {
  /** The stamp of the message with the highest of these sequence numbers. */
  readonly stamp: number;
  readonly marks: EvictionMarks;
}

export interface Compare {
  readonly type: "compare";
  readonly ticket: number;
  readonly horizon: number;
  readonly cutoff: number;
  readonly ranges: readonly RangeTally[];
}

/** The answer to `Compare`: each range that differs is listed in `rows`, or split into `parts`. */
export interface Differences {
  readonly type: "differences";
  readonly ticket: number;
  readonly parts: readonly RangeTally[];
  readonly rows: readonly PublisherRow[];
}

export interface Fetch {
  readonly type: "fetch";
  readonly ticket: number;
  /** Whether this fetch answers an offer. An urgent fetch is served before an earlier request. */
  readonly isUrgent: boolean;
  /**
   * Whether the requester is currently receiving a large message. That may be one of the wanted
   * messages, so the response omits all large messages.
   */
  readonly isBusy: boolean;
  readonly wanted: readonly Selection[];
}

export interface FetchedMessage extends Publication {
  /** The number of links that the message had crossed when it reached the sender. */
  readonly hops: number;
  readonly ageMs: number;
  readonly stamp: number;
}

export interface Fetched {
  readonly type: "fetched";
  readonly ticket: number;
  readonly isLast: boolean;
  readonly messages: readonly FetchedMessage[];
}

/** Asks the receiver to confirm that it has these messages. */
export interface OfferMessage {
  readonly type: "offer";
  readonly ticket: number;
  /** Whether the receiver should fetch what it lacks, instead of waiting for the broadcast. */
  readonly fetches: boolean;
  /** The sender's origin if it is closing, and otherwise empty. */
  readonly closing: string;
  /** The stamp of the sender's oldest message that no peer has confirmed, or 0. */
  readonly unconfirmedSince: number;
  readonly rows: readonly PublisherRow[];
}

export interface Receipt {
  readonly type: "receipt";
  readonly ticket: number;
  /** Whether the sender has the messages, and will pass them on when it closes. */
  readonly isConfirmed: boolean;
  /** Whether the sender has the messages. A closing node can have them without confirming them. */
  readonly hasAll: boolean;
}

/** Asks for the age of a message. */
export interface AskAge extends PublicationId {
  readonly type: "askAge";
  readonly ticket: number;
}

/** Describes the first logged message from the requested number on. Without one, `number` is 0. */
export interface Age extends PublicationId {
  readonly type: "age";
  readonly ticket: number;
  readonly stamp: number;
  readonly ageMs: number;
}

export type ReliableMessage =
  | SummaryMessage
  | Compare
  | Differences
  | Fetch
  | Fetched
  | OfferMessage
  | Receipt
  | AskAge
  | Age;

const stamp = (): Field<number> => int(0, GREATEST_STAMP);
const position = (): Field<number> => int(0);
const TALLY_FIELDS = { count: int(-HASHES, HASHES), hash: int(0, HASHES - 1) };
const TALLY = record<Tally>(TALLY_FIELDS);
const SELECTION_FIELDS = {
  origin: PUBLICATION_ID_FIELDS.origin,
  epoch: PUBLICATION_ID_FIELDS.epoch,
  numbers: ranges(),
};
const LAG = record<ClockLag>({ stamp: stamp(), ticks: stamp() });
const MARK = record<EvictionMark>({
  first: uint32(),
  last: uint32(),
  firstStamp: stamp(),
  lastStamp: stamp(),
});

export const RANGE_TALLY: Field<RangeTally> = record<RangeTally>({
  from: position(),
  to: position(),
  ...TALLY_FIELDS,
});
export const SELECTION: Field<Selection> = record<Selection>(SELECTION_FIELDS);
export const ROW: Field<PublisherRow> = record<PublisherRow>({
  ...SELECTION_FIELDS,
  stamp: stamp(),
  marks: list(MARK, MAX_MARKS),
});
export const FETCHED_MESSAGE: Field<FetchedMessage> = record<FetchedMessage>({
  ...PUBLICATION_FIELDS,
  ageMs: uint32(),
  stamp: int(1, GREATEST_STAMP),
});

export function reliableMessages(channel: Channel): readonly MessageType<ReliableMessage>[] {
  const ticket = int(0);
  const [tallies, rows] = [list(RANGE_TALLY, MAX_REPAIR_ITEMS), list(ROW, MAX_REPAIR_ITEMS)];
  return [
    channelMessage<SummaryMessage>(
      channel,
      0xe4,
      "summary",
      {
        time: stamp(),
        cutoff: stamp(),
        horizon: stamp(),
        recent: TALLY,
        old: optional(TALLY),
        startStamp: int(),
        lostUntil: stamp(),
        isFinal: bool(),
        isPaced: optional(bool()),
        lags: optional(list(LAG, MAX_CLOCK_LAGS)),
      },
      undefined,
      2,
    ),
    channelMessage<Compare>(channel, 0xe5, "compare", {
      ticket,
      horizon: stamp(),
      cutoff: stamp(),
      ranges: tallies,
    }),
    channelMessage<Differences>(channel, 0xe6, "differences", { ticket, parts: tallies, rows }),
    channelMessage<Fetch>(channel, 0xe7, "fetch", {
      ticket,
      isUrgent: bool(),
      isBusy: bool(),
      wanted: list(SELECTION, MAX_REPAIR_ITEMS),
    }),
    channelMessage<Fetched>(channel, 0xe8, "fetched", {
      ticket,
      isLast: bool(),
      messages: list(FETCHED_MESSAGE, MAX_REPAIR_ITEMS),
    }),
    channelMessage<OfferMessage>(channel, 0xe9, "offer", {
      ticket,
      fetches: bool(),
      closing: text(MAX_NAME_BYTES),
      unconfirmedSince: stamp(),
      rows,
    }),
    channelMessage<Receipt>(channel, 0xea, "receipt", {
      ticket,
      isConfirmed: bool(),
      hasAll: bool(),
    }),
    channelMessage<AskAge>(channel, 0xeb, "askAge", { ticket, ...PUBLICATION_ID_FIELDS }),
    channelMessage<Age>(channel, 0xec, "age", {
      ticket,
      ...PUBLICATION_ID_FIELDS,
      stamp: stamp(),
      ageMs: uint32(),
    }),
  ];
}

/**
 * Builds the row for some messages of a publisher. If there are too many ranges for the page size,
 * the row omits the last ranges.
 */
export function rowOf(
  { origin, epoch, marks }: Pick<PublisherRow, "origin" | "epoch" | "marks">,
  numbers: Ranges,
  newest: number,
  pageBytes: number,
): PublisherRow {
  const count = Math.min(MAX_NUMBER_RANGES, Math.floor(pageBytes / 64));
  return { origin, epoch, numbers: numbers.slice(0, 2 * count), stamp: newest, marks };
}

/** Merges two rows of the same publisher. */
export function mergedRows(earlier: PublisherRow | undefined, row: PublisherRow): PublisherRow {
  const marks = withMarksOf(earlier?.marks ?? NO_MARKS, row.marks, row.numbers);
  // Dropping the oldest ranges is safe: their messages are evicted long before this limit is hit.
  const numbers = union(earlier?.numbers ?? NO_RANGES, row.numbers).slice(-2 * MAX_NUMBER_RANGES);
  return { ...row, numbers, marks, stamp: Math.max(earlier?.stamp ?? 0, row.stamp) };
}

/** Collects the items of one message, up to a number of bytes. The first item always fits. */
export class Page<T> {
  readonly items: T[] = [];
  readonly #field: Field<T>;
  #remainingBytes: number;

  constructor(field: Field<T>, bytes: number) {
    this.#field = field;
    this.#remainingBytes = bytes;
  }

  /** Adds the first items of a queue that fit, and removes them from the queue. */
  take(queue: T[]): T[] {
    const count = queue.findIndex((item) => !this.add(item));
    queue.splice(0, count < 0 ? queue.length : count);
    return this.items;
  }

  /** Returns false if the page is full. */
  add(item: T): boolean {
    const size = this.#field.sizeOf(item);
    const { length } = this.items;
    if (length === MAX_REPAIR_ITEMS || (length > 0 && size > this.#remainingBytes)) return false;
    this.#remainingBytes -= size;
    this.items.push(item);
    return true;
  }
}

function ranges(): Field<Ranges> {
  const numbers = list(uint32(), 2 * MAX_NUMBER_RANGES);
  return {
    ...numbers,
    read(reader) {
      const read = numbers.read(reader);
      if (areRanges(read)) return read;
      throw new DecodeError("malformed", "expected ascending ranges of sequence numbers");
    },
  };
}
