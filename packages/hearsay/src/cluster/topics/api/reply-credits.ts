/**
 * A reader that awaits its reply on its own topic would wait for its own backlog. So while a reader
 * on this node is behind, the node may publish a limited amount on that topic without waiting for
 * readers. Without the limit, a loop in the same process would overrun the reader.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";

/** Half of the room between a reader's being behind and its missing messages. */
const CREDIT_BYTES: number = 4 << 20;
/** The cost of a message beyond its payload. */
const MESSAGE_BYTES = 256;

export class ReplyCredits {
  readonly #left = new LazyMap<string, number>();

  onReaders(topic: string, isBehind: boolean): void {
    if (!isBehind) this.#left.delete(topic);
    else if (!this.#left.has(topic)) this.#left.set(topic, CREDIT_BYTES);
  }

  has(topic: string): boolean {
    return this.#left.size > 0 && (this.#left.get(topic) ?? 0) > 0;
  }

  spend(topic: string, bytes: number): void {
    const left = this.#left.size > 0 ? this.#left.get(topic) : undefined;
    if (left !== undefined) this.#left.set(topic, left - MESSAGE_BYTES - bytes);
  }
}
