/**
 * Sends one message to many peers in paced bursts, so that a large cluster does not overflow the
 * socket's buffer.
 * @module
 */
import { later, NEVER, stateClass } from "../../core/kernel/index.ts";
import type { Instant, Message, PeerId, TenantEffects } from "../../core/kernel/index.ts";

export interface PacingLimits {
  /** The number of packets in one burst. */
  readonly burst: number;
  /** The interval between two bursts, in milliseconds. */
  readonly burstMs: number;
}

interface Mailing<M> {
  readonly message: M;
  readonly to: readonly PeerId[];
  /** The number of peers in `to` that the message has been sent to. */
  sent: number;
}

/**
 * The maximum number of messages that wait to be sent by direct mail. Further messages are rejected
 * (`tooMuchMail`).
 */
const MAX_MAILINGS = 256;

export class PacedSender<M extends Message> {
  static {
    stateClass("PacedSender", this);
  }

  private readonly limits: PacingLimits;
  private mailings: Mailing<M>[] | undefined;
  deadline: Instant = NEVER;

  constructor(limits: PacingLimits) {
    this.limits = limits;
  }

  get isFull(): boolean {
    return (this.mailings?.length ?? 0) >= MAX_MAILINGS;
  }

  /**
   * Queues a message. The first burst is sent immediately, unless earlier messages are still
   * queued.
   */
  post(message: M, to: readonly PeerId[], now: Instant, effects: TenantEffects<M>): void {
    (this.mailings ??= []).push({ message, to, sent: 0 });
    if (this.deadline === NEVER) this.deliver(now, effects);
  }

  onTimeout(now: Instant, effects: TenantEffects<M>): void {
    if (now >= this.deadline) this.deliver(now, effects);
  }

  private deliver(now: Instant, effects: TenantEffects<M>): void {
    const mailings = this.mailings ?? [];
    let left = this.limits.burst;
    while (left > 0) {
      const [mailing] = mailings;
      if (mailing === undefined) break;
      const { message, to } = mailing;
      for (; left > 0 && mailing.sent < to.length; left--) {
        effects.send(to[mailing.sent++] as PeerId, message);
      }
      if (mailing.sent >= to.length) mailings.shift();
    }
    this.deadline = mailings.length > 0 ? later(now, this.limits.burstMs) : NEVER;
  }
}
