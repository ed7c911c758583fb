/**
 * A transport that can simulate a partition. The demo's agents use it, and only the demo controls
 * it.
 *
 *     demo ── ["127.0.0.1:40002", …] ──▶ agent      from now on nothing goes to these addresses; [] heals the network
 *
 * Both sides of a cut have each other's addresses, so nothing comes from there either.
 * @module
 */
import type { Address } from "hearsay";
import { INERT_STREAM } from "hearsay/runtime";
import type {
  StreamListener,
  Transport,
  TransportListener,
  TransportStream,
} from "hearsay/runtime";

export class CuttableTransport implements Transport {
  readonly #inner: Transport;
  readonly #streams = new Map<TransportStream, Address>();
  #cut: ReadonlySet<string> = new Set();

  constructor(inner: Transport) {
    this.#inner = inner;
  }

  /** Takes the orders of the process that started this one. */
  static underParent(inner: Transport): CuttableTransport {
    const transport = new CuttableTransport(inner);
    process.on("message", (addresses: readonly string[]) => transport.cut(addresses));
    // The demo's interest keeps no agent alive.
    process.channel?.unref();
    return transport;
  }

  /** Blocks these addresses; earlier blocks end. */
  cut(addresses: readonly string[]): void {
    this.#cut = new Set(addresses);
    for (const [stream, to] of this.#streams) if (this.#cut.has(to)) stream.abort();
  }

  bind(listener: TransportListener): Promise<Address> {
    return this.#inner.bind(listener);
  }

  send(to: Address, bytes: Uint8Array): void {
    if (!this.#cut.has(to)) this.#inner.send(to, bytes);
  }

  open(to: Address, listener: StreamListener): TransportStream {
    // As behind a cut cable: neither an answer nor an error.
    if (this.#cut.has(to)) return INERT_STREAM;
    const stream = this.#inner.open(to, {
      opened: () => listener.opened(),
      chunk: (bytes) => listener.chunk(bytes),
      writable: () => listener.writable(),
      ended: () => listener.ended(),
      failed: (reason) => {
        this.#streams.delete(stream);
        listener.failed(reason);
      },
    });
    this.#streams.set(stream, to);
    return stream;
  }

  close(): Promise<void> {
    return this.#inner.close();
  }
}
