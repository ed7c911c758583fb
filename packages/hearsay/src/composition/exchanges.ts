/**
 * Streams of tenants: one request, at most one reply.
 * @module
 */
import { ChunkOfPart } from "../kernel/index.ts";
import type {
  Address,
  ExchangeId,
  StreamFailure,
  StreamId,
  StreamPart,
  Tenant,
} from "../kernel/index.ts";
import type { StreamOwner } from "./stream-owner.ts";
import { EXCHANGE_OPENER } from "./stream-router.ts";
import type { Streams } from "./streams.ts";
import type { NodeCall } from "./node-call.ts";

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

export type SavedExchange = readonly [stream: StreamId, tenant: number, id: ExchangeId];

export class Exchanges implements StreamOwner {
  readonly #tenants: readonly Tenant[];
  readonly #streams: () => Streams;
  readonly #byStream = new Map<StreamId, Exchange>();
  /** Index: tenant. */
  readonly #byExchange: readonly Map<ExchangeId, StreamId>[];

  constructor(tenants: readonly Tenant[], streams: () => Streams) {
    this.#tenants = tenants;
    this.#streams = streams;
    this.#byExchange = tenants.map(() => new Map<ExchangeId, StreamId>());
  }

  dial(tenant: number, id: ExchangeId, to: Address, call: NodeCall): void {
    const { wire } = this.#tenants[tenant] as Tenant;
    const raw = wire.streams !== undefined;
    const stream = this.#streams().dial(this, to, raw, call);
    this.#remember(stream, { tenant, id });
    if (raw || wire.channel === undefined) return;
    // Written at once, because the tenant may write before the stream is open.
    const opener = Uint8Array.of(EXCHANGE_OPENER, wire.channel.charCodeAt(0));
    this.#streams().write(stream, opener, call);
  }

  /** Gives an accepted stream to `tenant`. */
  accept(stream: StreamId, tenant: number, from: Address, call: NodeCall): void {
    // Accepted streams have negative ids, so they never collide with a tenant's own.
    const id = stream as number as ExchangeId;
    this.#remember(stream, { tenant, id });
    call.deliver(tenant, { type: "accepted", exchange: id, from });
  }

  write(tenant: number, id: ExchangeId, bytes: Uint8Array, call: NodeCall): void {
    const stream = this.#byExchange[tenant]?.get(id);
    if (stream !== undefined) this.#streams().write(stream, bytes, call);
  }

  writePart(tenant: number, id: ExchangeId, part: StreamPart, call: NodeCall): void {
    const stream = this.#byExchange[tenant]?.get(id);
    if (stream !== undefined) this.#streams().writePart(stream, part, call);
  }

  finish(tenant: number, id: ExchangeId, call: NodeCall): void {
    const stream = this.#byExchange[tenant]?.get(id);
    if (stream !== undefined) this.#streams().finish(stream, call);
  }

  abort(tenant: number, id: ExchangeId, call: NodeCall): void {
    const stream = this.#byExchange[tenant]?.get(id);
    if (stream === undefined) return;
    this.#streams().abort(stream, call);
    this.#forget(stream);
  }

  opened(stream: StreamId, call: NodeCall): void {
    this.#deliver(stream, call, (exchange) => ({ type: "opened", exchange }));
  }

  chunk(stream: StreamId, bytes: Uint8Array, call: NodeCall): void {
    this.#deliver(stream, call, (exchange) => ({ type: "chunk", exchange, bytes }));
  }

  part(stream: StreamId, part: StreamPart, call: NodeCall): void {
    this.#deliver(stream, call, (exchange) => new ExchangePart(exchange, part));
  }

  writable(stream: StreamId, call: NodeCall): void {
    this.#deliver(stream, call, (exchange) => ({ type: "writable", exchange }));
  }

  ended(stream: StreamId, call: NodeCall): void {
    this.#deliver(stream, call, (exchange) => ({ type: "ended", exchange }));
  }

  closed(stream: StreamId): void {
    this.#forget(stream);
  }

  failed(stream: StreamId, reason: StreamFailure, call: NodeCall): void {
    this.#deliver(stream, call, (exchange) => ({ type: "failed", exchange, reason }));
    this.#forget(stream);
  }

  /** The stream, tenant and id of each exchange. */
  save(): SavedExchange[] {
    return [...this.#byStream].map(([stream, { tenant, id }]) => [stream, tenant, id]);
  }

  restore(saved: readonly SavedExchange[]): void {
    for (const [stream, tenant, id] of saved) this.#remember(stream, { tenant, id });
  }

  #deliver(
    stream: StreamId,
    call: NodeCall,
    input: (exchange: ExchangeId) => Parameters<NodeCall["deliver"]>[1],
  ): void {
    const exchange = this.#byStream.get(stream);
    if (exchange !== undefined) call.deliver(exchange.tenant, input(exchange.id));
  }

  #remember(stream: StreamId, exchange: Exchange): void {
    this.#byStream.set(stream, exchange);
    this.#byExchange[exchange.tenant]?.set(exchange.id, stream);
  }

  #forget(stream: StreamId): void {
    const exchange = this.#byStream.get(stream);
    if (exchange === undefined) return;
    this.#byStream.delete(stream);
    this.#byExchange[exchange.tenant]?.delete(exchange.id);
  }
}
