/**
 * Checks what nodes report about the identity of others: only a node itself decides its
 * incarnation, address and tags.
 * @module
 */
import type {
  MembershipEvent,
  MemberView,
} from "../../../hearsay/src/protocols/membership/swim/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { WorldEvent } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

/** No node mentions an incarnation that its owner never had. */
export class Incarnations implements Checker {
  readonly name = "incarnations";
  looks = 0;
  #cluster: Cluster | undefined;
  /** The highest incarnation of each node, over all its runs. */
  readonly #highest = new Map<string, number>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  step(node: string): string | undefined {
    this.#learn(node);
    return undefined;
  }

  event({ node, event }: WorldEvent): string | undefined {
    // During a step, the node itself may have a new incarnation already.
    this.#learn(node);
    const { type, member } = event as MembershipEvent;
    if (member === undefined || type === "conflict") return undefined;
    const highest = this.#highest.get(member.name);
    if (highest === undefined) return `speaks of ${member.name}, who has never been`;
    this.looks++;
    if (member.incarnation <= highest) return undefined;
    return `knows ${member.name} under incarnation ${member.incarnation}, who has never had more than ${highest}`;
  }

  #learn(node: string): void {
    const cluster = this.#cluster as Cluster;
    if (!cluster.world.isAlive(node)) return;
    const { incarnation } = cluster.membership(node);
    const name = cluster.memberNameOf(node);
    if (incarnation > (this.#highest.get(name) ?? -1)) this.#highest.set(name, incarnation);
  }
}

/** For one incarnation, all nodes see the same address and the same tags. */
export class Metadata implements Checker {
  readonly name = "metadata";
  looks = 0;
  #cluster: Cluster | undefined;
  /** What the first node reported, by name and incarnation. */
  readonly #reported = new Map<string, string>();
  /** The highest reported incarnation of each name. */
  readonly #highest = new Map<string, number>();
  /**
   * By name: a node counts from here again, after a start in the same second or with a clock that
   * was set back.
   */
  readonly #reusedUpTo = new Map<string, number>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  event({ event }: WorldEvent): string | undefined {
    const { type, member, reason } = event as MembershipEvent;
    // A member can be accused under an incarnation of which nothing else is known yet.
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
    return `knows ${name} under incarnation ${incarnation} ${is}, another one ${reported}`;
  }

  /** Two nodes with one name have different histories. */
  #isShared(name: string): boolean {
    const cluster = this.#cluster as Cluster;
    return cluster.world.names.filter((node) => cluster.memberNameOf(node) === name).length > 1;
  }
}

/** A running node sees itself alive, or left if it has left. Its incarnation never falls. */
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
    if (state === "suspect" || state === "dead") return `holds itself for ${state}`;
    if (incarnation < before) return `has incarnation ${incarnation} after ${before}`;
    return undefined;
  }
}

function describe({ address, tags }: MemberView): string {
  const sorted = [...tags].map(([key, value]) => ` ${key}=${value}`).toSorted();
  return `at ${address}${sorted.join("")}`;
}
