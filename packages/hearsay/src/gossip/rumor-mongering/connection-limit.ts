/**
 * The connection limit and hunting of Demers et al. 1987, section 1.4: a node accepts only so many
 * contacts in a cycle, and a refused one tries other peers.
 *
 *     call ──▶ accept: send the rumors      refuse: call the next peer, until the limit of tries
 *
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { RumorConfig } from "./config.ts";

export class ConnectionLimit {
  static {
    stateClass("ConnectionLimit", this);
  }

  private readonly config: RumorConfig;
  private since = -Infinity as Instant;
  private accepted = 0;
  /** Calls without an answer so far. */
  private called: PeerId[] = [];
  private hunts = 0;

  constructor(config: RumorConfig) {
    this.config = config;
  }

  /** Takes one contact more, if this cycle has room for it. A cycle begins with the first contact in it. */
  accept(now: Instant): boolean {
    const { intervalMs, connectionLimit } = this.config;
    if (now - this.since >= intervalMs) {
      this.since = now;
      this.accepted = 0;
    }
    if (this.accepted >= connectionLimit) return false;
    this.accepted++;
    return true;
  }

  /** The own cycle begins: calls without an answer are over. */
  begin(): void {
    this.called = [];
    this.hunts = this.config.huntLimit;
  }

  calls(peer: PeerId): void {
    this.called.push(peer);
  }

  /** Whether this peer was called and answers now. */
  answers(peer: PeerId): boolean {
    const index = this.called.indexOf(peer);
    if (index < 0) return false;
    this.called.splice(index, 1);
    return true;
  }

  /** Whether another may be tried. */
  mayHunt(): boolean {
    return this.hunts-- > 0;
  }
}
