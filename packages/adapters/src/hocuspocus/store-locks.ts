/**
 * Lets one instance at a time store a document.
 *
 * The lock is a singleton job that lasts for one store, and all such jobs share one ring.
 * `node.lock` is unsuitable because it accepts neither the default policy nor `"all"`.
 * @module
 */
import { createHash } from "node:crypto";
import type { HearsayNode, Ring, RingOptions } from "hearsay";

/**
 * The number of store locks that a Hocuspocus instance holds or has requested at a time. Further
 * stores wait. The limit is a quarter of a node's job limit, because the application needs jobs
 * too.
 */
const MAX_STORE_LOCKS = 256;

/** Returns whether this instance has held the lock without interruption since it acquired it. */
export type IsExclusive = () => boolean;

export class StoreLocks {
  readonly #node: HearsayNode;
  readonly #ring: Ring;
  readonly #options: Pick<RingOptions, "policy">;
  /**
   * The calls that are waiting for a free slot (`#queued`) and for their job to start (`#asking`).
   */
  readonly #queued = new Set<() => void>();
  readonly #asking = new Set<() => void>();
  readonly #unlisten: () => void;
  #unwatchNode: (() => void) | undefined;
  #freeSlots = MAX_STORE_LOCKS;
  #isFinished = false;

  /** @throws HearsayError `ERR_OPTION` for an invalid policy */
  constructor(node: HearsayNode, ring: string, options: Pick<RingOptions, "policy">) {
    this.#node = node;
    this.#options = options;
    this.#ring = node.ring(ring, options);
    this.#unlisten = node.on("leave", ({ member }) => {
      if (member.name === node.name) this.giveUp();
    });
  }

  /** Whether locking has ended, so that stores proceed without the lock. */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  /**
   * Runs `store` while this instance holds the document's lock. Calls for the same document must
   * not overlap.
   */
  async take<T>(document: string, store: (isExclusive: IsExclusive) => Promise<T>): Promise<T> {
    this.#watchNode();
    if (--this.#freeSlots < 0 && !this.#isFinished) {
      await new Promise<void>((resolve) => this.#queued.add(resolve));
    }
    try {
      return await (this.#isFinished ? store(() => false) : this.#asJob(document, store));
    } finally {
      this.#freeSlots++;
      const [next] = this.#queued;
      if (next !== undefined && this.#queued.delete(next)) next();
    }
  }

  /**
   * Lets all stores proceed without the lock. A node that is shutting down is granted no locks, and
   * would lose edits if it waited for them.
   */
  giveUp(): void {
    this.#isFinished = true;
    for (const wake of [...this.#queued, ...this.#asking]) wake();
    this.#queued.clear();
  }

  close(): void {
    this.#unlisten();
    this.#unwatchNode?.();
    this.#ring.close();
  }

  /**
   * A node runs its `onClose` hooks in reverse order of registration. This hook must run before the
   * hook of a server that waits for its stores, so it is registered again for every store.
   */
  #watchNode(): void {
    if (this.#isFinished) return;
    this.#unwatchNode?.();
    this.#unwatchNode = this.#node.addLibraryHook(`turns of ${this.#ring.name}`, () =>
      this.giveUp(),
    );
  }

  async #asJob<T>(document: string, store: (isExclusive: IsExclusive) => Promise<T>): Promise<T> {
    const ring = this.#ring.name;
    const name = `${ring} ${createHash("sha256").update(document).digest("base64url")}`;
    let grant: (signal?: AbortSignal) => void = () => {};
    let release = (): void => {};
    const granted = new Promise<AbortSignal | undefined>((resolve) => (grant = resolve));
    const released = new Promise<void>((resolve) => (release = resolve));
    const hold = ({ signal }: { signal: AbortSignal }): Promise<void> => {
      grant(signal);
      return released;
    };
    const job = this.#node.single(name, hold, { ...this.#options, ring });
    this.#asking.add(grant);
    try {
      const signal = await granted;
      return await store(() => signal?.aborted === false);
    } finally {
      this.#asking.delete(grant);
      release();
      await job.stop();
    }
  }
}
