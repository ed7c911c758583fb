/**
 * Commands that wait until news of this node is sent, or until their time is up.
 * @module
 */
import { later, NEVER } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";

export interface SavedPendingNews {
  readonly deadline: Instant;
  readonly ids: readonly number[];
}

export class PendingNews {
  /** When the time is up. */
  deadline: Instant = NEVER;
  #ids: number[] = [];

  get isPending(): boolean {
    return this.#ids.length > 0;
  }

  get size(): number {
    return this.#ids.length;
  }

  /** Adds a waiting command. All waiting commands share its new deadline. */
  await(id: number, timeoutMs: number, now: Instant): void {
    this.#ids.push(id);
    this.deadline = later(now, timeoutMs);
  }

  /** Removes and returns the waiting commands. */
  take(): readonly number[] {
    const ids = this.#ids;
    this.#ids = [];
    this.deadline = NEVER;
    return ids;
  }

  save(): SavedPendingNews {
    return { deadline: this.deadline, ids: [...this.#ids] };
  }

  restore({ deadline, ids }: SavedPendingNews): void {
    this.deadline = deadline;
    this.#ids = [...ids];
  }
}
