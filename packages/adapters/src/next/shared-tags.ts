/**
 * Tags that any instance revalidates, at all of them.
 *
 *     updateTags ──▶ this instance
 *                ──▶ map of tags ──▶ every instance sooner or later: also one that starts tomorrow, or is cut off now
 *                ──▶ requests    ──▶ every living instance now; they are waited for, so that the next page is new wherever it is read
 *
 * Each instance counts from the moment when it learns of a revalidation, by its own clock. So clocks may differ.
 * @module
 */
import { createHash, randomUUID } from "node:crypto";
import type { HearsayNode, ReplicatedMap } from "hearsay";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import type { CacheHandler, TagDurations } from "./cache-handler.ts";

/** Tags that were revalidated together. */
interface Revalidation {
  readonly id: string;
  readonly tags: string[];
  readonly durations?: TagDurations;
}

/** One of them, as the map has it. */
interface RevalidatedTag extends Omit<Revalidation, "tags"> {
  readonly tag: string;
}

/** How long an instance may take to confirm. One that is dead or stands still holds up the others no longer. */
const CONFIRM_MS = 1000;
/** Tags in one request: with the longest ones it is well below the limit of a request. */
const MOST_TAGS = 64;
/** An instance that starts later than this after a revalidation does not hear of it. Its pages are younger, if it is deployed more often. */
const KEEP_MS: number = 90 * 86_400_000;

export class SharedTags {
  /** Hands on the last revalidations, and closes the node if it is the adapter's own. */
  readonly close: () => Promise<void>;
  readonly #node: HearsayNode;
  readonly #name: string;
  readonly #own: Pick<CacheHandler, "updateTags">;
  readonly #map: ReplicatedMap<RevalidatedTag>;
  /** By keys of the map: the last revalidation that this instance has counted, as each arrives twice. */
  readonly #counted = new Map<string, string>();
  readonly #updates = new Set<Promise<void>>();

  /** `own` is the cache of this instance. */
  constructor(program: ProgramNode, key: string, own: Pick<CacheHandler, "updateTags">) {
    const { node } = program;
    this.#node = node;
    this.#name = `${key} tags`;
    this.#own = own;
    const unhandle = node.handle<Revalidation>(this.#name, (revalidation) =>
      this.#count(revalidation),
    );
    this.#map = node.map<RevalidatedTag>(this.#name);
    this.#map.watch((change) => {
      if (change.type === "delete") this.#counted.delete(change.key);
      else void this.#count({ ...change.value, tags: [change.value.tag] });
    });
    this.close = endWithNode(program, this.#name, async () => {
      await Promise.allSettled(this.#updates);
      unhandle();
      await this.#map.close();
    });
  }

  /** Resolves when this instance knows the tags that others have revalidated before; without an answer, after three seconds. */
  ready(): Promise<void> {
    return this.#map.ready();
  }

  /**
   * Resolves when all living instances know, or after a second.
   * @throws HearsayError `ERR_QUEUE_FULL` if there are too many tags, `ERR_STATE` if the node does not run
   */
  update(tags: string[], durations?: TagDurations): Promise<void> {
    const update = this.#update(tags, durations);
    this.#updates.add(update);
    return update.finally(() => this.#updates.delete(update));
  }

  async #update(tags: string[], durations?: TagDurations): Promise<void> {
    const id = randomUUID();
    const kind = durations === undefined ? { id } : { id, durations: withoutInfinity(durations) };
    await this.#count({ ...kind, tags });
    const done: Promise<unknown>[] = tags.map((tag) => {
      return this.#map.set(keyOf(tag, durations), { ...kind, tag }, { ttlMs: KEEP_MS });
    });
    for (const { name, state } of this.#node.members()) {
      if (name === this.#node.name || (state !== "alive" && state !== "suspect")) continue;
      for (let at = 0; at < tags.length; at += MOST_TAGS) {
        done.push(this.#tell(name, { ...kind, tags: tags.slice(at, at + MOST_TAGS) }));
      }
    }
    await Promise.all(done);
  }

  async #tell(member: string, revalidation: Revalidation): Promise<void> {
    const options = { timeoutMs: CONFIRM_MS, retry: true };
    try {
      await this.#node.requestTo(member, this.#name, revalidation, options);
    } catch {
      // It runs no Next.js, or it is gone or cut off: then it learns the tags from the map when it is back.
    }
  }

  async #count({ id, tags, durations }: Revalidation): Promise<void> {
    const fresh = tags.filter((tag) => this.#counted.get(keyOf(tag, durations)) !== id);
    if (fresh.length === 0) return;
    for (const tag of fresh) this.#counted.set(keyOf(tag, durations), id);
    await this.#own.updateTags(fresh, durations);
  }
}

/**
 * Tags can be longer than keys. Entries that may be served no more have a key of their own: at the same time, another instance may
 * revalidate the tag more gently, and both must arrive.
 */
function keyOf(tag: string, durations: TagDurations | undefined): string {
  const kind = durations === undefined ? "expired" : "stale";
  return createHash("sha256").update(`${kind} ${tag}`).digest("base64url");
}

/** JSON has no `Infinity`, which means the same as no `expire`. */
function withoutInfinity({ expire }: TagDurations): TagDurations {
  return expire === undefined || !Number.isFinite(expire) ? {} : { expire };
}
