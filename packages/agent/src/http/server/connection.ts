/**
 * Wraps a client's socket for Node's HTTP server, and delivers requests only as fast as they are
 * answered.
 *
 *     socket ──▶ up to 64 KiB ──a few requests per step──▶ Node's parser ──▶ respond
 *
 * On a bare socket, Node parses everything that has arrived in one event-loop iteration, which can
 * be thousands of pipelined requests per connection.
 * @module
 */
import { STATUS_CODES } from "node:http";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { errorAnswer } from "./errors.ts";
import type { ApiError } from "./errors.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

/**
 * The maximum number of bytes that the HTTP parser gets in one step. A step is shorter if the
 * headers end earlier. The limit equals `MAX_HEAD_BYTES`.
 */
const MAX_STEP_BYTES = 8192;
/**
 * The minimum size of a step, because a body may be full of blank lines that look like the end of
 * the headers. A step of this size contains at most a few requests.
 */
const MIN_STEP_BYTES = 128;
/**
 * How long input is discarded after the last response, because closing a socket with unread input
 * would destroy that response in flight. The value is longer than a round trip.
 */
const LINGER_MS = 1000;

type Done = (error?: Error | null) => void;

export class Connection extends Duplex {
  readonly #socket: Socket;
  /** The input that has been received but not parsed yet. */
  #input: Buffer = Buffer.alloc(0);
  /** The requests whose responses have not ended, oldest first. */
  readonly #open: { readonly incoming: IncomingMessage; readonly outgoing: ServerResponse }[] = [];
  #isFeeding = false;
  #isWanted = true;
  #hasInputEnded = false;
  /** Whether further input is dropped. */
  #isInputClosed = false;
  /** The response that is an event stream, and so never ends by itself. */
  #followed: ServerResponse | undefined;
  #refusal: ApiError | undefined;

  constructor(socket: Socket) {
    super({ allowHalfOpen: true });
    this.#socket = socket;
    socket.on("data", (chunk: Buffer) => {
      if (this.#isInputClosed) return;
      this.#input = chunk;
      void this.#feed();
      if (this.#input.length > 0) socket.pause();
    });
    socket.on("end", () => {
      this.#hasInputEnded = true;
      this.#settle();
    });
    socket.on("timeout", () => this.emit("timeout"));
    socket.on("error", () => this.destroy());
    socket.on("close", () => this.destroy());
  }

  /** Counts a request as open until its response has ended. */
  track(incoming: IncomingMessage, outgoing: ServerResponse): void {
    this.#open.push({ incoming, outgoing });
    outgoing.once("close", () => {
      this.#open.shift();
      void this.#feed();
    });
  }

  /**
   * Marks a response as an event stream, which ends when the client closes its side of the
   * connection.
   */
  follow(outgoing: ServerResponse): void {
    this.#followed = outgoing;
    this.#settle();
  }

  /**
   * Responds to unparsable input with an error, after the responses to earlier requests, and closes
   * the connection.
   */
  refuse(error: ApiError): void {
    this.#refusal ??= error;
    this.#dropInput();
    this.#settle();
  }

  /** Node's server calls this to end idle connections. */
  setTimeout(ms: number): this {
    this.#socket.setTimeout(ms);
    return this;
  }

  override _read(): void {
    this.#isWanted = true;
    void this.#feed();
  }

  override _write(chunk: Buffer, _encoding: string, done: Done): void {
    this.#socket.write(chunk, done);
  }

  override _writev(chunks: { chunk: Buffer }[], done: Done): void {
    this.#socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
  }

  override _final(done: Done): void {
    this.#dropInput();
    this.#socket.end(() => {
      const linger = setTimeout(() => this.destroy(), LINGER_MS).unref();
      this.once("close", () => clearTimeout(linger));
      done();
    });
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#socket.destroy();
    done(error);
  }

  get #canFeed(): boolean {
    const [first] = this.#open;
    // The oldest request may still need its body. Later requests must wait until the oldest request
    // has been answered.
    const isDue = first === undefined || !first.incoming.complete;
    return this.#input.length > 0 && this.#isWanted && isDue && !this.destroyed;
  }

  async #feed(): Promise<void> {
    if (this.#isFeeding) return;
    this.#isFeeding = true;
    while (this.#canFeed) {
      if (isTurnOver()) await nextTurn();
      if (!this.#canFeed) break;
      const head = this.#input.subarray(0, MAX_STEP_BYTES).indexOf("\r\n\r\n", MIN_STEP_BYTES);
      const step = this.#input.subarray(0, head < 0 ? MAX_STEP_BYTES : head + 4);
      this.#input = this.#input.subarray(step.length);
      this.#isWanted = false;
      if (this.push(step) && this.readableLength === 0) this.#isWanted = true;
    }
    this.#isFeeding = false;
    if (this.#input.length === 0) this.#socket.resume();
    this.#settle();
  }

  /**
   * Forwards the end of the input, or sends the refusal, as soon as doing so cannot lose a
   * response.
   */
  #settle(): void {
    if (this.destroyed || this.writableEnded) return;
    const [first] = this.#open;
    const isAnswering = first?.incoming.complete === true;
    if (this.#hasInputEnded && this.#followed?.writableEnded === false) this.destroy();
    else if (isAnswering) return;
    else if (this.#refusal !== undefined) {
      this.end(first?.outgoing.headersSent === true ? "" : refusalText(this.#refusal));
    } else if (this.#hasInputEnded && !this.#isInputClosed && this.#input.length === 0) {
      if (this.readableLength > 0) return;
      this.#isInputClosed = true;
      this.push(null);
    }
  }

  #dropInput(): void {
    this.#isInputClosed = true;
    this.#input = Buffer.alloc(0);
    this.#socket.resume();
  }
}

function refusalText(error: ApiError): string {
  const { status, body } = errorAnswer(error);
  const text = JSON.stringify(body);
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    "content-type: application/json",
    `content-length: ${Buffer.byteLength(text)}`,
    "connection: close",
  ];
  return `${head.join("\r\n")}\r\n\r\n${text}`;
}
