/**
 * A transport that can simulate a partition. The demo's agents use it, and only the demo controls
 * it.
 *
 *     demo ── ["127.0.0.1:40002", …] ──▶ agent      blocks traffic to these addresses
 *     demo ── [] ──────────────────────▶ agent      heals the partition
 *
 * Both sides of a partition block each other's addresses, so no traffic arrives from the other side
 * either.
 * @module
 */
import type { Address } from "hearsay/kernel";
import { INERT_STREAM, udpTcp } from "hearsay/internal";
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

  /** Creates a transport that the parent process controls through IPC messages. */
  static underParent(bind: string): CuttableTransport {
    const transport = new CuttableTransport(udpTcp({ bind }));
    process.on("message", (addresses: readonly string[]) => transport.cut(addresses));
    // The IPC channel must not keep the agent alive.
    process.channel?.unref();
    return transport;
  }

  /** Blocks these addresses, and unblocks all others. */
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
    // As in a real partition, the stream gets neither a response nor an error.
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
