/**
 * Applies the tag revalidations of any instance to all instances.
 *
 *     updateTags ──▶ this instance
 *                ──▶ map of tags ──▶ every live instance, which is waited for, so that the next page is new wherever it is read
 *                                ──▶ every other one later: also one that starts tomorrow, or is cut off now
 *
 * Each instance dates a revalidation by its own clock, when it learns of it. So clocks may differ.
 * @module
 */
import { createHash, randomUUID } from "node:crypto";
import type { ReplicatedMap } from "hearsay";
import { DAY_MS } from "hearsay/kernel";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import type { CacheHandler, TagDurations } from "./cache-handler.ts";

/** Tags that were revalidated together. Without `durations` they have expired; with them they are stale. */
export interface Revalidation {
  readonly tags: string[];
  readonly durations?: TagDurations | undefined;
}

/** One revalidated tag, as the map stores it. */
interface RevalidatedTag {
  /** Makes each revalidation of a tag a distinct value. */
  readonly id: string;
  readonly tag: string;
  readonly durations?: TagDurations;
}

/**
 * How long a revalidation is kept. An application that is deployed more often has no older pages.
 */
const KEEP_MS: number = 90 * DAY_MS;

export class SharedTags {
  /** Hands on the last revalidations, and closes the node if it is the adapter's own. */
  readonly close: () => Promise<void>;
  readonly #own: Pick<CacheHandler, "updateTags">;
  readonly #map: ReplicatedMap<RevalidatedTag>;
  readonly #updates = new Set<Promise<unknown>>();
  readonly #ready: Promise<void>;
  #isReady = false;

  /**
   * @param own the cache of this instance
   * @param early returns what that cache has revalidated by itself; it is called before the cache gets anything of other instances
   */
  constructor(
    program: ProgramNode,
    key: string,
    own: Pick<CacheHandler, "updateTags">,
    early: () => readonly Revalidation[] = () => [],
  ) {
    const name = `${key} tags`;
    this.#own = own;
    this.#map = program.node.map<RevalidatedTag>(name);
    this.#map.watch(({ value, isLocal }) => {
      if (this.#isReady && !isLocal && value !== undefined) this.#apply(value.tag, value.durations);
    });
    this.#ready = this.#catchUp(early, unsentReporter(program, name));
    // It rejects if the node does not start, which the node reports by itself.
    this.#ready.catch(() => {});
    this.close = endWithNode(
      program,
      name,
      async () => {
        await Promise.allSettled(this.#updates);
        await this.#map.close();
      },
      { hasWork: () => this.#updates.size > 0 },
    );
  }

  /** Resolves when the cache of this instance has the tags that others have revalidated before. */
  ready(): Promise<void> {
    return this.#ready;
  }

  /**
   * Resolves when all instances that answer have the revalidation.
   * @throws HearsayError `ERR_QUEUE_FULL` if there are too many tags, `ERR_TIMEOUT` if another instance has no room for them,
   *   `ERR_STATE` if the node does not run
   */
  async update(tags: string[], durations?: TagDurations): Promise<void> {
    for (const tag of tags) this.#apply(tag, durations);
    await this.#share({ tags, durations });
  }

  /**
   * Waits for nothing after the map: until Next.js has the handler, its revalidations would bypass
   * the adapter again.
   */
  async #catchUp(
    early: () => readonly Revalidation[],
    report: (error: unknown) => void,
  ): Promise<void> {
    await this.#map.ready();
    for (const revalidation of early()) this.#share(revalidation).catch(report);
    for (const { tag, durations } of this.#map.values()) this.#apply(tag, durations);
    this.#isReady = true;
  }

  #share({ tags, durations: given }: Revalidation): Promise<unknown> {
    const durations = plainDurations(given);
    const id = randomUUID();
    const kind = durations === undefined ? { id } : { id, durations };
    const options = { ttlMs: KEEP_MS, copies: "all" } as const;
    const update = Promise.all(
      tags.map((tag) => this.#map.set(keyOf(tag, durations), { ...kind, tag }, options)),
    );
    this.#updates.add(update);
    return update.finally(() => this.#updates.delete(update));
  }

  /**
   * Next.js keeps one time of expiry for each tag, so the deadline of a stale tag undoes an earlier expiry. The map has no order, and
   * this instance may not have made its entries anew yet. So a tag that has expired gets no deadline here, and neither does a tag
   * whose deadline may have passed before this instance started. It expires at once instead, unless the deadline is too far to matter.
   */
  #apply(tag: string, given: TagDurations | undefined): void {
    let durations = plainDurations(given);
    const expire = durations?.expire;
    if (expire !== undefined && (!this.#isReady || this.#map.has(keyOf(tag, undefined)))) {
      durations = 1000 * expire > KEEP_MS ? {} : undefined;
    }
    void this.#own.updateTags([tag], durations);
  }
}

/** Tags can be longer than keys. An expiry has a key of its own, so that no gentler revalidation replaces it. */
function keyOf(tag: string, durations: TagDurations | undefined): string {
  const kind = durations === undefined ? "expired" : "stale";
  return createHash("sha256").update(`${kind} ${tag}`).digest("base64url");
}

/** `{ expire: 0 }` is an expiry. JSON has no `Infinity`, which means the same as no `expire`. */
function plainDurations(durations: TagDurations | undefined): TagDurations | undefined {
  if (durations === undefined) return undefined;
  const { expire = Infinity } = durations;
  if (expire <= 0) return undefined;
  return Number.isFinite(expire) ? { expire } : {};
}
