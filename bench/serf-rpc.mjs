/**
 * A client of the RPC protocol of `serf agent`, which `hearsay agent` speaks, too.
 *
 * Each answer is a header, and for some commands a body behind it.
 * @module
 */
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { decodeMultiStream, encode } from "@msgpack/msgpack";

export class RpcClient {
  #socket;
  #seq = 0;
  /** By their numbers: handlers of headers, which read a body if there is one. */
  #calls = new Map();

  static async open(port) {
    const client = new RpcClient();
    await eventually(async () => {
      client.#socket = connect({ port, host: "127.0.0.1", noDelay: true });
      await once(client.#socket, "connect");
      return true;
    });
    // The agent has ended, and so has the bench.
    client.#read().catch(() => {});
    await client.tell("handshake", { Version: 1 });
    return client;
  }

  /** A command without an answer. */
  tell(command, body) {
    return new Promise((resolve) => this.#send(command, body, resolve));
  }

  /** A command with one answer. */
  ask(command) {
    return new Promise((resolve) => {
      this.#send(command, undefined, async (next) => resolve(await next()));
    });
  }

  /** A command with any number of answers. */
  follow(command, body, take) {
    return new Promise((resolve) => {
      let isOpen = false;
      this.#send(command, body, async (next) => {
        if (isOpen) take(await next());
        isOpen = true;
        resolve();
      });
    });
  }

  #send(Command, body, handle) {
    const Seq = this.#seq++;
    this.#calls.set(Seq, handle);
    const request = [{ Command, Seq }, ...(body === undefined ? [] : [body])];
    this.#socket.write(Buffer.concat(request.map((value) => encode(value))));
  }

  async #read() {
    const values = decodeMultiStream(this.#socket);
    const next = async () => (await values.next()).value;
    for (;;) {
      const { Seq, Error: error } = await next();
      if (error) throw new Error(error);
      await this.#calls.get(Seq)(next);
    }
  }
}

/** Tries until it holds. */
export async function eventually(holds) {
  for (const end = performance.now() + 300_000; performance.now() < end;) {
    try {
      if (await holds()) return;
    } catch {
      // Not yet.
    }
    await sleep(100);
  }
  throw new Error("the cluster did not form within five minutes");
}
