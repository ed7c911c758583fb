/**
 * The connection limit and hunting of Demers et al. 1987, section 1.4: a node accepts only so many
 * contacts in a cycle, and a refused one tries other peers.
 *
 *     call ──▶ accept: send the rumors      refuse: call the next peer, until the limit of tries
 *
 * @module
 */
import type { Instant, PeerId } from "../../kernel/index.ts";
import type { RumorConfig } from "./config.ts";

export interface SavedConnectionLimit {
  readonly since: Instant;
  readonly accepted: number;
  readonly called: readonly PeerId[];
  readonly hunts: number;
}

export class ConnectionLimit {
  readonly #config: RumorConfig;
  #since = -Infinity as Instant;
  #accepted = 0;
  /** Calls without an answer so far. */
  #called: PeerId[] = [];
  #hunts = 0;

  constructor(config: RumorConfig) {
    this.#config = config;
  }

  save(): SavedConnectionLimit {
    const called = [...this.#called];
    return { since: this.#since, accepted: this.#accepted, called, hunts: this.#hunts };
  }

  restore({ since, accepted, called, hunts }: SavedConnectionLimit): void {
    this.#since = since;
    this.#accepted = accepted;
    this.#called = [...called];
    this.#hunts = hunts;
  }

  /** Takes one contact more, if this cycle has room for it. A cycle begins with the first contact in it. */
  accept(now: Instant): boolean {
    const { intervalMs, connectionLimit } = this.#config;
    if (now - this.#since >= intervalMs) {
      this.#since = now;
      this.#accepted = 0;
    }
    if (this.#accepted >= connectionLimit) return false;
    this.#accepted++;
    return true;
  }

  /** The own cycle begins: calls without an answer are over. */
  begin(): void {
    this.#called = [];
    this.#hunts = this.#config.huntLimit;
  }

  calls(peer: PeerId): void {
    this.#called.push(peer);
  }

  /** Whether this peer was called and answers now. */
  answers(peer: PeerId): boolean {
    const index = this.#called.indexOf(peer);
    if (index < 0) return false;
    this.#called.splice(index, 1);
    return true;
  }

  /** Whether another may be tried. */
  mayHunt(): boolean {
    return this.#hunts-- > 0;
  }
}
