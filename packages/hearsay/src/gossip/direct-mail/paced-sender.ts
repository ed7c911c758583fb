/**
 * Sends one message to many peers in paced bursts, so that a large cluster does not overflow the
 * socket's buffer.
 * @module
 */
import { later, NEVER, stateClass } from "../../core/kernel/index.ts";
import type { Instant, Message, PeerId, TenantEffects } from "../../core/kernel/index.ts";

export interface PacingLimits {
  /** Packets sent at once. */
  readonly burst: number;
  /** Ms between two bursts. */
  readonly burstMs: number;
}

interface Mailing<M> {
  readonly message: M;
  readonly to: readonly PeerId[];
  /** How many of them have been sent it. */
  sent: number;
}

/** Messages that wait to be sent by direct mail. More are refused (`tooMuchMail`). */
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

  /** Sends the first burst at once, unless earlier messages still wait. */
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
