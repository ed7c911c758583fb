/**
 * Waits until a program can do nothing more at the present time: until all its promises have
 * settled as far as possible.
 *
 *     step of virtual time ─▶ callbacks ─▶ microtasks, and theirs, … ─▶ message ─▶ next step
 *
 * Every JavaScript host runs all microtasks before it delivers the next message of a channel. No
 * real time passes. This is the only file of the core that uses a global of the host: browsers,
 * Node.js, Deno and Bun all have `MessageChannel`.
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

  /** An open channel would keep a process alive. */
  close(): void {
    this.#near.close();
  }
}
