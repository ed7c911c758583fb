/**
 * Repeats a deletion when the map is ready. `clear`, and `delete` in an observed-remove map or a
 * set, remove only what this node has seen, which is almost nothing before its copy has arrived.
 * @module
 */

export class EarlyDeletions {
  #pending = 0;
  #writes = 0;
  /** For each key that this node has set while a deletion was pending, the number of that write. */
  #lastWrites: Map<string, number> | undefined;

  onSet(key: string): void {
    if (this.#pending > 0) (this.#lastWrites ??= new Map()).set(key, ++this.#writes);
  }

  /**
   * Calls `remove` after `ready`. It must spare the keys that this node has set since the call,
   * so that the node's own writes keep their order.
   */
  async repeat<T>(
    ready: Promise<void>,
    remove: (isSpared: (key: string) => boolean) => T | Promise<T>,
  ): Promise<T> {
    const before = this.#writes;
    this.#pending++;
    try {
      await ready;
      return await remove((key) => (this.#lastWrites?.get(key) ?? 0) > before);
    } finally {
      if (--this.#pending === 0) this.#lastWrites = undefined;
    }
  }
}
