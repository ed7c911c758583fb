/**
 * One client of Serf's command line protocol.
 *
 * Requests are read one after the other, as Serf's agent does: a client may send the next before the answer to the last, and gets the
 * next answer once it has read the last. Nonsense ends the connection, and so do events that a client follows but does not read. The
 * client and the log get the reason.
 * @module
 */
import { createHash, timingSafeEqual } from "node:crypto";
import type { Socket } from "node:net";
import { HearsayError } from "hearsay";
import { optional } from "hearsay/codec";
import type { Field, Reader } from "hearsay/codec";
import { DecodeError } from "hearsay/kernel";
import { RpcError } from "./rpc-call.ts";
import type { RpcBody, RpcClient, RpcCommand, RpcHost } from "./rpc-call.ts";
import { RPC_COMMANDS } from "./rpc-commands.ts";
import { RpcOutbox } from "./rpc-outbox.ts";
import { RPC_FIELDS, rpcStruct, valuesOf } from "./rpc-values.ts";

/**
 * Streams and monitors of all RPC clients together, which is twice `MAX_CLIENTS`. More are refused.
 */
const MAX_RPC_STREAMS = 512;

/**
 * A client that has not sent the handshake and the key this long after connecting loses its
 * connection. Real clients begin at once.
 */
const GREETING_MS = 10_000;

/** A request must be complete this long after its first byte, as in the HTTP API. A client may be idle between requests. */
const REQUEST_MS = 30_000;

const { text, count } = RPC_FIELDS;
const HEADER = optional(rpcStruct({ Command: optional(text), Seq: optional(count) }));
const HANDSHAKE = rpcStruct({ Version: count });
const AUTH = rpcStruct({ AuthKey: text });

/** The client has sent what no client sends. */
class Hangup extends Error {}

/** The client sends nothing more. */
class InputEnd extends Error {}

export class RpcConnection implements RpcClient {
  static #streams = 0;

  readonly #socket: Socket;
  readonly #host: RpcHost;
  readonly #outbox: RpcOutbox;
  readonly #closers = new Map<number, () => void>();
  readonly #values: AsyncGenerator<Reader, void, unknown>;
  #hasHandshake = false;
  #isTrusted: boolean;
  /** Whether the agent has ended the connection. The last requests of a client that has ended it are still handled. */
  #isClosed = false;
  /** Serf decodes each header into the previous one: missing fields keep their values. */
  #command = "";
  #seq = 0;
  /** The command that is under way. */
  #current: RpcCommand | undefined;
  /** The deadline of the greeting or of a request. Further bytes do not extend it. */
  #deadline: NodeJS.Timeout | undefined;

  constructor(socket: Socket, host: RpcHost) {
    this.#socket = socket;
    this.#host = host;
    this.#isTrusted = host.authKey === undefined;
    this.#outbox = new RpcOutbox(socket, (why) => this.#drop(why));
    // A client that has sent its last request still gets the answers.
    this.#values = valuesOf(socket.iterator({ destroyOnReturn: false }), () => this.#expectRest());
    socket.on("close", () => this.#end());
    this.#expect("the handshake, and the key if there is one,", GREETING_MS);
  }

  /** How much it would lose: nothing yet, its connection, or also what it follows. */
  get stake(): 0 | 1 | 2 {
    if (!this.#hasHandshake || !this.#isTrusted) return 0;
    return this.#closers.size === 0 ? 1 : 2;
  }

  get isGone(): boolean {
    return this.#socket.destroyed;
  }

  async run(): Promise<void> {
    try {
      for (;;) {
        await this.#handle();
        if (this.stake > 0) this.#clearDeadline();
        if (this.#outbox.isFull) await this.#outbox.written();
      }
    } catch (error) {
      const why = this.#reasonOf(error);
      if (why !== undefined) this.send(this.#seq, why, this.#current?.refusal);
      if (why !== undefined) this.#log(why);
    }
    await this.#outbox.written();
    this.close();
  }

  /** Ends the connection at once, with a reason for the client and the log. */
  refuse(why: string, seq: number = this.#seq): void {
    this.send(seq, why, this.#current?.refusal);
    this.#drop(why);
  }

  /** Ends the connection, behind what was said last. */
  close(): void {
    this.#isClosed = true;
    this.#end();
    this.#socket.destroy();
  }

  send(seq: number, error: string, body?: RpcBody, bytes?: number): void {
    this.#outbox.send(seq, error, body, bytes);
  }

  keep(seq: number, start: () => () => void): void {
    if (this.#closers.has(seq)) throw new RpcError("Stream with given sequence exists");
    if (RpcConnection.#streams >= MAX_RPC_STREAMS) {
      throw new RpcError(`Clients already follow ${MAX_RPC_STREAMS} streams: stop one first`);
    }
    this.send(seq, "");
    this.#closers.set(seq, start());
    RpcConnection.#streams++;
    if (this.isGone) this.stop(seq);
  }

  stop(seq: number): void {
    this.#closers.get(seq)?.();
    if (this.#closers.delete(seq)) RpcConnection.#streams--;
  }

  async #handle(): Promise<void> {
    const header = (await this.#read(HEADER)) ?? { Command: "", Seq: 0 };
    this.#expectRest();
    this.#command = header.Command ?? this.#command;
    this.#seq = header.Seq ?? this.#seq;
    const seq = this.#seq;
    if (this.#command === "handshake") return this.#greet(seq);
    if (!this.#hasHandshake) throw new Hangup("Handshake required");
    if (this.#command === "auth") return this.#authenticate(seq);
    // Serf's agent leaves the body in the stream here, and answers it as if it were another request.
    if (!this.#isTrusted) return this.send(seq, "Authentication required");
    const command = RPC_COMMANDS.get(this.#command);
    if (command === undefined) throw new Hangup("Unsupported command");
    this.#current = command;
    const body = command.body && (await this.#read(command.body));
    this.#clearDeadline();
    try {
      const answer = await command.run({ body, seq, client: this, host: this.#host });
      if (answer !== "sent") this.send(seq, "", answer);
    } catch (error) {
      if (error instanceof RpcError) this.send(seq, error.message, error.body ?? command.refusal);
      else if (error instanceof HearsayError) this.send(seq, error.message, command.refusal);
      else throw error;
    }
    this.#current = undefined;
  }

  async #greet(seq: number): Promise<void> {
    const { Version } = await this.#read(HANDSHAKE);
    if (this.#hasHandshake) return this.send(seq, "Handshake already performed");
    if (Version !== 1) return this.send(seq, "Unsupported IPC version");
    this.#hasHandshake = true;
    this.send(seq, "");
  }

  async #authenticate(seq: number): Promise<void> {
    const { AuthKey } = await this.#read(AUTH);
    const { authKey } = this.#host;
    if (!isSameSecret(AuthKey, authKey ?? "")) {
      return this.send(seq, "Invalid authentication token");
    }
    this.#isTrusted = true;
    this.send(seq, "");
  }

  #expectRest(): void {
    this.#expect("the rest of the request", REQUEST_MS);
  }

  #expect(what: string, ms: number): void {
    if (this.isGone) return;
    this.#deadline ??= setTimeout(() => this.refuse(`Expected ${what} within ${ms / 1000} s`), ms);
  }

  #clearDeadline(): void {
    clearTimeout(this.#deadline);
    this.#deadline = undefined;
  }

  async #read<T>(field: Field<T>): Promise<T> {
    const { done, value } = await this.#values.next();
    if (done === true || this.#isClosed) throw new InputEnd();
    return field.read(value);
  }

  /** Why the connection ends; `undefined` if that is the client's doing. */
  #reasonOf(error: unknown): string | undefined {
    if (error instanceof InputEnd || this.isGone) return undefined;
    if (error instanceof Hangup) return error.message;
    if (error instanceof DecodeError) return `Invalid request: ${error.message}`;
    this.#host.logger.error({ err: error, command: this.#command }, "an RPC command has failed");
    return `Internal error, see the agent's log: ${String(error)}`;
  }

  #drop(why: string): void {
    if (this.#isClosed) return;
    const client = this.#address();
    // First, because this client may be following the log.
    this.close();
    this.#log(why, client);
  }

  #log(why: string, client: string = this.#address()): void {
    this.#host.logger.warn({ client, why }, "closed the connection of an RPC client");
  }

  #address(): string {
    return `${this.#socket.remoteAddress}:${this.#socket.remotePort}`;
  }

  #end(): void {
    this.#clearDeadline();
    for (const seq of this.#closers.keys()) this.stop(seq);
    this.#outbox.close();
  }
}

function isSameSecret(given: string, wanted: string): boolean {
  const [one, other] = [digest(given), digest(wanted)];
  return timingSafeEqual(one, other);
}

function digest(secret: string): Buffer {
  return createHash("sha256").update(secret).digest();
}
