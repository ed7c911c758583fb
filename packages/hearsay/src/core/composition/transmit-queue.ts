/**
 * The gossip queue of one tenant, like memberlist's `TransmitLimitedQueue`. Each message is
 * piggybacked on up to `transmits` packets.
 *
 *     sent 0 times   [900 B] [120 B, newer] [120 B, older] [40 B]
 *     sent 1 time    [300 B] [60 B]
 *     sent 2 times   …
 *
 * A packet takes the messages that have been sent least often first. Among those, it takes the
 * largest message that still fits, and among messages of equal size the newest. A message replaces
 * an earlier message with the same key, because the earlier update is obsolete.
 * @see SWIM §4.1; docs/protocols/swim.md, gossip
 * @module
 */
import { LazyMap } from "../kernel/index.ts";
import type { Message, MessageType, PeerId, QueueLimits } from "../kernel/index.ts";
import { Outgoing } from "./packet.ts";

/** A packet while it is being filled. */
export interface PacketDraft {
  readonly number: number;
  /** The receiver. */
  readonly to: PeerId;
  readonly parts: Outgoing[];
  readonly maxParts: number;
  /** The overhead in bytes that each message adds to the packet. */
  readonly perPart: number;
}

/** `saveState` skips symbol keys, so the codec and the cached bytes stay out of the saved state. */
const OUTGOING = Symbol("outgoing");

interface Entry {
  readonly message: Message;
  readonly size: number;
  readonly key: string;
  readonly transmits: number;
  readonly order: number;
  sent: number;
  /** The number of the last packet that contained this message. */
  packet: number;
  [OUTGOING]: Outgoing | undefined;
}

/** A message that goes into several packets. */
class Repeated extends Outgoing {
  /** The bytes are cached on the second send, so a message is encoded at most twice. */
  #encoded: Uint8Array | undefined;
  #isWritten = false;

  override encodeInto(target: Uint8Array, offset: number): number {
    if (this.#encoded !== undefined) {
      target.set(this.#encoded, offset);
      return offset + this.#encoded.length;
    }
    const end = super.encodeInto(target, offset);
    if (this.#isWritten) this.#encoded = target.slice(offset, end);
    this.#isWritten = true;
    return end;
  }
}

export class TransmitQueue {
  readonly #limits: QueueLimits;
  readonly #codecs: ReadonlyMap<string, MessageType>;
  /**
   * The entries, indexed by how often they have been sent. Each bucket is sorted by size, largest
   * first, and then by age, newest first.
   */
  private readonly buckets: Entry[][] = [];
  private readonly byKey = new LazyMap<string, Entry>();
  length = 0;
  bytes = 0;
  private order = 0;
  /** Messages dropped because the queue was full. */
  dropped = 0;
  /**
   * Peers that joined while messages were queued, each with the `order` of the first event that it
   * may get.
   */
  private readonly newcomers = new LazyMap<PeerId, number>();

  /** @param codecs the codecs of the tenant's messages, keyed by message `type` */
  constructor(limits: QueueLimits, codecs: ReadonlyMap<string, MessageType>) {
    this.#codecs = codecs;
    this.#limits = limits;
  }

  /**
   * Adds a message. A full queue drops the message that has been sent most often, because peers
   * most likely have that message already.
   */
  offer(wire: MessageType, message: Message, transmits: number, key: string): void {
    const replaced = key === "" ? undefined : this.byKey.get(key);
    if (replaced !== undefined) this.#remove(replaced);
    const outgoing = new Repeated(wire, message);
    const { size } = outgoing;
    const order = this.order++;
    const entry = {
      message,
      size,
      key,
      transmits,
      order,
      sent: 0,
      packet: -1,
      [OUTGOING]: outgoing,
    };
    if (transmits < 1) return;
    if (entry.size > this.#limits.maxBytes) {
      this.dropped++;
      return;
    }
    this.#insert(entry);
    while (this.length > this.#limits.maxMessages || this.bytes > this.#limits.maxBytes) {
      this.#remove(this.#mostSent());
      this.dropped++;
    }
  }

  /**
   * Records that a peer has joined. The peer is not sent the already queued messages that have no
   * key, because these are past events.
   */
  addPeer(peer: PeerId): void {
    if (this.length > 0) this.newcomers.set(peer, this.order);
  }

  removePeer(peer: PeerId): void {
    this.newcomers.delete(peer);
  }

  /** Empties the queue, and returns the keys of its messages. */
  clear(): string[] {
    const keys = [...this.byKey.keys()];
    this.buckets.length = 0;
    this.byKey.clear();
    this.newcomers.clear();
    this.length = 0;
    this.bytes = 0;
    return keys;
  }

  /**
   * Adds up to `budget` bytes of messages to the packet, and returns the bytes used. The keys of
   * messages that were sent for the last time go to `spent`.
   */
  take(packet: PacketDraft, budget: number, spent: string[]): number {
    const since = this.newcomers.get(packet.to) ?? 0;
    const taken: Entry[] = [];
    let left = budget;
    for (const bucket of this.buckets) {
      let at = 0;
      // Taken messages are usually adjacent, so one splice removes a whole batch of them.
      let batch = 0;
      while (packet.parts.length < packet.maxParts) {
        const next = firstFitting(bucket, at, left - packet.perPart);
        const entry = bucket[next];
        const isTaken =
          entry !== undefined &&
          entry.packet !== packet.number &&
          (entry.order >= since || entry.key !== "");
        if (batch > 0 && (next > at || !isTaken)) {
          bucket.splice(at - batch, batch);
          at -= batch;
          batch = 0;
          continue;
        }
        if (entry === undefined) break;
        at = next + 1;
        if (!isTaken) continue;
        batch++;
        entry.packet = packet.number;
        packet.parts.push((entry[OUTGOING] ??= this.#outgoingOf(entry)));
        taken.push(entry);
        left -= entry.size + packet.perPart;
      }
      if (batch > 0) bucket.splice(at - batch, batch);
    }
    this.#markSent(taken, spent);
    return budget - left;
  }

  /** Rebuilds the `Outgoing` of an entry that was restored from a saved state. */
  #outgoingOf({ message }: Entry): Outgoing {
    return new Repeated(this.#codecs.get(message.type) as MessageType, message);
  }

  /** Moves sent entries to their next bucket, or removes them after their last transmission. */
  #markSent(taken: readonly Entry[], spent: string[]): void {
    let batch: Entry[] = [];
    for (const entry of taken) {
      entry.sent++;
      if (entry.sent >= entry.transmits) {
        this.#forget(entry);
        if (entry.key !== "") spent.push(entry.key);
      } else {
        if (batch.length > 0 && batch[0]?.sent !== entry.sent) {
          this.#place(batch);
          batch = [];
        }
        batch.push(entry);
      }
    }
    if (batch.length > 0) this.#place(batch);
    if (this.length === 0) this.buckets.length = 0;
  }

  /** Inserts a sorted batch of entries into their bucket. */
  #place(batch: readonly Entry[]): void {
    const first = batch[0] as Entry;
    const last = batch.at(-1) as Entry;
    const bucket = this.#bucket(first.sent);
    const at = position(bucket, first);
    if (position(bucket, last) === at) bucket.splice(at, 0, ...batch);
    else for (const entry of batch) bucket.splice(position(bucket, entry), 0, entry);
  }

  #bucket(sent: number): Entry[] {
    while (this.buckets.length <= sent) this.buckets.push([]);
    return this.buckets[sent] as Entry[];
  }

  #insert(entry: Entry): void {
    this.#place([entry]);
    if (entry.key !== "") this.byKey.set(entry.key, entry);
    this.length++;
    this.bytes += entry.size;
  }

  #remove(entry: Entry): void {
    const bucket = this.#bucket(entry.sent);
    bucket.splice(position(bucket, entry), 1);
    this.#forget(entry);
  }

  /** Updates the totals for an entry that has left its bucket. */
  #forget(entry: Entry): void {
    if (this.byKey.get(entry.key) === entry) this.byKey.delete(entry.key);
    this.length--;
    this.bytes -= entry.size;
    if (this.length === 0) this.newcomers.clear();
  }

  /**
   * Returns the entry that has been sent most often. Ties go to the smallest entry, then to the
   * oldest.
   */
  #mostSent(): Entry {
    for (let sent = this.buckets.length - 1; ; sent--) {
      const last = this.buckets[sent]?.at(-1);
      if (last !== undefined) return last;
    }
  }
}

/** Binary search for the index of `entry` in its bucket. */
function position(bucket: readonly Entry[], entry: Entry): number {
  let low = 0;
  let high = bucket.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const other = bucket[middle] as Entry;
    const ahead =
      other.size > entry.size || (other.size === entry.size && other.order > entry.order);
    if (ahead) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the index of the first entry at or after `from` that has at most `size` bytes, or the
 * bucket's length if there is none.
 */
function firstFitting(bucket: readonly Entry[], from: number, size: number): number {
  let low = from;
  let high = bucket.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((bucket[middle] as Entry).size > size) low = middle + 1;
    else high = middle;
  }
  return low;
}
