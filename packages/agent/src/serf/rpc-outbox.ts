/**
 * Buffers the output for a client of Serf's RPC protocol until the client reads it.
 *
 *     send ──▶ queue ──one batch per step──▶ msgpack ──▶ socket, one write at a time
 *
 * Messages are encoded only when the socket can accept them. An event for hundreds of clients
 * therefore costs little in the event-loop iteration in which it arrives.
 * @module
 */
import type { Socket } from "node:net";
import { Encoder } from "@msgpack/msgpack";
import { isBytes } from "hearsay/internal";
import type { RpcBody } from "./rpc-call.ts";
import { nextTurn } from "../turns.ts";

/**
 * The maximum size, in bytes, of events that an RPC client has not read yet. Beyond the limit, its
 * connection is closed. A higher limit would tolerate longer stalls, but would take more memory.
 */
const MAX_UNREAD_BYTES = 8 << 20;

/**
 * The maximum number of bytes that all RPC clients together have not read yet, which is eight times
 * `MAX_UNREAD_BYTES`. Beyond the limit, the connection with the most unread bytes is closed.
 */
const MAX_ALL_UNREAD_BYTES = 64 << 20;

/**
 * A client is disconnected if a write to it does not complete within this time. A write stalls only
 * when the operating system's buffers are full.
 */
const WRITE_MS = 60_000;

/** The estimated size of a message, excluding its contents. */
const MESSAGE_BYTES = 128;

/**
 * No further message is added to a write that has reached this size. A larger size would need fewer
 * writes, but would make each step longer.
 */
const BATCH_BYTES = 32 * 1024;

/** All clients share one encoder, because each encoder allocates its own memory. */
const encoder = new Encoder();

interface Message {
  readonly seq: number;
  readonly error: string;
  body: RpcBody | undefined;
  readonly bytes: number;
}

export class RpcOutbox {
  static readonly #open = new Set<RpcOutbox>();
  static #allUnread = 0;

  readonly #socket: Socket;
  readonly #giveUp: (why: string) => void;
  #queue: Message[] = [];
  /** The number of bytes in the queue and in the write that is in flight. */
  #unread = 0;
  #writing: Promise<void> | undefined;

  /** @param giveUp must end the connection and call `close` */
  constructor(socket: Socket, giveUp: (why: string) => void) {
    this.#socket = socket;
    this.#giveUp = giveUp;
    RpcOutbox.#open.add(this);
  }

  /** Whether the client must read some output before it gets further responses. */
  get isFull(): boolean {
    return this.#unread > BATCH_BYTES;
  }

  send(seq: number, error: string, body?: RpcBody, contentBytes = 0): void {
    if (!RpcOutbox.#open.has(this)) return;
    // Check the limit before adding the message, because a single response, such as the member list
    // of a large cluster, may exceed it.
    if (this.#unread > MAX_UNREAD_BYTES) {
      return this.#giveUp(`The client has left more than ${MAX_UNREAD_BYTES >> 20} MiB unread`);
    }
    const held = isBytes(body) ? body.length : contentBytes;
    const bytes = MESSAGE_BYTES + error.length + held;
    this.#queue.push({ seq, error, body, bytes });
    this.#count(bytes);
    this.#writing ??= this.#writeAll();
    if (RpcOutbox.#allUnread <= MAX_ALL_UNREAD_BYTES) return;
    const slowest = [...RpcOutbox.#open].reduce((a, b) => (b.#unread > a.#unread ? b : a));
    const limit = `${MAX_ALL_UNREAD_BYTES >> 20} MiB`;
    slowest.#giveUp(
      `Clients have left more than ${limit} unread, and this client has left the most`,
    );
  }

  /**
   * Resolves when the operating system has accepted all messages, or when the connection has
   * closed.
   */
  async written(): Promise<void> {
    await this.#writing;
  }

  /** Writes one more batch, if the socket accepts it at once, and drops the remaining messages. */
  close(): void {
    if (!RpcOutbox.#open.delete(this)) return;
    if (this.#socket.writable) this.#socket.write(encodeAll(this.#takeBatch()));
    RpcOutbox.#allUnread -= this.#unread;
    this.#unread = 0;
    this.#queue = [];
  }

  #count(bytes: number): void {
    if (!RpcOutbox.#open.has(this)) return;
    this.#unread += bytes;
    RpcOutbox.#allUnread += bytes;
  }

  async #writeAll(): Promise<void> {
    try {
      while (this.#queue.length > 0) {
        const first = this.#queue[0] as Message;
        if (typeof first.body === "function") first.body = (await first.body()) as Uint8Array;
        await nextTurn();
        const batch = this.#takeBatch();
        if (batch.length === 0) continue;
        const bytes = batch.reduce((sum, message) => sum + message.bytes, 0);
        await this.#write(encodeAll(batch.splice(0)));
        this.#count(-bytes);
      }
    } catch (error) {
      this.#giveUp(`An answer could not be written: ${(error as Error).message}`);
    }
    this.#writing = undefined;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const late = setTimeout(() => {
      this.#giveUp(`The client has not read its answers for ${WRITE_MS / 1000} s`);
    }, WRITE_MS).unref();
    await new Promise((resolve) => this.#socket.write(bytes, resolve));
    clearTimeout(late);
  }

  /**
   * Removes the next batch from the queue. The batch ends before the first message whose body has
   * yet to be produced.
   */
  #takeBatch(): Message[] {
    let count = 0;
    for (let total = 0; total < BATCH_BYTES; count++) {
      const message = this.#queue[count];
      if (message === undefined || typeof message.body === "function") break;
      total += message.bytes;
    }
    return this.#queue.splice(0, count);
  }
}

function encodeAll(messages: readonly Message[]): Uint8Array {
  const parts: Uint8Array[] = [];
  for (const { seq, error, body } of messages) {
    parts.push(encoder.encode({ Seq: seq, Error: error }));
    if (body !== undefined) parts.push(isBytes(body) ? body : encoder.encode(body));
  }
  return Buffer.concat(parts);
}
