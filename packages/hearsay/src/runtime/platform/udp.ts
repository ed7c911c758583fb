/**
 * Datagrams over UDP.
 *
 *     send ──▶ a slot of the pool ──▶ node:dgram ──▶ system
 *                  ▲                     │ callback
 *                  └─────── free ◀───────┘
 *
 * `node:dgram` keeps the buffer until it calls back, so each datagram is copied into a slot. The
 * number of sends in flight is limited, and further datagrams are dropped and counted. A send
 * callback sends nothing but a few retries, because a chain of callbacks starves the event loop.
 *
 * The operating system drops datagrams too. On Linux, `net.core.rmem_max` silently caps the receive
 * buffer at 208 KiB unless it is raised (see `receiveBufferBytes`).
 * @see the Node.js documentation of `node:dgram`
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
  /**
   * The `ip:port` to listen on. Port 0 picks a free port, and `[::]` listens on both IPv4 and IPv6.
   */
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

/** The smallest socket buffer that holds the largest datagram. */
const MIN_BUFFER = 64 << 10;
/**
 * The size of a slot's buffer, which is the next power of two above the default packet size of
 * 1,400 bytes. A larger datagram gets its own buffer for the duration of the send.
 */
const SLOT_BYTES = 2_048;
/**
 * The number of send buffers that a process keeps for reuse after a burst. Further datagrams
 * allocate their own buffers.
 */
const MAX_FREE_SLOTS = 128;

/**
 * Bun on Linux reports the ICMP error of an earlier datagram as an error of the socket, or as the
 * failure of the next send, to whichever address. Failure detection handles the lost datagram.
 */
const ICMP_ERRORS: ReadonlySet<string> = new Set(["ECONNREFUSED", "EHOSTUNREACH", "ENETUNREACH"]);
/**
 * How often a datagram is sent again after such an error. One retry is not enough, because another
 * datagram to a crashed member can precede the retry.
 */
const SEND_RETRIES = 8;

type UdpLimits = Required<Omit<UdpOptions, "bind" | "ipv6Only" | "handles">>;

export const UDP_OPTIONS: OptionTable<UdpLimits> = optionTable<UdpLimits>({
  // With the default, the slots take at most 2 MiB.
  maxSendsInFlight: option.integer(1, 1 << 20, 1024),
  // The default is twice memberlist's `udpRecvBufSize`.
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
  /** Set while datagrams and errors may be delivered. */
  #listener: DatagramListener | undefined;
  #receiveBuffer = 0;
  #closing: Promise<void> | undefined;

  /** @throws HearsayError `ERR_ADDRESS` or `ERR_OPTION` */
  constructor(options: UdpOptions) {
    this.#at = parseAddress(options.bind);
    this.#family = familyOf(this.#at);
    this.#isDual = isDualStack(this.#at, options);
    this.#handles = options.handles;
    // Pick the UDP options, because the object may also contain TCP options.
    const limits = UDP_OPTIONS.resolve({
      maxSendsInFlight: options.maxSendsInFlight ?? undefined,
      receiveBufferBytes: options.receiveBufferBytes ?? undefined,
    });
    this.#maxSends = limits.maxSendsInFlight;
    this.#wantedBuffer = limits.receiveBufferBytes;
  }

  /**
   * The number of unsent packets and errors of each kind. A kind is a system error code, or a name
   * such as `sendsInFlight` or `wrongFamily`.
   */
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
      // Skip the system's resolver: the hosts are already IP addresses, and the lookup would take a
      // fifth of the time of each send.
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
    if (ICMP_ERRORS.has(code)) return;
    const describe = (): string => `the UDP socket at ${this.#at} reports ${code}`;
    this.#troubles.note(code, "ERR_SOCKET", describe, error);
  }

  /**
   * macOS refuses a datagram that is larger than the send buffer, which has 9,216 bytes by default.
   */
  #growSendBuffer(socket: Socket): void {
    try {
      if (socket.getSendBufferSize() < MIN_BUFFER) socket.setSendBufferSize(MIN_BUFFER);
    } catch (error) {
      const problem = `a send buffer of ${MIN_BUFFER} bytes was refused; lower packetBytes if sends fail with EMSGSIZE`;
      this.#troubles.note("sendBuffer", "ERR_SOCKET", () => problem, error);
    }
  }

  /**
   * Linux silently grants a smaller buffer, whereas BSD and macOS refuse a size above their limit.
   */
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

/** The unused slots, which all sockets of the process share. */
const freeSlots: SendSlot[] = [];

/** A reusable buffer and callback for sending one datagram. */
class SendSlot {
  readonly #memory = Buffer.allocUnsafeSlow(SLOT_BYTES);
  #to = "" as Address;
  #host = "";
  #socket: Socket | undefined;
  #bytes: Uint8Array = this.#memory;
  #length = 0;
  #retries = 0;
  #callback: SendCallback | undefined;

  send(socket: Socket, to: Address, host: string, bytes: Uint8Array, callback: SendCallback): void {
    this.#socket = socket;
    this.#to = to;
    this.#host = host;
    this.#callback = callback;
    this.#length = bytes.length;
    this.#retries = 0;
    if (bytes.length > SLOT_BYTES) this.#bytes = new Uint8Array(bytes);
    else this.#memory.set(bytes);
    this.#attempt();
  }

  #attempt(): void {
    try {
      this.#socket?.send(
        this.#bytes,
        0,
        this.#length,
        addressPort(this.#to),
        this.#host,
        this.#done,
      );
    } catch (error) {
      this.#done(error);
    }
  }

  readonly #done = (error: unknown): void => {
    if (error && ICMP_ERRORS.has(systemCode(error)) && this.#retries++ < SEND_RETRIES)
      return this.#attempt();
    const callback = this.#callback;
    this.#callback = this.#socket = undefined;
    this.#bytes = this.#memory;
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
