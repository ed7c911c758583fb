/**
 * Applies the tag revalidations of any instance to all instances.
 *
 *     updateTags ──▶ this instance
 *                ──▶ map of tags ──▶ live instances, before the call resolves
 *                                ──▶ partitioned and future instances, later
 *
 * With a database, the map is durable, so that the revalidations survive a restart of all instances.
 * An instance without that history cannot tell which of its stored pages were revalidated, so it
 * invalidates them all.
 *
 * The call waits for the live instances, so that the next request gets a fresh page from any of
 * them. Each instance timestamps a revalidation with its own clock when it receives the
 * revalidation, so clock skew does not matter.
 * @module
 */
import { createHash, randomUUID } from "node:crypto";
import type { HearsayError, ReplicatedMap } from "hearsay";
import { CONVERGENCE_MS, DAY_MS } from "hearsay/internal";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { unsentReporter } from "../node/troubles.ts";
import type { CacheHandler, TagDurations } from "./cache-handler.ts";

/**
 * Tags that were revalidated together. Without `durations`, the tags have expired. With
 * `durations`, they are stale.
 */
export interface Revalidation {
  readonly tags: string[];
  readonly durations?: TagDurations | undefined;
}

/** The cache of this instance. */
export interface OwnCache extends Pick<CacheHandler, "updateTags"> {
  /**
   * Returns the revalidations that the cache made without the adapter. It is called before the
   * adapter changes the cache.
   */
  early?(): readonly Revalidation[];
  /** Invalidates all entries that the cache had when the process started. */
  invalidateStored?(): void;
}

/** One revalidated tag, as the map stores it. */
interface RevalidatedTag {
  /** Makes each revalidation of a tag a distinct value. */
  readonly id: string;
  readonly tag: string;
  readonly durations?: TagDurations;
}

/**
 * How long a revalidation is kept. An application that is deployed at least this often has no older
 * cached pages.
 */
const KEEP_MS: number = 90 * DAY_MS;

export class SharedTags {
  /** Flushes the pending revalidations, and closes the node if the adapter created it. */
  readonly close: () => Promise<void>;
  readonly #own: OwnCache;
  readonly #map: ReplicatedMap<RevalidatedTag>;
  readonly #updates = new Set<Promise<unknown>>();
  readonly #ready: Promise<void>;
  readonly #program: ProgramNode;
  readonly #report: (error: unknown) => void;
  /** Repeats, for each key, the write that has failed in a database outage. */
  readonly #retries = new Map<string, () => void>();
  #isClosed = false;
  #isReady = false;

  constructor(program: ProgramNode, key: string, own: OwnCache) {
    const name = `${key} tags`;
    this.#own = own;
    this.#program = program;
    this.#report = unsentReporter(program, name);
    this.#map = program.node.map<RevalidatedTag>(name, { durable: program.node.hasDatabase });
    this.#map.watch(({ value, isLocal }) => {
      if (this.#isReady && !isLocal && value !== undefined) this.#apply(value.tag, value.durations);
    });
    this.#ready = this.#start();
    // The promise rejects if the node fails to start, which the node reports itself.
    this.#ready.catch(() => {});
    this.close = endWithNode(
      program,
      name,
      async () => {
        this.#isClosed = true;
        for (const retry of this.#retries.values()) retry();
        await Promise.allSettled(this.#updates);
        await this.#map.close();
      },
      { hasWork: () => this.#updates.size + this.#retries.size > 0 },
    );
  }

  /** Resolves when this instance's cache has no valid entry that was revalidated earlier. */
  ready(): Promise<void> {
    return this.#ready;
  }

  /**
   * Revalidates tags. Resolves when all reachable instances have received the revalidation.
   * @throws HearsayError `ERR_QUEUE_FULL` if there are too many tags, `ERR_TIMEOUT` if another
   * instance has no capacity for them, `ERR_STATE` if the node is not running, `ERR_DATABASE` if
   * the other instances get the revalidation only after a database outage
   */
  async update(tags: string[], durations?: TagDurations): Promise<void> {
    for (const tag of tags) this.#apply(tag, durations);
    await this.#share({ tags, durations });
  }

  /**
   * Waits for the map, but not through a database outage. Nothing may be awaited after that, because
   * until Next.js has the handler, its new revalidations would bypass the adapter again.
   */
  async #start(): Promise<void> {
    const { hasDatabase } = this.#program.node;
    const loaded = this.#map.ready().then(() => true);
    const isLoaded = await (hasDatabase ? Promise.race([loaded, this.#probe(loaded)]) : loaded);
    for (const revalidation of this.#own.early?.() ?? [])
      this.#share(revalidation).catch(this.#report);
    if (!isLoaded || !hasDatabase) this.#own.invalidateStored?.();
    if (isLoaded) return this.#catchUp();
    // The map never loads if the node closes first.
    loaded.then(() => this.#catchUp()).catch(() => {});
  }

  /**
   * Resolves with `false` if the database fails, and otherwise like `loaded`. A timer cannot tell an
   * outage, because after a crash the map also waits for the registrations of killed instances.
   */
  async #probe(loaded: Promise<boolean>): Promise<boolean> {
    await this.#program.started;
    for (;;) {
      try {
        await this.#map.latest("probe", { timeoutMs: CONVERGENCE_MS });
        return loaded;
      } catch (error) {
        const { code } = error as HearsayError;
        if (code === "ERR_DATABASE") return false;
        if (code !== "ERR_TIMEOUT") return loaded;
      }
    }
  }

  #catchUp(): void {
    for (const { tag, durations } of this.#map.values()) this.#apply(tag, durations);
    this.#isReady = true;
  }

  #share({ tags, durations: given }: Revalidation): Promise<unknown> {
    const durations = plainDurations(given);
    const id = randomUUID();
    const kind = durations === undefined ? { id } : { id, durations };
    return Promise.all(tags.map((tag) => this.#write(keyOf(tag, durations), { ...kind, tag })));
  }

  /** Repeats a write until the database has it, because Next.js never repeats a revalidation. */
  async #write(key: string, value: RevalidatedTag): Promise<void> {
    const update = this.#map.set(key, value, { ttlMs: KEEP_MS, copies: "all" });
    this.#updates.add(update);
    this.#retries.delete(key);
    try {
      await update;
    } catch (error) {
      if ((error as HearsayError).code === "ERR_DATABASE" && !this.#isClosed) {
        const retry = (): void => {
          cancel();
          if (this.#retries.get(key) === retry) this.#write(key, value).catch(this.#report);
        };
        const cancel = this.#program.platform.setTimeout(retry, CONVERGENCE_MS);
        this.#retries.set(key, retry);
      }
      throw error;
    } finally {
      this.#updates.delete(update);
    }
  }

  /**
   * Applies a revalidation to this instance's cache.
   *
   * Next.js keeps only one expiry time per tag, so the deadline of a stale tag would undo an
   * earlier expiry. The map is unordered, and this instance may not have recomputed its entries
   * yet. Therefore no deadline is set for a tag that has already expired, or whose deadline may
   * have passed before this instance started. Such a tag expires immediately instead, unless the
   * deadline is too far away to matter.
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

/**
 * Hashes the tag, because a tag can be longer than a map key. An expiry has its own key, so that a
 * revalidation that only marks the tag as stale cannot overwrite it.
 */
function keyOf(tag: string, durations: TagDurations | undefined): string {
  const kind = durations === undefined ? "expired" : "stale";
  return createHash("sha256").update(`${kind} ${tag}`).digest("base64url");
}

/**
 * Normalizes durations for JSON. `{ expire: 0 }` is an immediate expiry. `Infinity`, which JSON
 * cannot represent, is equivalent to omitting `expire`.
 */
function plainDurations(durations: TagDurations | undefined): TagDurations | undefined {
  if (durations === undefined) return undefined;
  const { expire = Infinity } = durations;
  if (expire <= 0) return undefined;
  return Number.isFinite(expire) ? { expire } : {};
}
