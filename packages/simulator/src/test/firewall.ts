/** A stateful firewall in front of each node. It can forget open connections, or pass their data slowly. */
import type { Ports } from "../../../hearsay/src/runtime/host/clock.ts";
import type { StreamListener, Transport } from "../../../hearsay/src/runtime/host/transport.ts";
import { later } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";

const SEGMENT_BYTES = 1400;

export class Firewall {
  /** The speed of each connection. A new connection does not wait behind the data of the others. */
  bytesPerSecond = Infinity;
  readonly #epochs = new Map<string, number>();

  /** These nodes receive nothing more on the connections that are open now, not even a reset. */
  forget(nodes: readonly string[]): void {
    for (const node of nodes) this.#epochs.set(node, (this.#epochs.get(node) ?? 0) + 1);
  }

  /** The same ports behind the firewall. */
  on(node: string, ports: Ports): Ports {
    const filter = (listener: StreamListener) => this.#filter(node, ports, listener);
    const wrap = (inner: Transport): Transport => ({
      bind: (listener) =>
        inner.bind({
          datagram: (from, bytes) => listener.datagram(from, bytes),
          trouble: (error) => listener.trouble(error),
          accept: (stream, from) => filter(listener.accept(stream, from)),
        }),
      send: (to, bytes) => inner.send(to, bytes),
      open: (to, listener) => inner.open(to, filter(listener)),
      close: () => inner.close(),
    });
    return { ...ports, transport: (...given) => wrap(ports.transport(...given)) };
  }

  #filter(node: string, { clock }: Ports, listener: StreamListener): StreamListener {
    const epoch = this.#epochs.get(node);
    let busyUntil = clock.now();
    const pass = (bytes: number, deliver: () => void): void => {
      if (this.#epochs.get(node) !== epoch) return;
      if (this.bytesPerSecond === Infinity) return deliver();
      const start = Math.max(busyUntil, clock.now()) as Instant;
      busyUntil = later(start, 1 + (1000 * bytes) / this.bytesPerSecond);
      clock.wake(busyUntil, deliver);
    };
    return {
      opened: () => listener.opened(),
      writable: () => listener.writable(),
      chunk: (bytes) => {
        for (let at = 0; at < bytes.length; at += SEGMENT_BYTES) {
          const segment = bytes.slice(at, at + SEGMENT_BYTES);
          pass(segment.length, () => listener.chunk(segment));
        }
      },
      ended: () => pass(0, () => listener.ended()),
      failed: (reason) => pass(0, () => listener.failed(reason)),
    };
  }
}
