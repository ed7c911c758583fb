/**
 * Makes the nodes of a process share the default of `maps.maxBytes`, because they share the heap.
 * Each node announces the memory of its maps, and counts the memory of the other nodes as used. That
 * number reaches the state machine as a command, so a recording can be replayed alone.
 * @module
 */
import { SECOND_MS } from "../../../core/kernel/index.ts";
import type { HeapUser } from "../../../runtime/host/clock.ts";
import { mutationOf } from "../protocol/index.ts";
import type { NodeMapHost } from "../protocol/index.ts";

/** A node announces its memory when that has changed by this fraction of the limit. */
const STEP = 1 / 256;
/** No event reports that a closed map or old tombstones have freed memory. */
const REVIEW_MS = SECOND_MS;

export class HeapShare implements HeapUser {
  bytes = 0;
  spareBytes = 0;
  readonly #users: Set<HeapUser>;
  readonly #host: NodeMapHost;
  readonly #stepBytes: number;
  /** The memory of the other nodes, as the state machine knows it. */
  #sent = { bytes: 0, spareBytes: 0 };
  #cancelReview: (() => void) | undefined;
  /** Whether another node has announced a change that the state machine has not received. */
  #isOutdated = true;
  #isClosed = false;

  constructor(users: Set<HeapUser>, host: NodeMapHost, maxBytes: number = Infinity) {
    this.#users = users;
    this.#host = host;
    this.#stepBytes = STEP * maxBytes;
  }

  othersChanged(): void {
    this.#isOutdated = true;
    this.review();
  }

  /** Called when the memory of this node may have changed. */
  review(): void {
    if (this.#isClosed) return;
    const users = this.#users;
    if (!users.has(this)) {
      users.add(this);
      // A node does not measure its memory while it is alone.
      if (users.size === 2) this.#announce();
    }
    if (users.size === 1 && this.#sent.bytes + this.#sent.spareBytes === 0) return;
    const store = this.#host.anyStore;
    const memory = store?.budget.nodeMemory;
    const [bytes, spareBytes] = [memory?.own ?? 0, memory?.spares.own ?? 0];
    const change = Math.abs(bytes - this.bytes) + Math.abs(spareBytes - this.spareBytes);
    if (change >= this.#stepBytes) {
      [this.bytes, this.spareBytes] = [bytes, spareBytes];
      this.#announce();
    }
    if (store !== undefined && this.#isOutdated) this.#send(store.name);
    if (this.bytes + this.spareBytes < this.#stepBytes || users.size === 1) return;
    this.#cancelReview ??= this.#host.after(REVIEW_MS, () => {
      this.#cancelReview = undefined;
      this.review();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelReview?.();
    if (this.#users.delete(this)) this.#announce();
  }

  #announce(): void {
    for (const user of this.#users) if (user !== this) user.othersChanged();
  }

  #send(store: string): void {
    this.#isOutdated = false;
    const others = { bytes: 0, spareBytes: 0 };
    for (const user of this.#users) {
      if (user === this) continue;
      others.bytes += user.bytes;
      others.spareBytes += user.spareBytes;
    }
    if (others.bytes === this.#sent.bytes && others.spareBytes === this.#sent.spareBytes) return;
    this.#sent = others;
    this.#host.command(mutationOf(this.#host, store, { type: "otherNodes", ...others }));
  }
}
