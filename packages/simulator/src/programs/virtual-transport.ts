/**
 * The sockets of one process. They implement the transport contract on top of the simulator's UDP
 * and TCP.
 * @see runtime/host/transport.ts
 * @module
 */
import type { StreamInput } from "../../../hearsay/src/core/composition/index.ts";
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, StreamId } from "../../../hearsay/src/core/kernel/index.ts";
import { INERT_STREAM } from "../../../hearsay/src/runtime/host/transport.ts";
import type {
  StreamListener,
  Transport,
  TransportListener,
  TransportStream,
} from "../../../hearsay/src/runtime/host/transport.ts";
import type { Socket } from "../network/socket.ts";
import type { VirtualTcp } from "../network/tcp.ts";
import { poison } from "../network/udp.ts";
import type { Datagram, VirtualUdp } from "../network/udp.ts";
import type { EventLoop } from "../world/event-loop.ts";
import type { Guest, VirtualHost } from "../world/virtual-host.ts";

/**
 * The maximum payload of a UDP datagram over IPv4. A larger datagram is not sent, and is reported
 * to `listener.trouble` as `ERR_SEND`.
 */
const MAX_DATAGRAM_BYTES = 65_507;

export interface TransportSurroundings {
  readonly host: VirtualHost;
  readonly loop: EventLoop;
  readonly udp: VirtualUdp;
  readonly tcp: VirtualTcp;
  /** Whether there is no UDP socket. */
  readonly tcpOnly: boolean;
  /**
   * Reserves the address that the process wants to bind.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`
   */
  assign(): Address;
  readonly onClosed?: () => void;
}

export class VirtualTransport implements Transport, Guest {
  readonly tcpOnly: boolean;
  readonly #around: TransportSurroundings;
  readonly #streams = new Map<StreamId, StreamListener>();
  #state: "fresh" | "bound" | "closed" = "fresh";
  #listener: TransportListener | undefined;
  #dialed = 0;

  constructor(around: TransportSurroundings) {
    this.#around = around;
    this.tcpOnly = around.tcpOnly;
  }

  async bind(listener: TransportListener): Promise<Address> {
    const state = this.#around.loop.isEnded ? "part of a process that has exited" : this.#state;
    if (state !== "fresh") {
      throw new HearsayError("ERR_STATE", `this transport is ${state}: create a new transport`);
    }
    const address = this.#around.assign();
    this.#around.host.attach(this, address);
    this.#state = "bound";
    this.#listener = listener;
    return address;
  }

  send(to: Address, bytes: Uint8Array): void {
    const { host, loop, udp, tcpOnly } = this.#around;
    if (this.#state !== "bound" || tcpOnly || loop.isEnded) return;
    if (bytes.length <= MAX_DATAGRAM_BYTES) return udp.sendBytes(host, to, new Uint8Array(bytes));
    const message = `the datagram to ${to} has ${bytes.length} bytes, but the limit is ${MAX_DATAGRAM_BYTES}`;
    const error = new HearsayError("ERR_SEND", message);
    loop.afterIo(() => this.#listener?.trouble(error));
  }

  open(to: Address, listener: StreamListener): TransportStream {
    if (this.#state !== "bound" || this.#around.loop.isEnded) return INERT_STREAM;
    const id = ++this.#dialed as StreamId;
    this.#streams.set(id, listener);
    this.#around.tcp.open(this.#around.host, id, to);
    return this.#streamOf(id);
  }

  async close(): Promise<void> {
    const { host, loop, tcp } = this.#around;
    // The sockets of a killed process are already gone, so any sockets of the host belong to the
    // next process.
    if (this.#state === "bound" && !loop.isEnded) {
      for (const socket of host.sockets.values()) {
        // A stream on which this side has finished writing is not reset, so its data still arrives.
        // Other streams are reset.
        if (socket.finishing) socket.isClosed = true;
        else tcp.abort(host, socket.id);
      }
      host.sockets.clear();
      host.detach(this);
    }
    this.#state = "closed";
    this.#listener = undefined;
    this.#streams.clear();
    this.#around.onClosed?.();
  }

  onDatagram(datagram: Datagram): void {
    const bytes = datagram.content as Uint8Array;
    const { tap } = this.#around.udp;
    tap?.reading(datagram);
    this.#listener?.datagram(datagram.from, bytes);
    tap?.reading(undefined);
    // The bytes are valid only during the call. Overwriting them exposes a handler that keeps them.
    poison(bytes);
  }

  onStream(socket: Socket, input: StreamInput): void {
    if (this.#listener !== undefined && this.#around.tcp.consume(socket, input)) {
      this.#deliver(socket, input, this.#listener);
    }
  }

  #deliver(socket: Socket, input: StreamInput, acceptor: TransportListener): void {
    const { stream } = input;
    if (input.type === "accepted") {
      this.#streams.set(stream, acceptor.accept(this.#streamOf(stream), input.from));
      return;
    }
    const listener = this.#streams.get(stream);
    switch (input.type) {
      case "opened":
        return listener?.opened();
      case "writable":
        return listener?.writable();
      case "chunk": {
        // The chunk is valid only during the call and is overwritten afterwards. Pass a copy,
        // because the sender still owns the original bytes.
        const copy = input.bytes.slice();
        listener?.chunk(copy);
        return poison(copy);
      }
      case "ended":
        listener?.ended();
        break;
      case "failed":
        this.#streams.delete(stream);
        return listener?.failed(
          input.reason,
          input.reason === "timedOut" ? socket.dialError : undefined,
        );
    }
    if (!this.#around.host.sockets.has(stream)) this.#streams.delete(stream);
  }

  #streamOf(id: StreamId): TransportStream {
    const { host, tcp } = this.#around;
    return {
      write: (bytes) => tcp.write(host, id, bytes),
      finish: () => {
        tcp.finish(host, id);
        if (!host.sockets.has(id)) this.#streams.delete(id);
      },
      abort: () => {
        tcp.abort(host, id);
        this.#streams.delete(id);
      },
    };
  }
}
