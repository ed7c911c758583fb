/**
 * Combines a transport for streams and a transport for datagrams.
 *
 *     streams() ── bind ──▶ address ──▶ datagrams(address) ── bind ──▶ the same address
 *        ▲                                     │ address in use, attempts left
 *        └─────────────── close ◀──────────────┘
 *
 * The stream transport binds first, because free ports are scarcer for streams. Until both
 * transports are bound, datagrams are dropped and streams are refused.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import { DEAF_LISTENER, INERT_STREAM } from "./transport.ts";
import type {
  DatagramTransport,
  StreamListener,
  StreamTransport,
  Transport,
  TransportListener,
  TransportStream,
} from "./transport.ts";

export interface TransportHalves {
  /** Creates an unbound stream transport. Called once for each attempt. */
  streams(): StreamTransport;
  /** Creates a datagram transport that will bind to `at`, the address of the stream transport. */
  datagrams(at: Address): DatagramTransport;
  /**
   * How many times to try binding, each time with new transports, if either transport finds its
   * port in use or reserved. Use more than 1 if the stream transport chooses a free port.
   * @default 1
   */
  readonly attempts?: number;
}

/** Combines a datagram transport and a stream transport at one address. */
export function pairTransports(halves: TransportHalves): Transport {
  return new TransportPair(halves);
}

class TransportPair implements Transport {
  readonly #halves: TransportHalves;
  #state: "fresh" | "binding" | "bound" | "closed" = "fresh";
  #streams: StreamTransport | undefined;
  #datagrams: DatagramTransport | undefined;

  constructor(halves: TransportHalves) {
    this.#halves = halves;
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
    this.#expect("fresh");
    this.#state = "binding";
    const gate = this.#gate(listener);
    for (let left = this.#halves.attempts ?? 1; ; left--) {
      try {
        return await this.#bindHalves(gate);
      } catch (error) {
        await this.#closeHalves();
        this.#expect("binding");
        if (left <= 1 || !isPortUnavailable(error)) throw error;
      }
    }
  }

  async #bindHalves(gate: TransportListener): Promise<Address> {
    const streams = this.#halves.streams();
    this.#streams = streams;
    const at = await streams.bind(gate);
    this.#expect("binding");
    const datagrams = this.#halves.datagrams(at);
    this.#datagrams = datagrams;
    const beside = await datagrams.bind(gate);
    this.#expect("binding");
    if (beside !== at) {
      const found = `streams are at ${at}, datagrams at ${beside}`;
      throw new HearsayError("ERR_SOCKET", `both transports must have the same address: ${found}`);
    }
    return at;
  }

  send(to: Address, bytes: Uint8Array): void {
    if (this.#state === "bound") this.#datagrams?.send(to, bytes);
  }

  open(to: Address, listener: StreamListener): TransportStream {
    if (this.#state !== "bound" || this.#streams === undefined) return INERT_STREAM;
    return this.#streams.open(to, listener);
  }

  async close(): Promise<void> {
    this.#state = "closed";
    await this.#closeHalves();
  }

  async #closeHalves(): Promise<void> {
    await Promise.all([this.#streams?.close(), this.#datagrams?.close()]);
  }

  #expect(state: "fresh" | "binding"): void {
    if (this.#state === state) return;
    const happened = this.#state === "closed" ? "was closed" : "is bound already";
    throw new HearsayError(
      "ERR_STATE",
      `this transport ${happened}; create a new transport to bind again`,
    );
  }

  /** Wraps the listener so that it receives nothing until both transports are bound. */
  #gate(listener: TransportListener): TransportListener {
    const open = (): boolean => this.#state === "bound";
    return {
      datagram(from, bytes) {
        if (open()) listener.datagram(from, bytes);
      },
      accept(stream, from) {
        if (open()) return listener.accept(stream, from);
        stream.abort();
        return DEAF_LISTENER;
      },
      trouble(error) {
        if (open()) listener.trouble(error);
      },
    };
  }
}

/** `EACCES` counts too, because Windows reports that code for a port that it has reserved. */
function isPortUnavailable(error: unknown): boolean {
  if (!(error instanceof HearsayError)) return false;
  const cause = error.cause as { readonly code?: unknown } | undefined;
  return error.code === "ERR_ADDRESS_IN_USE" || cause?.code === "EACCES";
}
