/**
 * Traces the exchanges of one node. Each write is one message, which has arrived when the other end
 * has read all its bytes. The two ends have different IDs, so an accepted exchange is paired with
 * the oldest dial of the same nodes and protocol that begins with the same bytes.
 * @module
 */
import { isBytes } from "../../../hearsay/src/core/kernel/index.ts";
import type { ExchangeInput, StreamPart, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { EXCHANGE_OPENER } from "../../../hearsay/src/core/composition/index.ts";
import { contentOf } from "./contents.ts";
import { giveUp } from "./flights.ts";
import { streamMessageOf } from "./stream-messages.ts";
import type { TracedExchange, Tracer } from "./tracer.ts";

/** The number of dials that wait for their other end. Most old dials will never be accepted. */
const MAX_DIALS = 4096;
/** The number of first bytes that are compared. */
const HEAD_BYTES = 64;
/** A protocol with raw streams writes the opener of an exchange itself, but never reads it. */
const OPENER_BYTES = 2;

export class ExchangeTracer {
  readonly #tracer: Tracer;
  readonly #node: string;
  readonly #open = new Map<string, TracedExchange>();
  #writes = 0;

  constructor(tracer: Tracer, node: string) {
    this.#tracer = tracer;
    this.#node = node;
  }

  begin({ name: protocol }: Tenant, id: number, peer: string, isDialed: boolean): void {
    const exchange = {
      node: this.#node,
      peer,
      protocol,
      isDialed,
      unread: [],
      written: 0,
      read: 0,
    };
    this.#open.set(`${id} ${protocol}`, exchange);
    if (!isDialed) return;
    const { dials } = this.#tracer;
    dials.add(exchange);
    if (dials.size > MAX_DIALS) dials.delete(dials.values().next().value as TracedExchange);
  }

  wrote(tenant: Tenant, id: number, data: Uint8Array | StreamPart): void {
    const exchange = this.#open.get(`${id} ${tenant.name}`);
    const bytes = isBytes(data) ? data : data.encode();
    if (exchange === undefined || bytes.length === 0) return;
    const isOpener = bytes.length === OPENER_BYTES && bytes[0] === EXCHANGE_OPENER;
    if (isOpener && exchange.written === 0 && tenant.wire.streams !== undefined) return;
    this.#pair(exchange);
    exchange.head ??= bytes.slice(0, HEAD_BYTES);
    exchange.written += bytes.length;
    const entry = this.#tracer.sent(contentOf(streamMessageOf(tenant, data)), {
      from: this.#node,
      to: exchange.peer,
      protocol: tenant.name,
      carrier: "exchange",
      key: `write ${this.#writes++}`,
      size: bytes.length,
    });
    exchange.unread.push({ entry, end: exchange.written });
  }

  input(tenant: Tenant, input: Extract<ExchangeInput, { type: "chunk" | "failed" }>): void {
    const exchange = this.#open.get(`${input.exchange} ${tenant.name}`);
    if (exchange === undefined) return;
    if (input.type === "failed") {
      if (input.reason === "refused") this.#tracer.dials.delete(exchange);
      return this.#giveUp(exchange, `the stream failed (${input.reason})`);
    }
    const { bytes } = input;
    if (bytes.length === 0) return;
    this.#pair(exchange, bytes);
    exchange.read += bytes.length;
    const unread = exchange.other?.unread ?? [];
    while (unread[0] !== undefined && unread[0].end <= exchange.read) {
      this.#tracer.flights.arrive(unread[0].entry, this.#tracer.now);
      unread.shift();
    }
  }

  closed(tenant: Tenant, id: number, isAborted: boolean): void {
    const key = `${id} ${tenant.name}`;
    const exchange = this.#open.get(key);
    this.#open.delete(key);
    if (exchange && isAborted) this.#giveUp(exchange, `${this.#node} closed the stream`);
  }

  #giveUp({ unread, other }: TracedExchange, why: string): void {
    for (const { entry } of [...unread, ...(other?.unread ?? [])]) giveUp(entry, why);
  }

  #pair(accepted: TracedExchange, first: Uint8Array = new Uint8Array()): void {
    if (accepted.isDialed || accepted.other !== undefined) return;
    const { dials } = this.#tracer;
    const candidates = [...dials].filter(({ node, peer, protocol, head }) => {
      if (node !== accepted.peer || peer !== accepted.node || protocol !== accepted.protocol) {
        return false;
      }
      return head?.every((byte, i) => byte === (first[i] ?? byte)) ?? first.length === 0;
    });
    const dial =
      candidates.find(({ unread }) => unread[0]?.entry.lost === undefined) ?? candidates.at(-1);
    if (dial === undefined) return;
    dials.delete(dial);
    dial.other = accepted;
    accepted.other = dial;
  }
}
