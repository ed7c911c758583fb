/**
 * The leases of jobs and locks that API clients hold.
 *
 *     granted ──▶ held ──the client disconnects, or the lease is lost──▶ ended
 *                   │                                                      │
 *                   │ the client releases       the client releases, or    │
 *                   │                           the last guarantee expires │
 *                   └──────────────────────▶ free ◀────────────────────────┘
 *
 * A paused agent cannot report that a lease was lost. A client therefore asks how long its lease
 * remains valid, and measures that time on its own clock from before it sent the request. The
 * returned time is a guarantee: it never exceeds the node's own lease, and the agent keeps the job
 * or lock for that long.
 * @module
 */
import { randomUUID } from "node:crypto";
import type { HearsayError, Ring, SingleRun } from "hearsay";
import type { LeaseEventJson } from "../../../answers/rings.ts";
import { ApiError } from "../../server/errors.ts";
import type { Feed } from "../../server/feed.ts";

/**
 * The maximum time in ms that one renewal guarantees to the holder of a job or lock. A node that
 * shuts down waits for this time. It is below the 5 s of a lease with the preset `lan`.
 */
const MAX_PROMISE_MS = 4000;
/**
 * The bound on clock drift. Like the library, the agent assumes that no clock runs more than 20%
 * faster than another.
 */
const DRIFT = 1.2;

/** A client that wants a job or a lock. */
export interface LeaseClient {
  readonly feed: Feed<LeaseEventJson>;
  readonly ring: Pick<Ring, "leaseMs">;
  /** The client counts as disconnected if it has not renewed its lease for this long. */
  readonly ttlMs: number | undefined;
}

export class ClientLeases {
  readonly #byId = new Map<string, ClientLease>();

  /**
   * Grants the lease to the client, and resolves once the client is certain to have stopped its
   * work. The result is true if the client released the lease while it was still valid.
   */
  async hold(client: LeaseClient, run: SingleRun): Promise<boolean> {
    const id = randomUUID();
    client.feed.push({ type: "granted", token: run.token, lease: id });
    try {
      return await new Promise((free) => {
        this.#byId.set(id, new ClientLease(client, run.signal, free));
      });
    } finally {
      this.#byId.delete(id);
    }
  }

  /**
   * @returns the time in ms for which the lease is guaranteed
   * @throws ApiError `ERR_LEASE_OVER`
   */
  renew(id: string): number {
    const validMs = this.#byId.get(id)?.renew() ?? 0;
    if (validMs > 0) return validMs;
    throw new ApiError(
      "ERR_LEASE_OVER",
      "this lease has expired or is unknown to this agent; stop the work that it protects",
    );
  }

  /** @returns whether the agent still held the lease */
  release(id: string): boolean {
    this.#byId.get(id)?.release();
    return this.#byId.delete(id);
  }
}

class ClientLease {
  readonly #client: LeaseClient;
  readonly #free: (isReturned: boolean) => void;
  readonly #unwatch: () => void;
  #timer: NodeJS.Timeout | undefined;
  #promisedUntil = 0;
  #isFinished = false;

  constructor(client: LeaseClient, signal: AbortSignal, free: (isReturned: boolean) => void) {
    this.#client = client;
    this.#free = free;
    const onAbort = (): void => this.#lose(signal.reason as HearsayError);
    signal.addEventListener("abort", onAbort);
    this.#awaitRenewal();
    const off = client.feed.onEnd(() => this.#end());
    this.#unwatch = () => {
      signal.removeEventListener("abort", onAbort);
      off();
    };
  }

  renew(): number {
    if (this.#isFinished) return 0;
    const validMs = Math.floor(Math.min(this.#client.ring.leaseMs, MAX_PROMISE_MS));
    this.#promisedUntil = Math.max(this.#promisedUntil, performance.now() + DRIFT * validMs);
    this.#awaitRenewal();
    return validMs;
  }

  release(): void {
    clearTimeout(this.#timer);
    this.#unwatch();
    this.#free(!this.#isFinished);
    this.#isFinished = true;
  }

  #awaitRenewal(): void {
    const { ttlMs, feed } = this.#client;
    if (ttlMs === undefined) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#lose({ code: "ERR_TIMEOUT", message: `the lease was not renewed within ${ttlMs} ms` });
      feed.end();
    }, ttlMs).unref();
  }

  #lose({ code, message }: { readonly code: string; readonly message: string }): void {
    if (this.#isFinished) return;
    const { feed } = this.#client;
    feed.push({ type: "lost", code, message });
    this.#end();
    if (feed.isFull) feed.end();
  }

  #end(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    clearTimeout(this.#timer);
    const leftMs = Math.max(0, this.#promisedUntil - performance.now());
    this.#timer = setTimeout(() => this.release(), leftMs);
  }
}
