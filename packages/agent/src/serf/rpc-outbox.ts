/**
 * Buffers the output for a client of Serf's command line protocol until the client reads it.
 *
 *     send ──▶ queue ──a batch in a step──▶ msgpack ──▶ socket, one write at a time
 *
 * Messages are encoded when the socket can take them. So an event for hundreds of clients costs little in the turn in which it comes.
 * @module
 */
import type { Socket } from "node:net";
import { Encoder } from "@msgpack/msgpack";
import type { RpcBody } from "./rpc-call.ts";
import { nextTurn } from "../turns.ts";

/**
 * Bytes of events that an RPC client has not read yet. Beyond the limit, its connection is closed.
 * A higher limit would tolerate longer stalls, but would take more memory.
 */
const MAX_UNREAD_BYTES = 8 << 20;

/**
 * Bytes that all RPC clients together have not read yet, which is eight times `MAX_UNREAD_BYTES`.
 * Beyond the limit, the connection with the most unread bytes is closed.
 */
const MAX_ALL_UNREAD_BYTES = 64 << 20;

/** A client that does not take a write for so long loses its connection. The system's buffers are full by then. */
const WRITE_MS = 60_000;

/** What a message is counted as, besides its contents. Our estimate. */
const MESSAGE_BYTES = 128;

/**
 * A write takes no further message beyond this. Larger needs fewer writes, and makes a step longer.
 */
const BATCH_BYTES = 32 * 1024;

/** One for all: each takes memory of its own. */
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
  /** Bytes in the queue and in the write that is under way. */
  #unread = 0;
  #writing: Promise<void> | undefined;

  /** @param giveUp ends the connection, and calls `close` */
  constructor(socket: Socket, giveUp: (why: string) => void) {
    this.#socket = socket;
    this.#giveUp = giveUp;
    RpcOutbox.#open.add(this);
  }

  /** Whether the client is to read before it gets further answers. */
  get isFull(): boolean {
    return this.#unread > BATCH_BYTES;
  }

  send(seq: number, error: string, body?: RpcBody, contentBytes = 0): void {
    if (!RpcOutbox.#open.has(this)) return;
    // One answer may be longer than this by itself: the members of a large cluster.
    if (this.#unread > MAX_UNREAD_BYTES) {
      return this.#giveUp(`The client has left more than ${MAX_UNREAD_BYTES >> 20} MiB unread`);
    }
    const held = body instanceof Uint8Array ? body.length : contentBytes;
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

  /** Resolves when the system has taken all messages, or the connection has ended. */
  async written(): Promise<void> {
    await this.#writing;
  }

  /** Writes one more batch, if the socket takes it at once, and drops the rest. */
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

  /** The next messages whose bodies are there. */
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
    if (body !== undefined) parts.push(body instanceof Uint8Array ? body : encoder.encode(body));
  }
  return Buffer.concat(parts);
}
