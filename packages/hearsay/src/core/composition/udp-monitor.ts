/**
 * Detects that UDP is blocked, in a node that does not run the probes of the membership protocol.
 * The overlay's datagrams are requests, so UDP counts as blocked if the node sends several of them
 * and receives no datagram at all.
 * @module
 */
import { NEVER, RESPONSE_MS } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";

/**
 * Both thresholds must be passed, so that neither a few lost datagrams nor a burst of requests
 * causes a switch to TCP.
 */
const UNANSWERED = 4;
const SILENCE_MS = 2 * RESPONSE_MS;

export class UdpMonitor {
  isBlocked = false;
  /** The index of the overlay among the tenants. */
  readonly #overlay: number;
  private unanswered = 0;
  private silentSince: Instant = NEVER;

  constructor(overlay: number) {
    this.#overlay = overlay;
  }

  isOverlay(tenant: number): boolean {
    return tenant === this.#overlay;
  }

  onSent(tenant: number, now: Instant): void {
    if (!this.isOverlay(tenant)) return;
    if (this.unanswered++ === 0) this.silentSince = now;
    this.isBlocked = this.unanswered > UNANSWERED && now - this.silentSince >= SILENCE_MS;
  }

  onDatagram(): void {
    this.isBlocked = false;
    this.unanswered = 0;
  }
}
