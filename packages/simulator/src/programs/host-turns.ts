/**
 * Waits until a program can make no more progress at the current virtual time, which is when the
 * microtask queue is empty.
 *
 *     step of virtual time ─▶ callbacks ─▶ all resulting microtasks ─▶ message ─▶ next step
 *
 * Every JavaScript runtime runs all microtasks before it delivers the next message of a channel,
 * and the wait involves no real timer. This is the only file of the core that uses a global of the
 * runtime. Browsers, Node.js, Deno and Bun all have `MessageChannel`.
 * @module
 */

interface Port {
  addEventListener(type: "message", listener: () => void): void;
  start(): void;
  postMessage(message: unknown, transfer: readonly unknown[]): void;
  close(): void;
}

declare const MessageChannel: new () => { readonly port1: Port; readonly port2: Port };

export class HostTurns {
  readonly #near: Port;
  readonly #far: Port;

  /** @param onTurn called once for each `request`, when all microtasks have run */
  constructor(onTurn: () => void) {
    const { port1, port2 } = new MessageChannel();
    this.#near = port1;
    this.#far = port2;
    port1.addEventListener("message", onTurn);
    port1.start();
  }

  request(): void {
    this.#far.postMessage(0, []);
  }

  /** Closes the channel, which would otherwise keep the real process alive. */
  close(): void {
    this.#near.close();
  }
}
