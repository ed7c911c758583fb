/**
 * Lets one instance at a time store a document.
 *
 * The lock is a singleton job that lasts for one store, and all jobs share one ring. `node.lock` would not do: it needs a policy, and with
 * `"majority"` one of two instances could store nothing after the crash of the other.
 * @module
 */
import { createHash } from "node:crypto";
import type { HearsayNode, Ring, RingOptions } from "hearsay";

/**
 * Documents that an instance of Hocuspocus stores at a time, or has asked to. Others wait: the
 * program needs jobs, too. A quarter of a node's limit.
 */
const MAX_STORE_LOCKS = 256;

/** Returns whether no other instance has had the lock since this one took it. */
export type IsExclusive = () => boolean;

export class StoreLocks {
  readonly #node: HearsayNode;
  readonly #ring: Ring;
  readonly #options: Pick<RingOptions, "policy">;
  /** Calls that wait for a free slot, and for their job. */
  readonly #queued = new Set<() => void>();
  readonly #asking = new Set<() => void>();
  readonly #unlisten: () => void;
  #unwatchNode: (() => void) | undefined;
  #freeSlots = MAX_STORE_LOCKS;
  #isOver = false;

  /** @throws HearsayError `ERR_OPTION` for a bad policy */
  constructor(node: HearsayNode, ring: string, options: Pick<RingOptions, "policy">) {
    this.#node = node;
    this.#options = options;
    this.#ring = node.ring(ring, options);
    this.#unlisten = node.on("leave", ({ member }) => {
      if (member.name === node.name) this.giveUp();
    });
  }

  /** Whether stores go on without the lock. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Runs `store` while this instance has the document's lock. A document takes one call at a time. */
  async take<T>(document: string, store: (isExclusive: IsExclusive) => Promise<T>): Promise<T> {
    this.#watchNode();
    if (--this.#freeSlots < 0 && !this.#isOver) {
      await new Promise<void>((resolve) => this.#queued.add(resolve));
    }
    try {
      return await (this.#isOver ? store(() => false) : this.#asJob(document, store));
    } finally {
      this.#freeSlots++;
      const [next] = this.#queued;
      if (next !== undefined && this.#queued.delete(next)) next();
    }
  }

  /** Lets all stores go on without the lock. A node that ends gets none, and must not lose edits by waiting. */
  giveUp(): void {
    this.#isOver = true;
    for (const wake of [...this.#queued, ...this.#asking]) wake();
    this.#queued.clear();
  }

  close(): void {
    this.#unlisten();
    this.#unwatchNode?.();
    this.#ring.close();
  }

  /**
   * A node runs its `onClose` hooks last to first. This hook must run before that of a server that
   * waits for its stores, so it registers again each time.
   */
  #watchNode(): void {
    if (this.#isOver) return;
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
