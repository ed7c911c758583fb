// A custom transport on an EventEmitter, which stands in for a message bus or a radio.
// The tests of `hearsay/conformance` then check that a node can use the transport.
import { EventEmitter } from "node:events";
import { HearsayError, parseAddress, type Address, type StreamFailure } from "hearsay/kernel";
import { transportConformance } from "hearsay/conformance";
import type {
  StreamListener,
  Transport,
  TransportListener,
  TransportStream,
} from "hearsay/runtime";

/** A datagram, or a request to open a stream. */
interface Packet {
  from: Address;
  content: Uint8Array | BusStream;
}

/** The bus. Each node listens for the event that is named after its address. */
const bus = new EventEmitter<Record<string, [Packet]>>();
let nextPort = 1;

class BusTransport implements Transport {
  #address: Address;
  #listener?: TransportListener;
  #ends = new Set<BusStream>();
  #state: "fresh" | "bound" | "closed" = "fresh";

  constructor(address = parseAddress(`10.0.0.1:${nextPort++}`)) {
    this.#address = address;
  }

  async bind(listener: TransportListener) {
    if (this.#state !== "fresh")
      throw new HearsayError("ERR_STATE", `the transport is already ${this.#state}`);
    if (bus.listenerCount(this.#address) > 0) {
      throw new HearsayError(
        "ERR_ADDRESS_IN_USE",
        `${this.#address} is in use; choose another address`,
      );
    }
    this.#state = "bound";
    this.#listener = listener;
    bus.on(this.#address, this.#receive);
    return this.#address;
  }

  send(to: Address, bytes: Uint8Array) {
    if (this.#state !== "bound" || bytes.length > 65_507) return;
    // The sender may reuse its bytes after the call, so the message needs a copy.
    const copy = new Uint8Array(bytes);
    // Deliver asynchronously, because a transport must not call back before `send` returns.
    setImmediate(() => bus.emit(to, { from: this.#address, content: copy }));
  }

  open(to: Address, listener: StreamListener) {
    const near = new BusStream(this.#ends, listener);
    if (this.#state !== "bound") near.abort();
    else {
      setImmediate(() => {
        if (!near.silent && !bus.emit(to, { from: this.#address, content: near }))
          near.fail("refused");
      });
    }
    return near;
  }

  async close() {
    this.#state = "closed";
    bus.off(this.#address, this.#receive);
    for (const end of this.#ends) end.leave();
  }

  #receive = ({ from, content }: Packet) => {
    if (content instanceof Uint8Array) {
      this.#listener?.datagram(from, content);
      return;
    }
    const dialer = content;
    const far = new BusStream(this.#ends);
    far.peer = dialer;
    dialer.peer = far;
    far.listener = this.#listener?.accept(far, from);
    if (!dialer.silent) dialer.listener?.opened();
  };
}

/** One end of a stream. */
class BusStream implements TransportStream {
  peer?: BusStream;
  listener?: StreamListener;
  /** Whether this end has stopped receiving. */
  silent = false;
  #siblings: Set<BusStream>;
  #cut = false;
  #finished = false;
  #heardEnd = false;
  #waiting = 0;

  constructor(siblings: Set<BusStream>, listener?: StreamListener) {
    this.#siblings = siblings;
    this.listener = listener;
    siblings.add(this);
  }

  write(bytes: Uint8Array) {
    if (this.silent || this.#finished) return;
    const copy = new Uint8Array(bytes);
    this.#waiting++;
    this.#later((peer) => {
      this.#waiting--;
      if (!peer.silent) peer.listener?.chunk(copy);
      if (this.#waiting === 0 && !this.silent && !this.#finished) this.listener?.writable();
    });
  }

  finish() {
    if (this.silent || this.#finished) return;
    this.#finished = true;
    if (this.#heardEnd) this.#hush();
    this.#later((peer) => peer.#hearEnd());
  }

  abort() {
    if (this.silent) return;
    this.#hush();
    this.#cut = true;
    setImmediate(() => this.peer?.fail("reset"));
  }

  /** Called when the transport closes. An unfinished stream is aborted. */
  leave() {
    if (this.#finished) this.#hush();
    else this.abort();
  }

  fail(reason: StreamFailure) {
    if (this.silent) return;
    this.#hush();
    this.#cut = true;
    this.listener?.failed(reason);
  }

  #hearEnd() {
    if (this.silent) return;
    this.#heardEnd = true;
    this.listener?.ended();
    if (this.#finished) this.#hush();
  }

  #hush() {
    this.silent = true;
    this.#siblings.delete(this);
  }

  /** Data that is in flight when the stream is aborted is lost. */
  #later(task: (peer: BusStream) => void) {
    setImmediate(() => {
      if (!this.#cut && this.peer !== undefined) task(this.peer);
    });
  }
}

const cases = transportConformance({
  make: (at) => new BusTransport(at),
  // Real time: the suite uses this pause to poll, and to check that nothing arrives.
  pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
});
for (const { run } of cases) await run();
console.log(`${cases.length} conformance tests pass`);
