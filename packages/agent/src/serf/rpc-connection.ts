/**
 * The connection to one client of Serf's RPC protocol.
 *
 * Requests are handled one at a time, as in Serf's agent. A client may pipeline requests, and gets
 * further responses once it has read the earlier ones. The connection is closed if the client sends
 * a malformed request, or does not read the events that it subscribed to. The reason is sent to the
 * client and logged.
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
 * The maximum number of streams and monitors of all RPC clients together, which is twice
 * `MAX_CLIENTS`. More are refused.
 */
const MAX_RPC_STREAMS = 512;

/**
 * A client is disconnected if it has not sent the handshake and the key within this time after
 * connecting. Real clients send them at once.
 */
const GREETING_MS = 10_000;

/**
 * A request must be complete within this time after its first byte, as in the HTTP API. A client
 * may be idle between requests.
 */
const REQUEST_MS = 30_000;

const { text, count } = RPC_FIELDS;
const HEADER = optional(rpcStruct({ Command: optional(text), Seq: optional(count) }));
const HANDSHAKE = rpcStruct({ Version: count });
const AUTH = rpcStruct({ AuthKey: text });

/** The client has violated the protocol, so the connection must be closed. */
class Hangup extends Error {}

/** No further requests will arrive from the client. */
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
  /**
   * Whether the agent has closed the connection. If the client closes it instead, its remaining
   * requests are still handled.
   */
  #isClosed = false;
  /**
   * Serf decodes each header on top of the previous header, so missing fields keep their values.
   */
  #command = "";
  #seq = 0;
  /** The command that is in flight. */
  #current: RpcCommand | undefined;
  /**
   * The timer for the deadline of the handshake or of a request. Further bytes do not extend the
   * deadline.
   */
  #deadline: NodeJS.Timeout | undefined;

  constructor(socket: Socket, host: RpcHost) {
    this.#socket = socket;
    this.#host = host;
    this.#isTrusted = host.authKey === undefined;
    this.#outbox = new RpcOutbox(socket, (why) => this.#drop(why));
    // Leave the socket open when the input ends, so that a client that has sent its last request
    // still gets the responses.
    this.#values = valuesOf(socket.iterator({ destroyOnReturn: false }), () => this.#expectRest());
    socket.on("close", () => this.#end());
    this.#expect("the handshake, and the key if there is one,", GREETING_MS);
  }

  /**
   * How much the client would lose if it were disconnected: 0 before the handshake and
   * authentication, 1 for an established connection, and 2 if it also has streams.
   */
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

  /** Closes the connection at once. The reason is sent to the client and logged. */
  refuse(why: string, seq: number = this.#seq): void {
    this.send(seq, why, this.#current?.refusal);
    this.#drop(why);
  }

  /** Closes the connection after writing a last batch of the queued messages. */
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
    // In this case Serf's agent also leaves the body in the stream, and then responds to it as if
    // it were another request.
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

  /**
   * Returns the reason for closing the connection, or `undefined` if the connection has simply
   * ended.
   */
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
    // Close before logging, because this client may be monitoring the log.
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
