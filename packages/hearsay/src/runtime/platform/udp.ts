/**
 * Datagrams over UDP.
 *
 *     send ──▶ a slot of the pool ──▶ node:dgram ──▶ system
 *                  ▲                     │ callback
 *                  └─────── free ◀───────┘
 *
 * `node:dgram` keeps the buffer until its callback, so each datagram is copied into a slot. Sends
 * in flight are limited: a further datagram is dropped and counted. Nothing is ever sent from a callback,
 * because a chain of those starves the loop.
 *
 * The system loses datagrams too. On Linux `net.core.rmem_max` caps the receive buffer at 208 KiB
 * unless raised (see `receiveBufferBytes`), and no error says so.
 * @see Node's documentation of `node:dgram`
 * @module
 */
import dgram from "node:dgram";
import type { Socket } from "node:dgram";
import {
  addressHost,
  addressPort,
  option,
  optionTable,
  parseAddress,
} from "../../core/kernel/index.ts";
import type { Address, OptionTable } from "../../core/kernel/index.ts";
import type { DatagramListener, DatagramTransport } from "../host/transport.ts";
import type { ProcessHandles } from "./process-handles.ts";
import { familyOf, isDualStack, socketHost, toAddress } from "./socket-address.ts";
import type { Family } from "./socket-address.ts";
import { bindError, stateError, systemCode } from "./socket-error.ts";
import { SocketTroubles } from "./troubles.ts";

/** Options of `UdpDatagrams`. */
export interface UdpOptions {
  /** `ip:port`; port 0 takes a free one. `[::]` takes both IPv4 and IPv6. */
  readonly bind: string;
  /** Leaves IPv4 to another socket when `bind` is `[::]`. @default false */
  readonly ipv6Only?: boolean;
  /** @internal */
  readonly handles?: ProcessHandles;
  /**
   * The maximum number of datagrams that wait for the operating system. Further datagrams are
   * dropped and counted as `sendsInFlight`.
   * @default 1024
   */
  readonly maxSendsInFlight?: number;
  /**
   * The requested size of the socket's receive buffer, which is halved until the operating system
   * accepts it. The default holds about 3,600 datagrams of 1,400 bytes, whereas the usual system
   * default holds 90.
   * @default 4 MiB
   */
  readonly receiveBufferBytes?: number;
}

/** Room for the largest datagram. */
const MIN_BUFFER = 64 << 10;
/**
 * Memory that a slot keeps; larger datagrams get their own for the time of the send. The next power
 * of two above the default packet of 1,400 bytes.
 */
const SLOT_BYTES = 2_048;
/**
 * Send buffers that a process keeps for reuse after a burst. Further datagrams allocate their own
 * buffers.
 */
const MAX_FREE_SLOTS = 128;

type UdpLimits = Required<Omit<UdpOptions, "bind" | "ipv6Only" | "handles">>;

export const UDP_OPTIONS: OptionTable<UdpLimits> = optionTable<UdpLimits>({
  // The slots take 2 MiB at most.
  maxSendsInFlight: option.integer(1, 1 << 20, 1024),
  // Twice memberlist's `udpRecvBufSize`.
  receiveBufferBytes: option.integer(MIN_BUFFER, 1 << 30, 4 << 20),
});

export class UdpDatagrams implements DatagramTransport {
  readonly #at: Address;
  readonly #family: Family;
  readonly #isDual: boolean;
  readonly #handles: ProcessHandles | undefined;
  readonly #maxSends: number;
  readonly #wantedBuffer: number;
  readonly #troubles = new SocketTroubles((error) => this.#listener?.trouble(error));
  #sendsInFlight = 0;
  #state: "fresh" | "binding" | "bound" | "closed" = "fresh";
  #socket: Socket | undefined;
  /** Set while something may be delivered. */
  #listener: DatagramListener | undefined;
  #receiveBuffer = 0;
  #closing: Promise<void> | undefined;

  /** @throws HearsayError `ERR_ADDRESS` or `ERR_OPTION` */
  constructor(options: UdpOptions) {
    this.#at = parseAddress(options.bind);
    this.#family = familyOf(this.#at);
    this.#isDual = isDualStack(this.#at, options);
    this.#handles = options.handles;
    // The object may also have the options of TCP.
    const limits = UDP_OPTIONS.resolve({
      maxSendsInFlight: options.maxSendsInFlight ?? undefined,
      receiveBufferBytes: options.receiveBufferBytes ?? undefined,
    });
    this.#maxSends = limits.maxSendsInFlight;
    this.#wantedBuffer = limits.receiveBufferBytes;
  }

  /** Packets that were not sent, and errors: system codes, `sendsInFlight`, `wrongFamily`, … */
  get troubles(): ReadonlyMap<string, number> {
    return this.#troubles.counts;
  }

  /**
   * The buffer size that the operating system reports, or 0 before `bind`. Linux reports twice the
   * requested size.
   */
  get receiveBufferBytes(): number {
    return this.#receiveBuffer;
  }

  async bind(listener: DatagramListener): Promise<Address> {
    if (this.#state !== "fresh") throw stateError(this.#state);
    this.#state = "binding";
    const socket = dgram.createSocket({
      type: this.#family === 4 ? "udp4" : "udp6",
      ipv6Only: this.#family === 6 && !this.#isDual,
      // Addresses are IPs already; asking the system's resolver would cost a fifth of each send.
      lookup: (host, _options, callback) => callback(null, host, this.#family),
    });
    this.#socket = socket;
    try {
      await listening(socket, this.#at);
    } catch (error) {
      await this.close();
      throw bindError(error, "UDP", this.#at);
    }
    if (this.#state !== "binding") throw stateError(this.#state);
    const { address, port } = socket.address();
    const bound = toAddress(address, port) as Address;
    socket.on("error", (error) => this.#noteError(error));
    socket.on("message", (bytes, { address: host, port: source }) => {
      const from = toAddress(host, source);
      if (from !== undefined) this.#listener?.datagram(from, bytes);
    });
    this.#handles?.addSocket(socket);
    this.#state = "bound";
    this.#listener = listener;
    this.#growReceiveBuffer(socket);
    this.#growSendBuffer(socket);
    return bound;
  }

  send(to: Address, bytes: Uint8Array): void {
    const socket = this.#socket;
    if (socket === undefined || this.#state !== "bound") return;
    const host = socketHost(to, this.#family, this.#isDual);
    if (host === undefined) {
      const rule = `the socket is IPv${this.#family}`;
      this.#troubles.note("wrongFamily", "ERR_SEND", () => `a datagram to ${to}: ${rule}`);
      return;
    }
    if (this.#sendsInFlight >= this.#maxSends) {
      const rule = `${this.#maxSends} are already in flight (maxSendsInFlight)`;
      this.#troubles.note("sendsInFlight", "ERR_SEND", () => `a datagram to ${to}: ${rule}`);
      return;
    }
    this.#sendsInFlight++;
    (freeSlots.pop() ?? new SendSlot()).send(socket, to, host, bytes, this.#sent);
  }

  /** Closes the socket. */
  close(): Promise<void> {
    this.#closing ??= new Promise((resolve) => {
      this.#state = "closed";
      this.#listener = undefined;
      if (this.#socket === undefined) resolve();
      else this.#socket.close(resolve);
    });
    return this.#closing;
  }

  readonly #sent: SendCallback = (error, to) => {
    this.#sendsInFlight--;
    if (error !== undefined && this.#state === "bound") this.#noteSendError(error, to);
  };

  #noteSendError(error: unknown, to: Address): void {
    const code = systemCode(error);
    const meaning = SEND_ERRORS[code] ?? (error instanceof Error ? error.message : String(error));
    const describe = (): string => `a datagram to ${to} was not sent: ${meaning} (${code})`;
    this.#troubles.note(code, "ERR_SEND", describe, error);
  }

  #noteError(error: unknown): void {
    const code = systemCode(error);
    const describe = (): string => `the UDP socket at ${this.#at} reports ${code}`;
    this.#troubles.note(code, "ERR_SOCKET", describe, error);
  }

  /** macOS refuses a datagram that is larger than the send buffer, which has 9,216 bytes by default. */
  #growSendBuffer(socket: Socket): void {
    try {
      if (socket.getSendBufferSize() < MIN_BUFFER) socket.setSendBufferSize(MIN_BUFFER);
    } catch (error) {
      const problem = `a send buffer of ${MIN_BUFFER} bytes was refused; lower packetBytes if sends fail with EMSGSIZE`;
      this.#troubles.note("sendBuffer", "ERR_SOCKET", () => problem, error);
    }
  }

  /** Linux grants less without an error; BSD and macOS refuse a size above their limit. */
  #growReceiveBuffer(socket: Socket): void {
    for (let size = this.#wantedBuffer; size >= MIN_BUFFER; size >>= 1) {
      try {
        socket.setRecvBufferSize(size);
        break;
      } catch (error) {
        const wanted = `a receive buffer of ${size} bytes was refused; bursts may be lost`;
        this.#troubles.note("receiveBuffer", "ERR_SOCKET", () => wanted, error);
      }
    }
    this.#receiveBuffer = socket.getRecvBufferSize();
  }
}

const SEND_ERRORS: Readonly<Record<string, string>> = {
  EMSGSIZE: "it is too large",
  ENETUNREACH: "there is no route to that network",
  EHOSTUNREACH: "there is no route to that host",
  ECONNREFUSED: "no process listens there",
  EACCES: "the system forbids it (broadcast, or a firewall)",
  EPERM: "the system forbids it (a firewall)",
  ENOBUFS: "the system has no room for it",
};

type SendCallback = (error: unknown, to: Address) => void;

/** All sockets of the process share them. */
const freeSlots: SendSlot[] = [];

/** A reusable buffer and callback for sending one datagram. */
class SendSlot {
  readonly #memory = Buffer.allocUnsafeSlow(SLOT_BYTES);
  #to = "" as Address;
  #callback: SendCallback | undefined;

  send(socket: Socket, to: Address, host: string, bytes: Uint8Array, callback: SendCallback): void {
    this.#to = to;
    this.#callback = callback;
    const length = bytes.length;
    let memory: Uint8Array = this.#memory;
    if (length > SLOT_BYTES) memory = new Uint8Array(bytes);
    else memory.set(bytes);
    try {
      socket.send(memory, 0, length, addressPort(to), host, this.#done);
    } catch (error) {
      this.#done(error);
    }
  }

  readonly #done = (error: unknown): void => {
    const callback = this.#callback;
    this.#callback = undefined;
    if (freeSlots.length < MAX_FREE_SLOTS) freeSlots.push(this);
    callback?.(error ?? undefined, this.#to);
  };
}

function listening(socket: Socket, at: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    // This listener is never removed, so that no later error is unhandled.
    socket.on("error", reject);
    // Without `exclusive`, workers of `node:cluster` would share the socket.
    socket.bind({ address: addressHost(at), port: addressPort(at), exclusive: true }, resolve);
  });
}
