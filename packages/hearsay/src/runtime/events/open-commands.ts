/**
 * Represents commands whose result arrives later as promises.
 * @module
 */
import { HearsayError, LazyMap } from "../../core/kernel/index.ts";

interface OpenCommand<T> {
  resolve(value: T): void;
  reject(error: Error): void;
}

// Only a program that never awaits its calls reaches this limit.
/**
 * The number of commands in flight on one node. Further commands are refused with `ERR_QUEUE_FULL`.
 */
const MAX_OPEN = 65_536;

export class OpenCommands {
  readonly #open = new LazyMap<number, OpenCommand<never>>();
  #count = 0;

  /**
   * Sends a command with a new id. The promise settles when `resolve` or `reject` is called with
   * that id.
   */
  start<T>(send: (id: number) => void): Promise<T> {
    return new Promise<T>((resolve, reject) => this.#start({ resolve, reject }, send));
  }

  /**
   * Like `start`, but with a callback, which costs less than a promise. Use it for commands that
   * are sent thousands of times a second.
   */
  ask(send: (id: number) => void, done: (error?: Error) => void): void {
    this.#start({ resolve: () => done(), reject: done }, send);
  }

  #start(command: OpenCommand<never>, send: (id: number) => void): void {
    if (this.#open.size >= MAX_OPEN) {
      const message = `${MAX_OPEN} calls are already in flight: await some of them`;
      return command.reject(new HearsayError("ERR_QUEUE_FULL", message));
    }
    const id = ++this.#count;
    this.#open.set(id, command);
    send(id);
  }

  resolve(id: number, value: unknown): void {
    this.#take(id)?.resolve(value as never);
  }

  reject(id: number, error: Error): void {
    this.#take(id)?.reject(error);
  }

  /** Rejects all commands that are still in flight. */
  rejectAll(error: Error): void {
    for (const id of this.#open.keys()) this.reject(id, error);
  }

  #take(id: number): OpenCommand<never> | undefined {
    const command = this.#open.get(id);
    this.#open.delete(id);
    return command;
  }
}
