/**
 * Acknowledges the values that the program has handled: after a short delay, or at once when a
 * sender asks or would have to wait.
 * @module
 */
import { CONTROL_FLOW, earlier, later, NEVER } from "../kernel/index.ts";
import type { Instant, SessionEffects } from "../kernel/index.ts";
import type { Conversation, Conversations } from "./conversations.ts";
import type { ChannelsCommand } from "./events.ts";
import type { ChannelsMessage } from "./wire.ts";

/**
 * Bytes of one channel that a member has not handled, from which on a sender waits. A larger window
 * is faster on long links, and holds more memory.
 */
export const CHANNEL_WINDOW_BYTES: number = 1 << 20;
/**
 * Handled values are reported after this time, or when a quarter of the window is free. Many values
 * share one acknowledgement.
 */
const REPORT_MS = 20;

type Effects = SessionEffects<ChannelsMessage>;

export interface SavedAcknowledgements {
  readonly unreported: readonly number[];
  readonly reportAt: Instant;
}

export class Acknowledgements {
  readonly #conversations: Conversations;
  readonly #unreported = new Set<number>();
  #reportAt: Instant = NEVER;

  constructor(conversations: Conversations) {
    this.#conversations = conversations;
  }

  get deadline(): Instant {
    return this.#reportAt;
  }

  /** The program has handled values. */
  take(command: Extract<ChannelsCommand, { type: "take" }>, now: Instant, effects: Effects): void {
    const one = this.#conversations.numbered(command.conversation);
    if (one?.otherNumber !== command.direction) return;
    one.taken += command.count;
    one.takenBytes += command.bytes;
    const isAsked = one.asked > 0 && one.taken >= one.asked;
    if (isAsked || one.takenBytes - one.reportedBytes >= CHANNEL_WINDOW_BYTES / 4) {
      return this.#report(one, effects);
    }
    this.#unreported.add(one.number);
    this.#reportAt = earlier(this.#reportAt, later(now, REPORT_MS));
  }

  /** The sender wants to know when `count` values are handled. */
  ask(one: Conversation, count: number, effects: Effects): void {
    one.asked = count;
    if (one.taken >= one.asked) this.#report(one, effects);
  }

  /** Reports now what would be reported later. */
  flush(one: Conversation, effects: Effects): void {
    if (this.#unreported.has(one.number)) this.#report(one, effects);
  }

  forget(one: Conversation): void {
    this.#unreported.delete(one.number);
  }

  handleTimeout(now: Instant, effects: Effects): void {
    if (now < this.#reportAt) return;
    this.#reportAt = NEVER;
    for (const number of this.#unreported) {
      this.#report(this.#conversations.numbered(number) as Conversation, effects);
    }
  }

  save(): SavedAcknowledgements {
    return { unreported: [...this.#unreported], reportAt: this.#reportAt };
  }

  restore(saved: SavedAcknowledgements): void {
    for (const number of saved.unreported) this.#unreported.add(number);
    this.#reportAt = saved.reportAt;
  }

  #report(one: Conversation, effects: Effects): void {
    const { peer, otherNumber: number, taken: count, takenBytes: bytes } = one;
    this.#unreported.delete(one.number);
    one.reportedBytes = bytes;
    if (count >= one.asked) one.asked = 0;
    effects.post(peer, { type: "taken", number, count, bytes }, CONTROL_FLOW);
  }
}
