/**
 * Runs joins. A join exchanges state with the addresses that the application supplies, a few
 * addresses at a time.
 *
 *     waiting ──▶ open ──▶ contacted
 *                  │  ▲└─▶ failed: no node at the address, an invalid answer, or too many tries
 *                  ▼  │
 *                 retry: the stream was closed or reset
 *
 * When hundreds of nodes join at once, the contacted node closes the streams beyond its limit. A
 * closed stream is therefore retried with exponential backoff and jitter. An address that has no
 * node, or that belongs to another cluster, is reported immediately, because a retry would not
 * help.
 * @see docs/protocols/healing.md, joins
 * @module
 */
import { Deadlines, later, LazyMap } from "../../../core/kernel/index.ts";
import type { Address, ExchangeId, Instant, Rng } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { FailedAddress, MembershipOutcome } from "../events.ts";
import type { ExchangeFailure } from "./state-check.ts";

export type JoinsConfig = Pick<MembershipConfig, "joinConcurrency" | "joinTries" | "joinRetryMs">;

export interface JoinsEffects {
  /**
   * Opens a state exchange. The result is reported to `handleExchanged`, but never before this call
   * has returned.
   */
  openExchange(address: Address): ExchangeId;
  notify(outcome: MembershipOutcome): void;
}

interface Join {
  readonly id: number;
  readonly waiting: Address[];
  readonly contacted: Address[];
  readonly failed: FailedAddress[];
  /** The number of addresses that are being contacted or are waiting for a retry. */
  open: number;
}

interface Attempt {
  readonly join: Join;
  readonly address: Address;
  readonly tries: number;
}

export class Joins {
  readonly #config: JoinsConfig;
  private readonly byExchange = new LazyMap<ExchangeId, Attempt>();
  private readonly retries = new Deadlines<Attempt>();
  /** The number of joins in progress. */
  size = 0;

  constructor(config: JoinsConfig) {
    this.#config = config;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.retries.next;
  }

  /** Whether a join has an exchange in flight with this address. */
  isContacting(address: Address): boolean {
    return [...this.byExchange.values()].some((attempt) => attempt.address === address);
  }

  /** Contacts each address, in this order. */
  start(id: number, addresses: readonly Address[], effects: JoinsEffects): void {
    const waiting = [...new Set(addresses)];
    this.size++;
    this.#proceed({ id, waiting, contacted: [], failed: [], open: 0 }, effects);
  }

  handleExchanged(
    exchange: ExchangeId,
    failure: ExchangeFailure | undefined,
    now: Instant,
    rng: Rng,
    effects: JoinsEffects,
  ): void {
    const attempt = this.byExchange.get(exchange);
    if (attempt === undefined) return;
    const { join, address, tries } = attempt;
    this.byExchange.delete(exchange);
    if (failure !== undefined && wasCutOff(failure) && tries < this.#config.joinTries) {
      const maxMs = this.#config.joinRetryMs * (1 << (tries - 1));
      const waitMs = Math.ceil(maxMs / 2) + rng.below(Math.ceil(maxMs / 2));
      return this.retries.set({ join, address, tries: tries + 1 }, later(now, waitMs));
    }
    join.open--;
    if (failure === undefined) join.contacted.push(address);
    else join.failed.push({ address, ...failure });
    this.#proceed(join, effects);
  }

  handleTimeout(now: Instant, effects: JoinsEffects): void {
    for (;;) {
      const attempt = this.retries.takeDue(now);
      if (attempt === undefined) return;
      this.byExchange.set(effects.openExchange(attempt.address), attempt);
    }
  }

  #proceed(join: Join, effects: JoinsEffects): void {
    while (join.open < this.#config.joinConcurrency) {
      const address = join.waiting.shift();
      if (address === undefined) break;
      join.open++;
      this.byExchange.set(effects.openExchange(address), { join, address, tries: 1 });
    }
    if (join.open > 0) return;
    this.size--;
    const { id, contacted, failed } = join;
    effects.notify({ type: "joined", id, contacted, failed });
  }
}

/**
 * Returns whether the failure suggests that a node is listening, but lacked the capacity or the
 * time to answer.
 */
function wasCutOff({ reason }: ExchangeFailure): boolean {
  return reason === "reset" || reason === "closed";
}
