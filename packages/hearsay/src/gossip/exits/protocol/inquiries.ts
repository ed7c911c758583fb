/**
 * Tracks the processes whose exit a node is checking, and the time of each next check.
 * @module
 */
import { Deadlines, later, LazyMap, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";

/** The sockets of a killed process close a few ms before the kernel reports its exit. */
const FIRST_PAUSE_MS = 4;
/** An inquiry ends this long after the latest event that started or extended it. */
const INQUIRY_MS = 2 * RESPONSE_MS;

/**
 * The maximum number of processes whose exit a node checks concurrently. Further processes are
 * ignored (`tooManyInquiries`).
 */
const MAX_INQUIRIES = 1024;

interface Inquiry {
  pauseMs: number;
  until: Instant;
}

export class Inquiries {
  private readonly open = new LazyMap<string, Inquiry>();
  private readonly timers = new Deadlines<string>();

  get deadline(): Instant {
    return this.timers.next;
  }

  /**
   * Starts or extends an inquiry. Returns false if there are too many inquiries.
   * @param isUrgent whether a link has just closed; if so, the next check is due immediately and
   * the backoff restarts
   */
  start(process: string, now: Instant, isUrgent: boolean): boolean {
    const known = this.open.get(process);
    if (known === undefined && this.open.size >= MAX_INQUIRIES) return false;
    const until = later(now, INQUIRY_MS);
    if (known !== undefined && !isUrgent) known.until = until;
    else {
      this.open.set(process, { pauseMs: FIRST_PAUSE_MS, until });
      this.timers.set(process, now);
    }
    return true;
  }

  end(process: string): void {
    this.open.delete(process);
    this.timers.delete(process);
  }

  /** Returns a process whose check is due, or `undefined` if there is none. */
  takeDue(now: Instant): string | undefined {
    const process = this.timers.takeDue(now);
    if (process === undefined) return undefined;
    const inquiry = this.open.get(process) as Inquiry;
    if (now >= inquiry.until) this.open.delete(process);
    else this.timers.set(process, later(now, inquiry.pauseMs));
    inquiry.pauseMs = Math.min(2 * inquiry.pauseMs, RESPONSE_MS);
    return process;
  }
}
