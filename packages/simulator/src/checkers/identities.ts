/**
 * Checks what nodes report about the identity of other nodes. Only a node itself may determine its
 * incarnation, address and tags.
 * @module
 */
import type { MembershipEvent, MemberView } from "../../../hearsay/src/gossip/swim/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { WorldEvent } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

/** Checks that no node reports an incarnation that the member never had. */
export class Incarnations implements Checker {
  readonly name = "incarnations";
  looks = 0;
  #cluster: Cluster | undefined;
  /** The highest incarnation of each node, across all of its restarts. */
  readonly #highest = new Map<string, number>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  step(node: string): string | undefined {
    this.#learn(node);
    return undefined;
  }

  event({ node, event }: WorldEvent): string | undefined {
    // The node may already have raised its own incarnation during the current step.
    this.#learn(node);
    const { type, member } = event as MembershipEvent;
    // The event for a broken link also has a `member` field, but that field holds only a name.
    if (typeof member !== "object" || type === "conflict") return undefined;
    const highest = this.#highest.get(member.name);
    if (highest === undefined) return `reports the member ${member.name}, which never existed`;
    this.looks++;
    if (member.incarnation <= highest) return undefined;
    return `reports ${member.name} with incarnation ${member.incarnation}, but its highest incarnation is ${highest}`;
  }

  #learn(node: string): void {
    const cluster = this.#cluster as Cluster;
    if (!cluster.world.isAlive(node)) return;
    const { incarnation } = cluster.membership(node);
    const name = cluster.memberNameOf(node);
    if (incarnation > (this.#highest.get(name) ?? -1)) this.#highest.set(name, incarnation);
  }
}

/** Checks that all nodes see the same address and tags for one incarnation of a member. */
export class Metadata implements Checker {
  readonly name = "metadata";
  looks = 0;
  #cluster: Cluster | undefined;
  /** The first report of a member's address and tags, keyed by name and incarnation. */
  readonly #reported = new Map<string, string>();
  /** The highest reported incarnation of each name. */
  readonly #highest = new Map<string, number>();
  /**
   * The highest incarnation that each name may have used twice. A node reuses incarnations if it
   * restarts within the same second, or after its clock was set back.
   */
  readonly #reusedUpTo = new Map<string, number>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  event({ event }: WorldEvent): string | undefined {
    const { type, member, reason } = event as MembershipEvent;
    // Skip other events, because a member can be suspected or declared dead under an incarnation
    // whose address and tags are not yet known.
    if (type !== "join" && type !== "alive" && type !== "update") return undefined;
    const { name, incarnation } = member;
    const highest = this.#highest.get(name) ?? -1;
    if (reason.type === "started" && incarnation <= highest) this.#reusedUpTo.set(name, highest);
    this.#highest.set(name, Math.max(highest, incarnation));
    this.looks++;
    const key = `${name} ${incarnation}`;
    const [reported, is] = [this.#reported.get(key), describe(member)];
    if (reported === undefined) this.#reported.set(key, is);
    if (reported === undefined || reported === is) return undefined;
    if (incarnation <= (this.#reusedUpTo.get(name) ?? -1) || this.#isShared(name)) return undefined;
    return `sees incarnation ${incarnation} of ${name} ${is}, but another node sees it ${reported}`;
  }

  /** Whether two nodes use this name, in which case their histories may differ. */
  #isShared(name: string): boolean {
    const cluster = this.#cluster as Cluster;
    return cluster.world.names.filter((node) => cluster.memberNameOf(node) === name).length > 1;
  }
}

/**
 * Checks that a running node sees itself as alive, or as left if it has left, and that its
 * incarnation never decreases.
 */
export class Selves implements Checker {
  readonly name = "selves";
  looks = 0;
  #cluster: Cluster | undefined;
  readonly #incarnations = new Map<string, number>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  started(node: string): void {
    this.#incarnations.delete(node);
  }

  step(node: string): string | undefined {
    const cluster = this.#cluster as Cluster;
    if (!cluster.world.isAlive(node)) return undefined;
    this.looks++;
    const { state, incarnation } = cluster.membership(node);
    const before = this.#incarnations.get(node) ?? 0;
    this.#incarnations.set(node, incarnation);
    if (state === "suspect" || state === "dead") return `considers itself ${state}`;
    if (incarnation < before) return `has incarnation ${incarnation} after ${before}`;
    return undefined;
  }
}

function describe({ address, tags }: MemberView): string {
  const sorted = [...tags].map(([key, value]) => ` ${key}=${value}`).toSorted();
  return `at ${address}${sorted.join("")}`;
}
