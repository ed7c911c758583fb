/**
 * In-process transports on the real clock, for web pages and for nodes that must not open sockets.
 * To test a cluster, use `VirtualCluster` from `hearsay/sim`.
 *
 *     transport A ──┐                                   ┌── transport B
 *                   ├── one FIFO queue, run by `defer` ─┤
 *     transport C ──┘                                   └── transport D
 *
 * Every delivery is a separate task, which the network's `defer` function runs. Tasks run in the
 * order in which they were queued, so datagrams and streams never overtake each other. Nothing is
 * lost unless `lose` returns true or one of the limits below is exceeded.
 *
 * With `queueMicrotask`, a network that always has something to deliver starves timers. If nodes
 * may send continuously, use `setImmediate` or a `MessageChannel`'s port.
 * @module
 */
import {
  checkOptions,
  addressBytes,
  addressPort,
  formatAddress,
  HearsayError,
  parseAddress,
} from "../../core/kernel/index.ts";
import type { Address, StreamFailure } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import { DEAF_LISTENER, INERT_STREAM } from "./transport.ts";
import type { StreamListener, Transport, TransportListener, TransportStream } from "./transport.ts";

/**
 * The maximum size of a datagram, which is the same as for UDP over IPv4. A larger datagram is
 * dropped, and causes a `trouble` event.
 */
export const MEMORY_DATAGRAM_BYTES = 65_507;
// The next two limits are far above what a working cluster queues, so they only stop a leak.
/** The number of deliveries that may wait in one network. Further datagrams are dropped. */
export const MEMORY_QUEUE_LENGTH = 65_536;
/**
 * The number of bytes that may wait in one stream. Beyond the limit, the stream fails with
 * `overLimit`.
 */
export const MEMORY_STREAM_BYTES: number = 32 << 20;

/** The first dynamic port (RFC 6335, section 6). */
const FIRST_FREE_PORT = 49_152;

/** Options of `MemoryNetwork`. */
export interface MemoryNetworkOptions {
  /**
   * A function, such as `queueMicrotask`, that runs a callback after the caller's stack has
   * unwound.
   */
  readonly defer: (callback: () => void) => void;
  /**
   * Returns whether to drop this datagram. Called once for each datagram.
   * @default no datagram is dropped
   */
  readonly lose?: (from: Address, to: Address, bytes: Uint8Array) => boolean;
}

export class MemoryNetwork {
  readonly #fabric: Fabric;

  constructor(options: MemoryNetworkOptions) {
    checkOptions(options, { defer: true, lose: true });
    this.#fabric = new Fabric(options);
  }

  /**
   * The number of datagrams that were dropped because the port was closed, `lose` returned true,
   * the queue was full, or the datagram was too large.
   */
  get lost(): number {
    return this.#fabric.lost;
  }

  /**
   * Creates a transport whose `bind` binds to `address`. With port 0, which is the default, it
   * picks a free port.
   * @throws HearsayError `ERR_ADDRESS`
   */
  transport(address = "127.0.0.1:0"): Transport {
    return new MemoryTransport(this.#fabric, parseAddress(address));
  }
}

/** The state that the transports of one network share. */
class Fabric {
  readonly options: MemoryNetworkOptions;
  readonly bound = new Map<Address, MemoryTransport>();
  readonly #tasks: (() => void)[] = [];
  #nextPort = FIRST_FREE_PORT;
  lost = 0;

  constructor(options: MemoryNetworkOptions) {
    this.options = options;
  }

  get waiting(): number {
    return this.#tasks.length;
  }

  /**
   * Queues a task. The oldest task runs first, regardless of the order in which `defer` runs its
   * callbacks.
   */
  later(task: () => void): void {
    this.#tasks.push(task);
    this.options.defer(() => this.#tasks.shift()?.());
  }

  /** Reserves `address` for `transport`, and returns it. Port 0 is replaced with a free port. */
  claim(address: Address, transport: MemoryTransport): Address {
    const concrete = addressPort(address) === 0 ? this.#freePort(address) : address;
    if (this.bound.has(concrete)) {
      const remedy = "choose another, or close the transport that has it";
      throw new HearsayError(
        "ERR_ADDRESS_IN_USE",
        `${concrete} is already in use in this network; ${remedy}`,
        {
          received: concrete,
        },
      );
    }
    this.bound.set(concrete, transport);
    return concrete;
  }

  #freePort(address: Address): Address {
    for (;;) {
      const port = this.#nextPort++;
      if (this.#nextPort > 65_535) this.#nextPort = FIRST_FREE_PORT;
      const candidate = formatAddress(addressBytes(address), port) as Address;
      if (!this.bound.has(candidate)) return candidate;
    }
  }
}

class MemoryTransport implements Transport {
  readonly isInMemory = true;
  readonly #fabric: Fabric;
  readonly ends = new Set<MemoryEnd>();
  /** The address to bind to. After `bind`, it has the actual port. */
  #address: Address;
  #state: "fresh" | "binding" | "bound" | "closed" = "fresh";
  #listener: TransportListener | undefined;

  constructor(fabric: Fabric, address: Address) {
    this.#fabric = fabric;
    this.#address = address;
  }

  /** The listener, or `undefined` while nothing may be delivered. */
  get listener(): TransportListener | undefined {
    return this.#state === "bound" ? this.#listener : undefined;
  }

  bind(listener: TransportListener): Promise<Address> {
    const bound = this.#bind(listener);
    // This callback is registered before the caller's own, so it runs immediately before the caller
    // continues.
    bound.then(() => {
      if (this.#state === "binding") this.#state = "bound";
    }, noop);
    return bound;
  }

  async #bind(listener: TransportListener): Promise<Address> {
    if (this.#state !== "fresh") throw stateError(this.#state);
    this.#address = this.#fabric.claim(this.#address, this);
    this.#state = "binding";
    this.#listener = listener;
    await new Promise<void>((resolve) => this.#fabric.later(resolve));
    if (this.#state !== "binding") throw stateError(this.#state);
    return this.#address;
  }

  send(to: Address, bytes: Uint8Array): void {
    if (this.#state !== "bound") return;
    const fabric = this.#fabric;
    const from = this.#address;
    if (bytes.length > MEMORY_DATAGRAM_BYTES) {
      fabric.lost++;
      const error = new HearsayError(
        "ERR_SEND",
        `a datagram to ${to} of ${bytes.length} bytes: ${MEMORY_DATAGRAM_BYTES} is the limit`,
      );
      fabric.later(() => this.listener?.trouble(error));
      return;
    }
    if (fabric.waiting >= MEMORY_QUEUE_LENGTH || fabric.options.lose?.(from, to, bytes) === true) {
      fabric.lost++;
      return;
    }
    const copy = copyOf(bytes);
    fabric.later(() => {
      const receiver = fabric.bound.get(to)?.listener;
      if (receiver === undefined) fabric.lost++;
      else receiver.datagram(from, copy);
    });
  }

  open(to: Address, listener: StreamListener): TransportStream {
    if (this.#state !== "bound") return INERT_STREAM;
    const near = new MemoryEnd(this.#fabric, this, listener);
    this.#fabric.later(() => {
      if (near.isDetached) return;
      const target = this.#fabric.bound.get(to);
      const acceptor = target?.listener;
      if (target === undefined || acceptor === undefined) near.fail("refused");
      else
        near.connect(new MemoryEnd(this.#fabric, target, DEAF_LISTENER), acceptor, this.#address);
    });
    return near;
  }

  async close(): Promise<void> {
    if (this.#fabric.bound.get(this.#address) === this) this.#fabric.bound.delete(this.#address);
    this.#state = "closed";
    for (const end of this.ends) end.leave();
  }
}

/** One end of a stream. */
class MemoryEnd implements TransportStream {
  readonly #fabric: Fabric;
  readonly #owner: MemoryTransport;
  #listener: StreamListener;
  #peer: MemoryEnd | undefined;
  /** Whether the listener gets no further calls. */
  isDetached = false;
  /** Whether nothing more is sent, not even queued data. */
  #cut = false;
  #finished = false;
  #hasReceivedEnd = false;
  #waitingWrites = 0;
  #waitingBytes = 0;

  constructor(fabric: Fabric, owner: MemoryTransport, listener: StreamListener) {
    this.#fabric = fabric;
    this.#owner = owner;
    this.#listener = listener;
    owner.ends.add(this);
  }

  connect(far: MemoryEnd, acceptor: TransportListener, from: Address): void {
    this.#peer = far;
    far.#peer = this;
    far.#listener = acceptor.accept(far, from);
    if (!this.isDetached) this.#listener.opened();
  }

  write(bytes: Uint8Array): void {
    if (this.isDetached || this.#finished) return;
    this.#waitingBytes += bytes.length;
    if (this.#waitingBytes > MEMORY_STREAM_BYTES) {
      this.#cut = true;
      this.#fabric.later(() => this.#failBothEnds("overLimit"));
      return;
    }
    const copy = copyOf(bytes);
    this.#waitingWrites++;
    this.#fabric.later(() => {
      this.#waitingWrites--;
      this.#waitingBytes -= copy.length;
      const peer = this.#peer;
      if (this.#cut || peer === undefined) return;
      if (!peer.isDetached && copy.length > 0) peer.#listener.chunk(copy);
      if (this.#waitingWrites === 0 && !this.isDetached && !this.#finished)
        this.#listener.writable();
    });
  }

  finish(): void {
    if (this.isDetached || this.#finished) return;
    this.#finished = true;
    if (this.#hasReceivedEnd) this.#detach();
    this.#fabric.later(() => {
      const peer = this.#peer;
      if (!this.#cut && peer !== undefined) peer.#receiveEnd();
    });
  }

  abort(): void {
    if (this.isDetached) return;
    this.#detach();
    this.#cut = true;
    this.#fabric.later(() => this.#peer?.fail("reset"));
  }

  /**
   * Called when the transport closes. A stream that this end has already finished ends normally,
   * and any other stream is aborted.
   */
  leave(): void {
    if (this.#finished) this.#detach();
    else this.abort();
  }

  /** Fails the stream at this end, and notifies the listener. */
  fail(reason: StreamFailure): void {
    if (this.isDetached) return;
    this.#detach();
    this.#cut = true;
    this.#listener.failed(reason);
  }

  #failBothEnds(reason: StreamFailure): void {
    this.fail(reason);
    this.#fabric.later(() => this.#peer?.fail("reset"));
  }

  #receiveEnd(): void {
    if (this.isDetached) return;
    this.#hasReceivedEnd = true;
    this.#listener.ended();
    if (this.#finished) this.#detach();
  }

  #detach(): void {
    this.isDetached = true;
    this.#owner.ends.delete(this);
  }
}

/** `slice` would not work, because on a Node.js `Buffer` it returns a view of the same memory. */
function copyOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

function stateError(state: string): HearsayError {
  const happened = state === "closed" ? "was closed" : "is bound already";
  return new HearsayError(
    "ERR_STATE",
    `this transport ${happened}; create a new transport to bind again`,
  );
}
