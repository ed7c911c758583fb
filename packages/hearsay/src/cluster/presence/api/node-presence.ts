/**
 * Keeps the presence table synchronized with the other members, over one channel for all rooms.
 *
 *     up ───────▶ send all of this node's entries to the member, and then each change
 *     message ──▶ update the sender's entries
 *     down ─────▶ drop the member's entries
 *
 * The channel does not lose, duplicate or reorder messages between `up` and `down`. This module
 * therefore needs no versions, repairs or timers, and an entry cannot outlive the conversation with
 * the process that tracks it.
 * @see docs/guides/members.md#presence
 * @module
 */
import { HearsayError, LazyMap, LazySet, Waiters } from "../../../core/kernel/index.ts";
import type { NodeChannels } from "../../channels/api/node-channels.ts";
import type { ReliableChannel } from "../../channels/api/reliable-channel.ts";
import type { Readiness } from "../../../gossip/bootstrap/api/readiness.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { SubsystemHost } from "../../../runtime/subsystem/subsystem-host.ts";
import { memoryOf, PresenceTable } from "./presence-table.ts";
import type { PresenceEntry, PresenceChange } from "./presence-table.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import { Subscriptions } from "../../../runtime/events/subscriptions.ts";

/**
 * The current state of one of the sender's entries. A row with only `ref` means that the entry was
 * removed.
 */
type Row = readonly [ref: number, room?: string, key?: string, meta?: unknown];

interface Message {
  readonly rows: readonly Row[];
  /** Whether the receiver has all of the sender's entries once it has applied this message. */
  readonly isWhole: boolean;
}

type Watcher = (changes: readonly PresenceChange[]) => void;

/**
 * The maximum size, in bytes, of memory for the presence entries that one node tracks. Further
 * entries are refused with `ERR_QUEUE_FULL`. About 80,000 small entries fit.
 */
const MAX_TRACKED_BYTES: number = 32 << 20;
/**
 * A message is closed once its entries use this much memory, so that parsing one message does not
 * block the event loop.
 */
const MESSAGE_BYTES: number = 256 << 10;

export const PRESENCE_CHANNEL = "hearsay.presence";

export class NodePresence implements Subsystem {
  readonly subscriptions: Subscriptions = new Subscriptions();
  readonly table: PresenceTable = new PresenceTable((room) => this.#watchers.has(room));
  readonly calls: Calls;
  readonly #self: string;
  readonly #host: Pick<SubsystemHost, "calls" | "trouble" | "threw">;
  readonly #channels: NodeChannels;
  readonly #readiness: Pick<Readiness, "coverage">;
  readonly #watchers = new LazyMap<string, Set<Watcher>>();
  /** The members that are up, each with a flag that says whether all its entries have arrived. */
  readonly #members = new LazyMap<string, boolean>();
  /** The refs of this node's entries that have changed since the last message. */
  readonly #unsent = new LazySet<number>();
  /** The calls of `ready` that are waiting for the entries of a member. */
  readonly #changed = new Waiters();
  /**
   * The changes that have not been delivered to their watchers yet. A watcher may cause further
   * changes, which must not overtake the queued ones.
   */
  readonly #pending: { room: string; watcher: Watcher; changes: readonly PresenceChange[] }[] = [];
  #channel: ReliableChannel<Message> | undefined;
  #refs = 0;
  #isDue = false;
  #hasMetMember = false;
  #hasReportedUnreached = false;
  #error: Error | undefined;

  constructor(
    self: string,
    host: Pick<SubsystemHost, "calls" | "trouble" | "threw">,
    channels: NodeChannels,
    readiness: Pick<Readiness, "coverage">,
  ) {
    this.#self = self;
    this.#host = host;
    this.calls = host.calls;
    this.#channels = channels;
    this.#readiness = readiness;
  }

  /** @internal */
  capacities(): Capacity[] {
    return [
      { kind: "presenceBytes", used: this.table.bytesOf(this.#self), limit: MAX_TRACKED_BYTES },
    ];
  }

  /** @throws HearsayError `ERR_STATE` after the node has stopped */
  open(): ReliableChannel<Message> {
    return (this.#channel ??= this.#channels.open<Message>(PRESENCE_CHANNEL, {
      up: (member) => this.#onUp(member),
      message: (message, member) => this.#receive(message, member),
      down: (member) => this.#onDown(member),
    }));
  }

  async ready(complete: boolean): Promise<void> {
    await this.open().whenReady();
    while ([...this.#members.values()].includes(false)) {
      await this.#changed.wait();
      // A member that went down may be reconnecting.
      if (this.#error === undefined) await this.open().whenReady();
    }
    if (this.#error !== undefined) throw this.#error;
    if (this.#readiness.coverage === "complete") return;
    const message =
      "presence may be incomplete: this node has not reached its seeds or the instances that discovery lists. Their entries arrive when they become reachable";
    const error = new HearsayError("ERR_SEPARATED", message);
    if (!this.#hasReportedUnreached) this.#host.trouble(error);
    this.#hasReportedUnreached = true;
    if (complete) throw error;
  }

  /**
   * Adds an entry of this node, or replaces the entry with the given `ref`. Returns the entry's
   * `ref`.
   * @throws HearsayError `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  track(room: string, key: string, meta: string, ref: number = ++this.#refs): number {
    if (this.#error !== undefined) throw this.#error;
    this.#put({ member: this.#self, ref, room, key, meta });
    this.#unsent.add(ref);
    this.#flushSoon();
    return ref;
  }

  untrack(ref: number): void {
    this.table.remove(this.#self, ref);
    this.#unsent.add(ref);
    this.#flushSoon();
  }

  /**
   * Adds a watcher. It receives only the changes that happen after this call, not the table's
   * current contents.
   */
  watch(room: string, watcher: Watcher): () => void {
    this.#collect();
    const watchers = this.#watchers.get(room) ?? new Set();
    this.#watchers.set(room, watchers.add(watcher));
    return () => {
      if (watchers.delete(watcher) && watchers.size === 0) this.#watchers.delete(room);
    };
  }

  start(): void {}

  deliver(): boolean {
    return false;
  }

  close(error: Error): void {
    this.#error = error;
    this.subscriptions.close();
    this.table.clear();
    this.#members.clear();
    this.#changed.resolve();
  }

  #onUp(member: string): void {
    this.#members.set(member, false);
    this.#hasMetMember = true;
    for (const message of this.#messages(this.table.refsOf(this.#self), true)) {
      this.open().post(member, message).catch(this.#report);
    }
  }

  /** @throws Error for a malformed message, which the channel then reports */
  #receive({ rows, isWhole }: Message, member: string): void {
    this.#flushSoon();
    try {
      for (const [ref, room, key, meta] of rows) {
        if (room === undefined) this.table.remove(member, ref);
        else if (typeof room !== "string" || typeof key !== "string") throw new Error("no entry");
        else this.#put({ member, ref, room, key, meta: JSON.stringify(meta) ?? "" });
      }
    } finally {
      if (isWhole) this.#members.set(member, true);
      if (isWhole) this.#changed.resolve();
    }
  }

  #onDown(member: string): void {
    this.#members.delete(member);
    for (const ref of this.table.refsOf(member)) this.table.remove(member, ref);
    this.#flushSoon();
    this.#changed.resolve();
  }

  #put(entry: PresenceEntry): void {
    if (this.table.bytesWith(entry) <= MAX_TRACKED_BYTES) return this.table.put(entry);
    const message = `the entries of presence that ${entry.member} tracks would take more than ${MAX_TRACKED_BYTES} bytes: untrack some, or make their metas smaller`;
    const error = new HearsayError("ERR_QUEUE_FULL", message);
    throw entry.member === this.#self ? this.calls.refused(error) : error;
  }

  /**
   * Schedules a flush in a microtask, so that consecutive changes share one message and one call of
   * each watcher.
   */
  #flushSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    void Promise.resolve().then(() => {
      this.#isDue = false;
      this.#publish();
      this.#collect();
      this.#notify();
    });
  }

  /**
   * Sends the changed entries to all members. A member that is not up yet may receive changes too,
   * so no change is skipped after the first message, even while no member is up.
   */
  #publish(): void {
    // Send deletions first, so that a receiver does not exceed the memory limit between two
    // messages.
    const isGone = (ref: number): number => Number(!this.table.entry(this.#self, ref));
    const refs = [...this.#unsent].sort((a, b) => isGone(b) - isGone(a));
    this.#unsent.clear();
    if (!this.#hasMetMember || refs.length === 0) return;
    for (const message of this.#messages(refs, false)) {
      this.open().post(undefined, message).catch(this.#report);
    }
  }

  #messages(refs: readonly number[], isAll: boolean): Message[] {
    const messages: Message[] = [];
    let rows: Row[] = [];
    let bytes = 0;
    for (const ref of refs) {
      const entry = this.table.entry(this.#self, ref);
      rows.push(entry === undefined ? [ref] : rowOf(entry));
      if (entry === undefined || (bytes += memoryOf(entry)) < MESSAGE_BYTES) continue;
      messages.push({ rows, isWhole: false });
      [rows, bytes] = [[], 0];
    }
    return [...messages, { rows, isWhole: isAll }];
  }

  #collect(): void {
    for (const [room, changes] of this.table.takeChanges()) {
      for (const watcher of this.#watchers.get(room) ?? []) {
        this.#pending.push({ room, watcher, changes });
      }
    }
  }

  #notify(): void {
    for (const { room, watcher, changes } of this.#pending.splice(0)) {
      if (this.#watchers.get(room)?.has(watcher) !== true) continue;
      this.calls.notify(watcher, changes, (error) =>
        this.#host.threw("a watcher of presence", error),
      );
    }
  }

  /**
   * Reports a failed send, with two exceptions: a member that is gone needs no entries, and when
   * the channel closes, the other members drop all entries of this node anyway.
   */
  readonly #report = (error: HearsayError): void => {
    if (error.code !== "ERR_STATE" && error.code !== "ERR_UNKNOWN_MEMBER")
      this.#host.trouble(error);
  };
}

function rowOf({ ref, room, key, meta }: PresenceEntry): Row {
  return meta === "" ? [ref, room, key] : [ref, room, key, JSON.parse(meta)];
}
