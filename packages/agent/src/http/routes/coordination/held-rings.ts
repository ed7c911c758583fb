/**
 * The rings that API clients use, and the query parameters for ring options.
 * @module
 */
import type { HearsayNode, Ring, RingOptions, RingPolicy } from "hearsay";
import * as z from "zod";
import { ApiError } from "../../server/errors.ts";
import { isReservedName } from "../../server/roles.ts";

export type RingNode = Pick<HearsayNode, "name" | "rings" | "openRings">;

const policy = z
  .string()
  .regex(
    /^(?:all|majority|oldest|none|quorum:\d+)$/u,
    "majority, oldest, none, all, or a number as in quorum:3",
  )
  .optional()
  .describe("which side of a partition keeps working: majority, oldest, none, all or quorum:3");

const tags = z
  .string()
  .regex(/^[^=,]+=[^,]*(?:,[^=,]+=[^,]*)*$/u, "tags as in role=worker,zone=a")
  .optional()
  .describe("only members with these tags take part: role=worker,zone=a");

export const RING_QUERY = {
  policy,
  tags,
  weightTag: z.string().optional().describe("the tag that holds a member's weight"),
};

export type RingQuery = { readonly [K in keyof typeof RING_QUERY]?: string | undefined };

/**
 * Converts query parameters to ring options. If the query has no options, an open ring keeps its
 * current options.
 */
export function ringOptionsOf(query: RingQuery): RingOptions {
  const pairs = query.tags?.split(",").map((pair) => pair.split(/=(.*)/su, 2));
  return {
    ...(query.policy !== undefined && { policy: policyOf(query.policy) }),
    ...(pairs !== undefined && { tags: Object.fromEntries(pairs) as Record<string, string> }),
    ...(query.weightTag !== undefined && { weightTag: query.weightTag }),
  };
}

/** @param text a string that `RING_QUERY.policy` accepts */
export function policyOf(text: string): RingPolicy {
  const [word, count] = text.split(":");
  return count === undefined ? (word as RingPolicy) : { quorum: Number(count) };
}

/**
 * Rejects reserved names, because the library's internal requests and rings can modify maps and
 * jobs.
 * @throws ApiError `ERR_QUERY`
 */
export function checkPublicName(name: string): void {
  if (!isReservedName(name)) return;
  const got = JSON.stringify(name);
  throw new ApiError("ERR_QUERY", `expected a name that does not begin with hearsay., got ${got}`);
}

export class HeldRings {
  readonly #node: RingNode;
  /** The number of clients that hold each ring, by ring name. */
  readonly #clients = new Map<string, number>();

  constructor(node: RingNode) {
    this.#node = node;
  }

  /**
   * Keeps a ring open until `release` is called. The caller must call `release` exactly once.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  hold(
    name: string,
    options: RingOptions,
    isForLocks = false,
  ): { readonly ring: Ring; release(): void } {
    checkPublicName(name);
    const { openRings } = this.#node;
    const ring = openRings.acquire(name, options, isForLocks);
    this.#clients.set(name, (this.#clients.get(name) ?? 0) + 1);
    const release = (): void => {
      const left = (this.#clients.get(name) ?? 0) - 1;
      if (left > 0) this.#clients.set(name, left);
      else this.#clients.delete(name);
      openRings.release(ring);
    };
    return { ring, release };
  }

  /**
   * Like `hold`, but for a job or a lock. The policy never defaults to `all`, because that policy
   * cannot guarantee a single holder during a partition.
   */
  holdExclusive(name: string, query: RingQuery, isForLocks = false): ReturnType<HeldRings["hold"]> {
    const asked = ringOptionsOf(query);
    const open = this.#node.openRings.find(name)?.options;
    if (open?.isStrict === true && Object.keys(asked).length === 0) return this.hold(name, {});
    const inherited = open?.isStrict === true ? open.policy : this.#exclusivePolicy(name);
    return this.hold(name, { policy: inherited, ...asked }, isForLocks);
  }

  /**
   * Opens a ring for `once`. The ring stays open until `close`, because its members must remember
   * the claimed keys. A ring that is already open keeps its options; a new ring uses the database,
   * or else `majority`.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  openForOnce(name: string, query: RingQuery): Ring {
    checkPublicName(name);
    const { openRings } = this.#node;
    const asked = ringOptionsOf(query);
    const isOpen = openRings.find(name) !== undefined;
    return openRings.open(name, isOpen ? asked : { policy: this.#exclusivePolicy(name), ...asked });
  }

  /** @throws ApiError `ERR_NOT_FOUND`, `ERR_IN_USE` */
  close(name: string): void {
    const ring = this.#node.openRings.find(name);
    const shown = JSON.stringify(name);
    if (ring === undefined)
      throw new ApiError("ERR_NOT_FOUND", `no ring ${shown} is open on this agent`);
    if (this.#clients.has(name)) {
      throw new ApiError(
        "ERR_IN_USE",
        `a client is holding ring ${shown} open; disconnect that client first`,
      );
    }
    ring.close();
  }

  #exclusivePolicy(name: string): RingPolicy {
    return this.#node.openRings.inheritedPolicy(name) ?? "majority";
  }
}
