/**
 * A client's socket as Node's HTTP server sees it: it delivers requests at the pace of their answers.
 *
 *     socket ──▶ up to 64 KiB ──a few requests a step──▶ Node's parser ──▶ respond
 *
 * On a bare socket, Node parses all that has arrived in one turn: thousands of pipelined requests on each connection.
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
 * Bytes that the HTTP parser gets in one step, or fewer if the headers end earlier. The limit
 * equals `MAX_HEAD_BYTES`.
 */
const MAX_STEP_BYTES = 8192;
/**
 * A body may be full of what looks like the end of a head. A step then has a few requests at most.
 */
const MIN_STEP_BYTES = 128;
/**
 * After the last answer, input is dropped for so long: closing with unread input would destroy that
 * answer on its way. Above a round trip.
 */
const LINGER_MS = 1000;

type Done = (error?: Error | null) => void;

export class Connection extends Duplex {
  readonly #socket: Socket;
  /** Received, and not parsed yet. */
  #input: Buffer = Buffer.alloc(0);
  /** Requests whose answers have not ended, the oldest first. */
  readonly #open: { readonly incoming: IncomingMessage; readonly outgoing: ServerResponse }[] = [];
  #isFeeding = false;
  #isWanted = true;
  #hasInputEnded = false;
  /** Whether further input is dropped. */
  #isInputClosed = false;
  /** An answer that has no end of its own. */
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

  /** Counts a request as open until its answer has ended. */
  track(incoming: IncomingMessage, outgoing: ServerResponse): void {
    this.#open.push({ incoming, outgoing });
    outgoing.once("close", () => {
      this.#open.shift();
      void this.#feed();
    });
  }

  /** This answer is a stream of events, which ends when the client closes its side. */
  follow(outgoing: ServerResponse): void {
    this.#followed = outgoing;
    this.#settle();
  }

  /** Answers what the parser cannot read, after the answers to earlier requests, and ends. */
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
    // The oldest request may wait for its body. All others wait for its answer.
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

  /** Passes on the end of the input, or the refusal, when no answer would be lost by it. */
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
