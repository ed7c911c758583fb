/**
 * Finds the history of a topic that a gossip node opens while it runs. The node fetches its peers'
 * logs when it joins, so its own log already has those messages.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import { ageSince, delivered } from "../../broadcast/publication.ts";
import type { Delivered } from "../../broadcast/publication.ts";
import { messageOf } from "../../reliable-broadcast/log-entry.ts";
import type { LogEntry } from "../../reliable-broadcast/log-entry.ts";
import type { MessageLog } from "../../reliable-broadcast/message-log.ts";

export class UnreadMessages {
  readonly #log: MessageLog;

  constructor(log: MessageLog) {
    this.#log = log;
  }

  /**
   * Marks a message that arrived before its topic's first subscriber. Only such messages are
   * replayed, so that a topic that is opened again gets no message twice.
   */
  add(message: Delivered): void {
    const entry = this.#log.get(message);
    if (entry !== undefined) entry.isUnread = true;
  }

  /** Records that a subscriber has had its chance to receive the topic's messages. */
  markRead(topic: string): void {
    for (const entry of this.#entriesOf(topic)) entry.isUnread = false;
  }

  /** Returns the topic's unread messages of this process or of the others, the oldest first. */
  of(topic: string, whose: "own" | "others", now: Instant): Delivered[] {
    const entries = this.#entriesOf(topic).filter(({ hops }) => (hops === 0) === (whose === "own"));
    // A topic recognizes its history by an age above 0.
    const ageOf = ({ since }: LogEntry): number => Math.max(1, ageSince(since, now));
    return entries
      .sort((a, b) => a.stamp - b.stamp)
      .map((entry) => delivered({ ...messageOf(entry), ageMs: ageOf(entry) }, entry.hops));
  }

  #entriesOf(topic: string): LogEntry[] {
    const entries: LogEntry[] = [];
    for (const record of this.#log.all) {
      for (const entry of record.entries())
        if (entry.isUnread && entry.topic === topic) entries.push(entry);
    }
    return entries;
  }
}
