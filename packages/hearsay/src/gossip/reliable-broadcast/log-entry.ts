/**
 * A message in the log of a gossip node. The log reuses the entry and the payload's memory after an
 * eviction, so whatever outlives the current input needs a copy.
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import { viewOfStored } from "../broadcast/payload-pages.ts";
import type { StoredPayload } from "../broadcast/payload-pages.ts";
import { PAYLOADS } from "../broadcast/publication.ts";
import type { Publication } from "../broadcast/publication.ts";

export interface LoggedMessage extends Publication {
  /** The number of links that the message had crossed when it arrived. */
  readonly hops: number;
  /** The approximate time of its publication. */
  readonly since: Instant;
  readonly stamp: number;
}

export interface LogEntry extends StoredPayload {
  origin: string;
  epoch: number;
  number: number;
  topic: string;
  hops: number;
  since: Instant;
  stamp: number;
  /** The log evicts the entry with the lowest rank first. */
  rank: number;
  /** Whether the message arrived before its topic's first subscriber, and may be replayed. */
  isUnread: boolean;
}

/** Returns an entry without a payload. It reuses `spare`, which must have been evicted. */
export function entryOf(message: LoggedMessage, rank: number, spare?: LogEntry): LogEntry {
  const { origin, epoch, number, topic, hops, since, stamp } = message;
  if (spare === undefined) {
    return {
      origin,
      epoch,
      number,
      topic,
      hops,
      since,
      stamp,
      rank,
      isUnread: false,
      page: undefined,
      offset: 0,
      length: 0,
    };
  }
  spare.origin = origin;
  spare.epoch = epoch;
  spare.number = number;
  spare.topic = topic;
  spare.hops = hops;
  spare.since = since;
  spare.stamp = stamp;
  spare.rank = rank;
  spare.isUnread = false;
  return spare;
}

/** Returns a copy of an entry's message. */
export function messageOf(entry: LogEntry): LoggedMessage {
  const { origin, epoch, number, topic, hops, since, stamp } = entry;
  const view = viewOfStored(entry);
  return {
    origin,
    epoch,
    number,
    topic,
    payload: view && PAYLOADS.copyOf(view),
    hops,
    since,
    stamp,
  };
}
