/**
 * Manages exchanges, which are streams on which a tenant sends one request and receives at most one
 * reply.
 * @module
 */
import { ChunkOfPart, LazyMap } from "../kernel/index.ts";
import type { Address, ExchangeId, StreamFailure, StreamId, StreamPart } from "../kernel/index.ts";
import type { Tenant, TenantInput } from "../kernel/index.ts";
import type { NodeCall } from "./node-call.ts";
import { EXCHANGE_OPENER } from "./streams.ts";
import type { StreamOwner, Streams } from "./streams.ts";

interface Exchange {
  readonly tenant: number;
  readonly id: ExchangeId;
}

class ExchangePart extends ChunkOfPart {
  readonly exchange: ExchangeId;

  constructor(exchange: ExchangeId, part: StreamPart) {
    super(part);
    this.exchange = exchange;
  }
}

export class Exchanges implements StreamOwner {
  readonly #tenants: readonly Tenant[];
  readonly #streams: Streams;
  readonly #call: NodeCall;
  private readonly byStream = new LazyMap<StreamId, Exchange>();
  /** The stream of each exchange, in one map per tenant index. */
  private readonly byExchange: (Map<ExchangeId, StreamId> | undefined)[] = [];

  constructor(tenants: readonly Tenant[], streams: Streams, call: NodeCall) {
    this.#call = call;
    this.#tenants = tenants;
    this.#streams = streams;
  }

  dial(tenant: number, id: ExchangeId, to: Address): void {
    const { wire } = this.#tenants[tenant] as Tenant;
    const raw = wire.streams !== undefined;
    this.#call.observer?.dialed(tenant, id, to);
    const stream = this.#streams.dial(this, to, raw);
    this.#remember(stream, { tenant, id });
    if (raw || wire.channel === undefined) return;
    // Write the opener immediately, because the tenant may write before the stream is open.
    const opener = Uint8Array.of(EXCHANGE_OPENER, wire.channel.charCodeAt(0));
    this.#streams.write(stream, opener);
  }

  /** Passes an accepted stream to `tenant`. */
  accept(stream: StreamId, tenant: number, from: Address): void {
    // Accepted streams have negative IDs, so they never collide with the IDs that a tenant assigns.
    const id = stream as number as ExchangeId;
    this.#remember(stream, { tenant, id });
    this.#call.deliver(tenant, { type: "accepted", exchange: id, from });
  }

  write(tenant: number, id: ExchangeId, bytes: Uint8Array): void {
    const stream = this.byExchange[tenant]?.get(id);
    if (stream === undefined) return;
    this.#call.observer?.wrote(tenant, id, bytes);
    this.#streams.write(stream, bytes);
  }

  writePart(tenant: number, id: ExchangeId, part: StreamPart): void {
    const stream = this.byExchange[tenant]?.get(id);
    if (stream === undefined) return;
    this.#call.observer?.wrote(tenant, id, part);
    this.#streams.writePart(stream, part);
  }

  finish(tenant: number, id: ExchangeId): void {
    const stream = this.byExchange[tenant]?.get(id);
    if (stream !== undefined) this.#streams.finish(stream);
  }

  keepOpen(tenant: number, id: ExchangeId): void {
    const stream = this.byExchange[tenant]?.get(id);
    if (stream !== undefined) this.#streams.keep(stream);
  }

  abort(tenant: number, id: ExchangeId): void {
    const stream = this.byExchange[tenant]?.get(id);
    if (stream === undefined) return;
    this.#streams.abort(stream);
    this.#forget(stream, true);
  }

  opened(stream: StreamId): void {
    this.#deliver(stream, (exchange) => ({ type: "opened", exchange }));
  }

  chunk(stream: StreamId, bytes: Uint8Array): void {
    this.#deliver(stream, (exchange) => ({ type: "chunk", exchange, bytes }));
  }

  part(stream: StreamId, part: StreamPart): void {
    this.#deliver(stream, (exchange) => new ExchangePart(exchange, part));
  }

  writable(stream: StreamId): void {
    this.#deliver(stream, (exchange) => ({ type: "writable", exchange }));
  }

  ended(stream: StreamId): void {
    this.#deliver(stream, (exchange) => ({ type: "ended", exchange }));
  }

  closed(stream: StreamId): void {
    this.#forget(stream);
  }

  failed(stream: StreamId, reason: StreamFailure, isTruncated?: true): void {
    const more = isTruncated && { isTruncated };
    this.#deliver(stream, (exchange) => ({ type: "failed", exchange, reason, ...more }));
    this.#forget(stream);
  }

  #deliver(stream: StreamId, input: (exchange: ExchangeId) => TenantInput): void {
    const exchange = this.byStream.get(stream);
    if (exchange !== undefined) this.#call.deliver(exchange.tenant, input(exchange.id));
  }

  #remember(stream: StreamId, exchange: Exchange): void {
    this.byStream.set(stream, exchange);
    (this.byExchange[exchange.tenant] ??= new Map()).set(exchange.id, stream);
  }

  #forget(stream: StreamId, isAborted = false): void {
    const exchange = this.byStream.get(stream);
    if (exchange === undefined) return;
    this.#call.observer?.closed(exchange.tenant, exchange.id, isAborted);
    this.byStream.delete(stream);
    this.byExchange[exchange.tenant]?.delete(exchange.id);
  }
}
