/**
 * Tracks, for each stream of a tenant, whether it is the tenant's turn to act.
 *
 * An idle stream eventually times out. The network is to blame for that, unless the tenant should
 * have written, finished or aborted and did not.
 * @module
 */
import type {
  ExchangeId,
  ExchangeInput,
  TenantEffect,
} from "../../../hearsay/src/core/kernel/index.ts";

export class StreamTurns {
  /** The streams that are waiting for the tenant. */
  private readonly due = new Set<ExchangeId>();
  /** The streams that the tenant has finished, but the peer has not. */
  private readonly finished = new Set<ExchangeId>();

  /** Whether the stream waits for the tenant. */
  isDue(exchange: ExchangeId): boolean {
    return this.due.has(exchange);
  }

  /** Called before the tenant handles the input. */
  input({ type, exchange }: ExchangeInput): void {
    const isClosed = type === "failed" || (type === "ended" && this.finished.has(exchange));
    if (isClosed) this.#forget(exchange);
    else if (type === "ended" || type === "opened" || type === "writable") {
      if (!this.finished.has(exchange)) this.due.add(exchange);
    }
  }

  effect(effect: TenantEffect): void {
    if (effect.type === "abort") this.#forget(effect.exchange);
    if (effect.type === "write" || effect.type === "finish") this.due.delete(effect.exchange);
    if (effect.type === "finish") this.finished.add(effect.exchange);
  }

  #forget(exchange: ExchangeId): void {
    this.due.delete(exchange);
    this.finished.delete(exchange);
  }
}
