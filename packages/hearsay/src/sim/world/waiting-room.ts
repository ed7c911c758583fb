/**
 * Inputs that wait for a paused or busy process, in their order.
 *
 *     datagrams     as many as the socket's buffer holds; more are lost
 *     streams       as much as their windows allow
 *     the timer     once
 *
 * @module
 */
import type { NodeInput, StreamInput } from "../../composition/index.ts";
import type { Socket } from "../network/socket.ts";
import type { Datagram } from "../network/udp.ts";

/** Linux' default receive buffer, in bytes. */
export const SOCKET_BUFFER_BYTES = 212_992;
/**
 * Bytes that Linux counts for a datagram beside its payload: 92 packets of 1400 bytes fit into the
 * default buffer.
 */
export const DATAGRAM_CHARGE_BYTES = 900;

export type Waiting =
  | { readonly timer: true }
  | { readonly datagram: Datagram }
  | { readonly socket: Socket; readonly input: StreamInput }
  | { readonly command: NodeInput };

const TIMER: Waiting = { timer: true };

export class WaitingRoom {
  readonly #bufferBytes: number;
  #waiting: Waiting[] = [];
  #bufferedBytes = 0;
  #hasTimer = false;

  constructor(bufferBytes: number = SOCKET_BUFFER_BYTES) {
    this.#bufferBytes = bufferBytes;
  }

  add(waiting: Waiting): void {
    this.#waiting.push(waiting);
  }

  /** False if the socket's buffer is full. */
  addDatagram(datagram: Datagram): boolean {
    const charge = datagram.size + DATAGRAM_CHARGE_BYTES;
    if (this.#bufferedBytes + charge > this.#bufferBytes) return false;
    this.#bufferedBytes += charge;
    this.#waiting.push({ datagram });
    return true;
  }

  addTimer(): void {
    if (!this.#hasTimer) this.#waiting.push(TIMER);
    this.#hasTimer = true;
  }

  /** Removes the input that has waited longest. */
  next(): Waiting | undefined {
    const next = this.#waiting.shift();
    if (next === TIMER) this.#hasTimer = false;
    if (next !== undefined && "datagram" in next) {
      this.#bufferedBytes -= next.datagram.size + DATAGRAM_CHARGE_BYTES;
    }
    return next;
  }

  /** All waiting inputs, oldest first. */
  empty(): readonly Waiting[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#hasTimer = false;
    this.#bufferedBytes = 0;
    return waiting;
  }
}
