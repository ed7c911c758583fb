/**
 * Heartbeats on the links of the active view. TCP alone does not detect a host that has lost power.
 *
 * The node with the lower name sends a heartbeat in every second period, and its neighbour answers
 * immediately. The answer also carries the TCP acknowledgement, and satisfies the link watchdog.
 * On a slow line, a heartbeat waits behind data, so arriving bytes postpone its deadline.
 * @module
 */
import { earlier, later, NEVER, SilenceTimer } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { HyParViewMessage } from "./wire.ts";

/** The number of periods from one exchange of heartbeats to the next. */
export const KEEP_ALIVE_PERIODS = 2;
/**
 * The number of silent periods after which a neighbour is removed. The values tolerate a pause of
 * about two periods.
 */
const SILENT_PERIODS = { afterExchange: 4, afterOtherMessage: 3.5 } as const;
/**
 * While a heartbeat is overdue, the bytes of a neighbour may pause for at least this many periods.
 * A heartbeat is overdue two periods after a crash at the earliest, so a crash is detected no later.
 */
const LEAST_PAUSE_PERIODS = 1.5;
/**
 * The number of periods for which bytes can replace heartbeats. The limit removes a peer that uses
 * the link, but does not regard this node as its neighbour.
 */
const MAX_EXCUSED_PERIODS = 30;

interface Pulse {
  /** The time at which the heartbeat is overdue. */
  silentAt: Instant;
  periodsSinceKeepAlive: number;
  /** The periods by which arriving bytes have postponed `silentAt`. */
  excusedPeriods: number;
  readonly silence: SilenceTimer;
}

export class KeepAlive {
  deadline: Instant = NEVER;
  readonly #periodMs: number;
  /** Whether this node starts the exchanges with a neighbour. */
  readonly #leads: (peer: PeerId) => boolean;
  private periodEndsAt: Instant = NEVER;
  private readonly pulses = new Map<PeerId, Pulse>();

  constructor(periodMs: number, leads: (peer: PeerId) => boolean) {
    this.#periodMs = periodMs;
    this.#leads = leads;
  }

  start(now: Instant): void {
    this.deadline = this.periodEndsAt = later(now, this.#periodMs);
  }

  /**
   * Records a message from a neighbour. Monitoring starts with the first message, which is the
   * message that makes the peer a neighbour.
   */
  onMessage(neighbour: PeerId, message: HyParViewMessage, now: Instant): void {
    const pulse = this.pulses.get(neighbour) ?? {
      silentAt: now,
      periodsSinceKeepAlive: 1,
      excusedPeriods: 0,
      silence: new SilenceTimer(),
    };
    const isExchange = message.type === "keepAlive";
    const periods = isExchange ? SILENT_PERIODS.afterExchange : SILENT_PERIODS.afterOtherMessage;
    const silentAt = later(now, periods * this.#periodMs);
    if (isExchange || silentAt > pulse.silentAt) pulse.silentAt = silentAt;
    if (isExchange) {
      pulse.silence.onProgress(pulse.excusedPeriods > 0 ? this.#periodMs : 0);
      pulse.periodsSinceKeepAlive = pulse.excusedPeriods = 0;
    }
    this.pulses.set(neighbour, pulse);
  }

  forget(peer: PeerId): void {
    this.pulses.delete(peer);
  }

  /**
   * Returns the neighbours that are due for a heartbeat, and those that have been silent for too
   * long. Time during which this node itself was paused does not count.
   * @param receivedAt returns the time at which bytes last arrived from a neighbour
   */
  onDeadline(
    now: Instant,
    receivedAt: (peer: PeerId) => number,
  ): { due: PeerId[]; silent: PeerId[] } {
    const dueAt = this.deadline;
    const isNewPeriod = now >= this.periodEndsAt;
    if (isNewPeriod) this.periodEndsAt = later(now, this.#periodMs);
    this.deadline = this.periodEndsAt;
    const [due, silent]: [PeerId[], PeerId[]] = [[], []];
    for (const [peer, pulse] of this.pulses) {
      if (pulse.silentAt <= dueAt && !this.#excuses(pulse, dueAt - receivedAt(peer))) {
        silent.push(peer);
        continue;
      }
      // Add this node's pause, but with a cap, because a message that was read after the pause has
      // already moved `silentAt`.
      const latestAt = later(now, SILENT_PERIODS.afterExchange * this.#periodMs);
      pulse.silentAt = earlier(later(pulse.silentAt, now - dueAt), latestAt);
      this.deadline = earlier(this.deadline, pulse.silentAt);
      // The node that does not lead sends its own heartbeat one period later, because the leading
      // node may be configured with a longer period.
      const periods = this.#leads(peer) ? KEEP_ALIVE_PERIODS : KEEP_ALIVE_PERIODS + 1;
      if (isNewPeriod && ++pulse.periodsSinceKeepAlive >= periods) due.push(peer);
    }
    return { due, silent };
  }

  /** Gives an overdue heartbeat another period if the neighbour's bytes are still arriving. */
  #excuses(pulse: Pulse, pauseMs: number): boolean {
    const isSilent = pauseMs >= pulse.silence.limitMs(LEAST_PAUSE_PERIODS * this.#periodMs);
    if (isSilent || pulse.excusedPeriods >= MAX_EXCUSED_PERIODS) return false;
    pulse.excusedPeriods++;
    pulse.silentAt = later(pulse.silentAt, this.#periodMs);
    return true;
  }
}
