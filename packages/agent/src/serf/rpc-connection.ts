/**
 * One client of Serf's command line protocol.
 *
 * Requests are read one after the other, as Serf's agent does: a client may send the next before the answer to the last, and gets the
 * next answer once it has read the last. Nonsense ends the connection, and so do events that a client follows but does not read.
 * @module
 */
import { createHash, timingSafeEqual } from "node:crypto";
import type { Socket } from "node:net";
import { Encoder } from "@msgpack/msgpack";
import { HearsayError } from "hearsay";
import * as z from "zod";
import { RpcError, RPC_COMMANDS } from "./rpc-commands.ts";
import type { RpcClient, RpcHost } from "./rpc-commands.ts";
import { valuesOf } from "./rpc-values.ts";

/** Bytes of events that a client has not read yet. Beyond them, the connection ends. */
const MAX_UNREAD_BYTES = 8 << 20;

/** A client that says nothing for so long, and has not greeted or given the key, loses its connection. */
const GREETING_MS = 10_000;

/** One for all: each takes memory of its own. */
const encoder = new Encoder();

const headerSchema = z.object({ Command: z.string().optional(), Seq: z.number().optional() });
const handshakeSchema = z.object({ Version: z.number().default(0) });
const authSchema = z.object({ AuthKey: z.string().default("") });

/** The client has sent what no client sends. */
class Hangup extends Error {}

export class RpcConnection implements RpcClient {
  readonly #socket: Socket;
  readonly #host: RpcHost;
  readonly #closers = new Map<number, () => void>();
  readonly #values: AsyncGenerator<unknown, void, unknown>;
  #isGreeted = false;
  #isTrusted: boolean;
  /** Serf decodes each header into the previous one: missing fields keep their values. */
  #command = "";
  #seq = 0;
  /** Set while the client is to read first. */
  #resume: (() => void) | undefined;

  constructor(socket: Socket, host: RpcHost) {
    this.#socket = socket;
    this.#host = host;
    this.#isTrusted = host.authKey === undefined;
    this.#values = valuesOf(socket);
    socket.on("drain", () => this.#resume?.());
    socket.on("close", () => this.#end());
    socket.setTimeout(GREETING_MS, () => socket.destroy());
  }

  /** How much it would lose: nothing yet, its connection, or also what it follows. */
  get stake(): 0 | 1 | 2 {
    if (!this.#isGreeted || !this.#isTrusted) return 0;
    return this.#closers.size === 0 ? 1 : 2;
  }

  async run(): Promise<void> {
    try {
      for (;;) {
        const { done, value } = await this.#values.next();
        if (done === true) break;
        await this.#handle(value);
        if (this.#socket.writableNeedDrain) {
          await new Promise<void>((resolve) => (this.#resume = resolve));
        }
      }
    } catch {
      // Invalid msgpack, no request, or a closed connection: there is no client to answer.
    }
    this.close();
  }

  /** Ends the connection, behind what was said last. */
  close(): void {
    this.#socket.uncork();
    this.#socket.destroy();
  }

  send(seq: number, error: string, body?: unknown): void {
    if (this.#socket.destroyed) return;
    // One answer may be longer than this by itself: the members of a large cluster.
    if (this.#socket.writableLength > MAX_UNREAD_BYTES) return void this.#socket.destroy();
    this.#gather();
    this.#socket.write(encoder.encode({ Seq: seq, Error: error }));
    if (body !== undefined) this.#socket.write(encoder.encode(body));
  }

  keep(seq: number, close: () => void): void {
    if (this.#closers.has(seq)) {
      close();
      throw new RpcError("Stream with given sequence exists");
    }
    this.#closers.set(seq, close);
    // Its last requests are still handled when a client has gone.
    if (this.#socket.destroyed) this.#end();
  }

  stop(seq: number): void {
    this.#closers.get(seq)?.();
    this.#closers.delete(seq);
  }

  /** Everything that happens in one turn of the loop leaves in one piece: each costs as much as many events. */
  #gather(): void {
    if (this.#socket.writableCorked > 0) return;
    this.#socket.cork();
    setImmediate(() => this.#socket.uncork());
  }

  async #handle(value: unknown): Promise<void> {
    const header = headerSchema.parse(value);
    this.#command = header.Command ?? this.#command;
    this.#seq = header.Seq ?? this.#seq;
    const seq = this.#seq;
    if (this.#command === "handshake") return this.#greet(seq);
    if (!this.#isGreeted) {
      this.send(seq, "Handshake required");
      throw new Hangup();
    }
    if (this.#command === "auth") return this.#authenticate(seq);
    // Serf's agent leaves the body in the stream here, and answers it as if it were another request.
    if (!this.#isTrusted) return this.send(seq, "Authentication required");
    const command = RPC_COMMANDS.get(this.#command);
    if (command === undefined) {
      this.send(seq, "Unsupported command");
      throw new Hangup();
    }
    const body = command.body === undefined ? undefined : command.body.parse(await this.#next());
    try {
      const answer = await command.run({ body, seq, client: this, host: this.#host });
      if (answer !== "sent") this.send(seq, "", answer);
    } catch (error) {
      if (error instanceof RpcError) this.send(seq, error.message, error.body);
      else if (error instanceof HearsayError) this.send(seq, error.message);
      else throw error;
    }
  }

  async #greet(seq: number): Promise<void> {
    const { Version } = handshakeSchema.parse(await this.#next());
    if (this.#isGreeted) return this.send(seq, "Handshake already performed");
    if (Version !== 1) return this.send(seq, "Unsupported IPC version");
    this.#isGreeted = true;
    if (this.#isTrusted) this.#socket.setTimeout(0);
    this.send(seq, "");
  }

  async #authenticate(seq: number): Promise<void> {
    const { AuthKey } = authSchema.parse(await this.#next());
    const { authKey } = this.#host;
    if (!isSameSecret(AuthKey, authKey ?? "")) {
      return this.send(seq, "Invalid authentication token");
    }
    this.#isTrusted = true;
    this.#socket.setTimeout(0);
    this.send(seq, "");
  }

  async #next(): Promise<unknown> {
    const { done, value } = await this.#values.next();
    if (done === true) throw new Hangup();
    return value;
  }

  #end(): void {
    this.#resume?.();
    for (const close of this.#closers.values()) close();
    this.#closers.clear();
  }
}

function isSameSecret(given: string, wanted: string): boolean {
  const [one, other] = [digest(given), digest(wanted)];
  return timingSafeEqual(one, other);
}

function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
