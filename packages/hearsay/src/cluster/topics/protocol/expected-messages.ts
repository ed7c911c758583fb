/**
 * Detects the loss of messages that are sent by flood, rumor or mail, which do not retransmit. The
 * publisher announces these messages in its stream, so a subscriber can find out which of them
 * never arrived.
 * @module
 */
import { CONVERGENCE_MS, Fifo, later, LazySet, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MessagesLost, TopicOrigin } from "./events.ts";
import type { PubSubContext } from "./wire.ts";

/**
 * How long a subscriber waits for an announced message. This is 25 rumor cycles at the default
 * interval, after which a rumor has died out even among thousands of nodes.
 */
const EXPECTED_MS = CONVERGENCE_MS;
/**
 * The maximum number of messages that have arrived by flood, rumor or mail before their publisher
 * has announced them. Beyond the limit, the older half is forgotten.
 */
const MAX_UNNAMED_MESSAGES = 32_768;

interface Source extends TopicOrigin {
  readonly topic: string;
}

interface Expected {
  readonly source: Source;
  readonly number: number;
  readonly count: number;
  readonly dueAt: Instant;
}

export class ExpectedMessages {
  private readonly batches = new Fifo<Expected>();
  private readonly awaited = new LazySet<string>();
  private readonly unnamed = new LazySet<string>();

  get deadline(): Instant {
    return this.batches.first?.dueAt ?? NEVER;
  }

  /** @param isDue whether this node subscribed early enough to be guaranteed these messages */
  onNamed(source: Source, number: number, count: number, isDue: boolean, now: Instant): void {
    const before = this.awaited.size;
    for (let i = 0; i < count; i++) {
      const key = keyOf(source, number + i);
      if (!this.unnamed.delete(key) && isDue) this.awaited.add(key);
    }
    if (this.awaited.size === before) return;
    this.batches.push({ source, number, count, dueAt: later(now, EXPECTED_MS) });
  }

  onArrived(source: Source, number: number): void {
    const key = keyOf(source, number);
    if (this.awaited.delete(key)) return;
    if (this.unnamed.add(key).size <= MAX_UNNAMED_MESSAGES) return;
    for (const oldest of this.unnamed.values().take(MAX_UNNAMED_MESSAGES / 2))
      this.unnamed.delete(oldest);
  }

  timeout({ now, effects }: PubSubContext): void {
    while (this.deadline <= now) {
      const { source, number, count } = this.batches.shift() as Expected;
      const numbers = Array.from({ length: count }, (_, i) => number + i);
      const lost = numbers.filter((one) => this.awaited.delete(keyOf(source, one)));
      const [from, to] = [lost[0], lost.at(-1)];
      if (from === undefined || to === undefined) continue;
      const { topic, origin, epoch } = source;
      const loss = { topic, origin, epoch, from, to, count: lost.length };
      effects.notify<MessagesLost>({ type: "messagesLost", ...loss });
    }
  }
}

function keyOf({ topic, origin, epoch }: Source, number: number): string {
  return `${number} ${epoch} ${origin.length} ${origin}${topic}`;
}
