/**
 * Finds the history of a topic that a gossip node opens while it runs. The node fetches its peers'
 * logs when it joins, so its own log already has those messages.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import { ageSince, delivered } from "../../broadcast/publication.ts";
import type { Delivered } from "../../broadcast/publication.ts";
import type { MessageLog } from "../../reliable-broadcast/message-log.ts";
import type { LogEntry } from "../../reliable-broadcast/publisher-record.ts";

export class UnreadMessages {
  readonly #log: MessageLog;
  /**
   * The entries that arrived while their topic was not open. Only these are replayed, so that a
   * topic that is opened again gets no message twice.
   */
  readonly #unread = new WeakSet<LogEntry>();

  constructor(log: MessageLog) {
    this.#log = log;
  }

  add(message: Delivered): void {
    const entry = this.#log.get(message);
    if (entry !== undefined) this.#unread.add(entry);
  }

  /** Returns the topic's unread messages that the log still has, the oldest first. */
  take(topic: string, now: Instant): Delivered[] {
    const entries: LogEntry[] = [];
    for (const record of this.#log.all) {
      for (const entry of record.entries()) {
        if (entry.topic === topic && this.#unread.delete(entry)) entries.push(entry);
      }
    }
    // A topic recognizes its history by an age above 0.
    const ageOf = ({ since }: LogEntry): number => Math.max(1, ageSince(since, now));
    return entries
      .sort((a, b) => a.stamp - b.stamp)
      .map((entry) => delivered({ ...entry, ageMs: ageOf(entry) }, entry.hops));
  }
}
