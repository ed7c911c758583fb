/**
 * The contract of a discovery provider, which lists the instances of a program.
 * @see docs/discovery.md
 * @module
 */
import type { Address } from "./address.ts";
import type { Instant } from "./time.ts";
import type { AbortSignalLike } from "./waiting.ts";

/** The node that asks a provider. */
export interface DiscoveryQuery {
  /** The name of the node. */
  readonly name: string;
  /** `ip:port` at which others reach it. */
  readonly address: string;
  /** Its option `cluster`. */
  readonly cluster: string | undefined;
  /** How long a registry must list the node. The node asks again well before. */
  readonly ttlMs: number;
  /** Aborts when the node no longer waits for the answer. */
  readonly signal: AbortSignalLike;
}

/** An answer of a provider that lists every instance. @internal */
export interface InstanceListing {
  readonly askedAt: Instant;
  /** It has every instance that started before this time. Providers other than registries lag. */
  readonly asOf: Instant;
  readonly hasSelf: boolean;
  /** The other instances, without second addresses of members. */
  readonly addresses: readonly Address[];
  /** Those at which the latest connection failed at once. */
  readonly refusing: readonly Address[];
  /** See `Discovery.overdue`. */
  readonly overdue: readonly Address[];
}

/** A provider of addresses. A node asks it twice a second while it starts, and every few seconds from then on. */
export interface Discovery {
  /** Names it in messages, such as `the DNS name app.internal`. */
  readonly name: string;
  /**
   * Whether `find` registers the caller before it lists. Of two instances that start at once, one
   * then finds the other, so a node that finds only itself need not wait. @default false
   */
  readonly isRegistry?: boolean;
  /**
   * Whether `find` lists every running instance, also those that are not ready. A ring with a quorum
   * policy is then bootstrapped or recovered only when every listed instance has answered.
   * @default false
   */
  readonly listsAll?: boolean;
  /**
   * `host[:port]` of the instances, with or without the asker. An empty list means that there are none. If the provider cannot know,
   * it rejects with an error that says what to do.
   */
  find(query: DiscoveryQuery): readonly string[] | PromiseLike<readonly string[]>;
  /**
   * For a registry: lists the instances as `find` does, without registering the caller. A node on a
   * host with several networks calls it before it starts, to choose its address.
   */
  peek?(query: DiscoveryQuery): readonly string[] | PromiseLike<readonly string[]>;
  /**
   * `host[:port]` of instances that the latest `find` omitted because the platform has given them up,
   * although they may still run, such as pods past their deletion deadline. They do not delay
   * `node.ready()`, but a ring with an explicit policy waits for them.
   */
  overdue?(): readonly string[];
  /**
   * Describes this process in at most 160 bytes, so that `hasExited` of another instance can judge
   * it. While it returns `undefined`, the node calls it once more, just before it is ready.
   */
  describeProcess?(): string | undefined;
  /**
   * Whether the process with this description has certainly exited. Its locks then pass to others
   * at once, so a wrong `true` breaks mutual exclusion. Return false when in doubt: for a process
   * that is unreachable or merely unlisted, and for a description in another provider's format.
   * After a link to the process has ended, the node calls this repeatedly, at first within ms.
   */
  hasExited?(
    description: string,
    options: Pick<DiscoveryQuery, "signal">,
  ): boolean | PromiseLike<boolean>;
  /** The node ends: a registry removes its entry. */
  withdraw?(query: DiscoveryQuery): void | PromiseLike<void>;
}
