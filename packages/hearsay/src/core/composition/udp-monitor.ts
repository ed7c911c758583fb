/**
 * Finds out that UDP is blocked, in a node without the probes of membership. The overlay's datagrams
 * are requests, so a node that sends several and receives no datagram at all is cut off from UDP.
 * @module
 */
import { NEVER, RESPONSE_MS } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";

/** Neither a few lost datagrams nor a burst of requests changes the path. */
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
