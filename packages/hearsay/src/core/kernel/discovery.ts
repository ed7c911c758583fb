/**
 * The contract of a discovery provider, which lists the instances of a program.
 * @see docs/discovery.md
 * @module
 */
import type { Address } from "./address.ts";
import type { Instant } from "./time.ts";
import type { AbortSignalLike } from "./waiting.ts";

/** Describes the node that queries a discovery provider. */
export interface DiscoveryQuery {
  /** The name of the node. */
  readonly name: string;
  /** The `ip:port` at which other nodes reach the node. */
  readonly address: string;
  /** The node's option `cluster`. */
  readonly cluster: string | undefined;
  /**
   * How long a registry must list the node. The node queries again well before this time expires.
   */
  readonly ttlMs: number;
  /** Set if the node needs only this many instances, and no reports of exits. @internal */
  readonly enough?: number;
  /**
   * The paging state, which is used together with `enough`. The provider lists the instances from
   * the cursor `from`, or from the start. If more instances may follow, the provider sets `next` to
   * their cursor. A cursor does not expire.
   * @internal
   */
  readonly page?: { readonly from: string | undefined; next?: string | undefined };
  /** Aborts when the node stops waiting for the answer. */
  readonly signal: AbortSignalLike;
}

/** An answer of a provider that lists every instance. */
export interface InstanceListing {
  readonly askedAt: Instant;
  /**
   * The list includes every instance that started before this time. Providers other than registries
   * lag behind.
   */
  readonly asOf: Instant;
  readonly hasSelf: boolean;
  /**
   * See `Discovery.isExact`. It is false while the list contains a member under a different
   * address.
   */
  readonly isExact?: boolean;
  /** The addresses of the other instances, without additional addresses of members. */
  readonly addresses: readonly Address[];
  /** The addresses at which the latest connection attempt failed immediately. */
  readonly refusing: readonly Address[];
  /** See `Discovery.overdue`. */
  readonly overdue: readonly Address[];
}

/**
 * A discovery provider, which lists the addresses of instances. A node queries its provider twice a
 * second while it starts, and every few seconds afterwards.
 */
export interface Discovery {
  /** The name of the provider in error messages, such as `the DNS name app.internal`. */
  readonly name: string;
  /**
   * Whether `find` registers the caller before it lists the instances. If two instances start at
   * once, at least one then finds the other, so a node that finds only itself need not wait.
   * @default false
   */
  readonly isRegistry?: boolean;
  /**
   * Whether `find` lists every running instance, including instances that are not ready. If so, a
   * ring with a quorum policy is bootstrapped or recovered only when every listed instance has
   * answered.
   * @default false
   */
  readonly listsAll?: boolean;
  /**
   * Whether all instances read the same list, and a paused or partitioned instance stays on that
   * list.
   * @internal
   */
  readonly isExact?: boolean;
  /**
   * Returns the `host[:port]` of each instance, with or without the caller. An empty list means
   * that there are no instances. If the provider cannot tell, it must reject with an error that
   * says what to do.
   */
  find(query: DiscoveryQuery): readonly string[] | PromiseLike<readonly string[]>;
  /**
   * For a registry: lists the instances as `find` does, without registering the caller. A node on a
   * host with several networks calls it before it starts, to choose its address.
   */
  peek?(query: DiscoveryQuery): readonly string[] | PromiseLike<readonly string[]>;
  /**
   * Returns the `host[:port]` of instances that may still be running, but that the latest `find`
   * omitted because the platform has given up on them, such as pods past their deletion deadline.
   * These instances do not delay `node.ready()`, but a ring with an explicit policy waits for them.
   */
  overdue?(): readonly string[];
  /**
   * Describes this process in at most 160 bytes, for `hasExited` on other instances. If it returns
   * `undefined`, the node calls it once more, just before the node is ready.
   */
  describeProcess?(): string | undefined;
  /**
   * Whether the process with this description has certainly exited. If so, its locks pass to other
   * instances immediately, so a wrong `true` breaks mutual exclusion. Return false when in doubt:
   * for a process that is unreachable or merely unlisted, and for a description in another
   * provider's format. After a connection to the process closes, the node calls this method
   * repeatedly, at first within milliseconds.
   */
  hasExited?(
    description: string,
    options: Pick<DiscoveryQuery, "signal">,
  ): boolean | PromiseLike<boolean>;
  /** Called when the node shuts down, so that a registry can remove the node's entry. */
  withdraw?(query: DiscoveryQuery): void | PromiseLike<void>;
}
