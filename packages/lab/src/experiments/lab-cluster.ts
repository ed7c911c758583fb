/**
 * A simulated cluster for experiments. It forms on a network without loss, and is observed from
 * outside.
 *
 *     form ──▶ every node knows all others ──▶ settle ──▶ the experiment's packet loss begins
 *
 * The views are tracked through events, because reading all n² entries would take too long.
 * @module
 */
import { Sfc32 } from "hearsay/kernel";
import type { MembershipEvent } from "hearsay";
import type { MembershipOptions } from "hearsay/membership";
import { Cluster } from "hearsay/sim";
import type { World, WorldEvent } from "hearsay/sim";
import { CommandError } from "@hearsay/terminal";
import type { Meter } from "./meter.ts";
import type { ObservedEvent, WatchedCluster } from "./watched-cluster.ts";

export type { ObservedEvent } from "./watched-cluster.ts";

/** The options that all experiments with a cluster share. */
export interface ClusterParameters {
  /** The number of members. */
  readonly n: number;
  /** The probability that a datagram is lost after the cluster has formed. */
  readonly loss: number;
  /** The shortest and the longest latency between two hosts. */
  readonly latencyMs: readonly [least: number, most: number];
  /** The membership options of all nodes. */
  readonly membership: MembershipOptions;
}

/**
 * The default latency is that of a local network, far below the probe timeout. At the default size,
 * a run takes seconds.
 */
export const CLUSTER_DEFAULTS: ClusterParameters = {
  n: 100,
  loss: 0,
  latencyMs: [1, 10],
  membership: {},
};

export const CLUSTER_DOCS = {
  n: "members",
  loss: "probability that a packet is lost, after the cluster has formed",
  latencyMs: "latency between two hosts, random in this range, ms",
} satisfies Partial<Record<keyof ClusterParameters, string>>;

/**
 * The maximum time, in milliseconds, for a simulated cluster to form on a network without loss. A
 * run that takes longer fails. The limit exists only so that a broken run ends.
 */
const MAX_FORMING_MS = 300_000;
/** The time to wait until the joins are no longer gossiped. It is many times what gossip needs. */
const SETTLING_MS = 30_000;

export interface LabOptions extends ClusterParameters {
  readonly seed: number;
  /** A meter that counts every message in every packet. Packets have to be encoded for this. */
  readonly packets?: Meter;
  /** A meter that counts only the bytes of streams. Packets are then passed as objects. */
  readonly streams?: Meter;
}

export class LabCluster implements WatchedCluster {
  readonly cluster: Cluster;
  readonly world: World;
  /** The random number generator for the experiment's own choices, such as which nodes crash. */
  readonly rng: Sfc32;
  /** The time from the start of all nodes until every node knew all other nodes. */
  formedMs = 0;
  readonly #options: LabOptions;
  /** The members that each node knows, excluding the node itself. */
  readonly #views = new Map<string, Set<string>>();
  #seen = 0;
  #listener: ((observed: ObservedEvent) => void) | undefined;

  constructor(options: LabOptions) {
    const { seed, latencyMs, membership, packets, streams } = options;
    const meter = packets ?? streams;
    this.#options = options;
    this.rng = new Sfc32(seed, 0x6c6162);
    this.cluster = new Cluster({
      seed,
      wire: packets === undefined ? "objects" : "bytes",
      ...(meter !== undefined && { envelopes: (node) => meter.envelopes(node) }),
      network: { latencyMs },
      // Member histories do not affect the protocol, and take half of the memory of a large
      // cluster.
      membership: { historyEntries: 0, ...membership },
      // There can be millions of events, so they are counted as they happen and not stored.
      keepEvents: false,
      onEvent: (event) => this.#onEvent(event),
    });
    this.world = this.cluster.world;
  }

  /** Starts all nodes, waits until they know each other, and then sets the packet loss. */
  form(settleMs: number = SETTLING_MS): void {
    const names = Array.from({ length: this.#options.n }, (_, i) => `n${i}`);
    this.cluster.form(names);
    const all = names.length * (names.length - 1);
    if (!this.world.runUntil(() => this.#seen === all, MAX_FORMING_MS)) {
      throw new CommandError(
        `${names.length} nodes have not found each other: ${this.#seen} of ${all} views`,
      );
    }
    this.formedMs = this.world.now;
    this.world.run(settleMs);
    this.world.network.setLoss(this.#options.loss);
  }

  /**
   * Synchronizes the members, so that they all start their probe rounds at the same moments. The
   * first of those rounds starts now.
   */
  alignProbes(intervalMs: number): void {
    const { world, live } = this;
    // After a pause, a node starts its overdue round at once, and times the next round from there.
    // But a node that was paused in the middle of a round first waits for its ack. A second pause
    // therefore follows, which falls between two rounds.
    for (const thenMs of [2.5 * intervalMs, 0]) {
      for (const name of live) world.pause(name);
      world.run(2 * intervalMs);
      for (const name of live) world.resume(name);
      world.run(thenMs);
    }
  }

  get live(): readonly string[] {
    return this.cluster.live;
  }

  comeBack(name: string, via: string): void {
    this.world.restart(name);
    this.cluster.join(name, [via]);
  }

  /** Returns the members that `node` considers alive or suspect, excluding the node itself. */
  view(node: string): ReadonlySet<string> {
    return this.#viewOf(node);
  }

  /** Counts how many of `nodes` consider `about` a member. */
  knowing(about: string, nodes: readonly string[]): number {
    return nodes.reduce((sum, node) => sum + (this.#viewOf(node).has(about) ? 1 : 0), 0);
  }

  /** Calls `listener` for every event about a member. There is only one listener at a time. */
  listen(listener: ((observed: ObservedEvent) => void) | undefined): void {
    this.#listener = listener;
  }

  #onEvent({ at, node, event }: WorldEvent): void {
    // Some other events also have a `member`, but report no membership change.
    if (!("member" in event && "reason" in event)) return;
    const { type, member } = event as MembershipEvent;
    const { name } = member;
    if (name !== node) {
      if (type === "join") this.#add(node, name);
      else if (type === "fail" || type === "leave") this.#remove(node, name);
      // A restarted node knows no members.
    } else if (type === "join") this.#clear(node);
    this.#listener?.({ at, node, about: name, event: event as MembershipEvent });
  }

  #viewOf(node: string): Set<string> {
    let view = this.#views.get(node);
    if (view === undefined) this.#views.set(node, (view = new Set()));
    return view;
  }

  #add(node: string, about: string): void {
    const view = this.#viewOf(node);
    this.#seen -= view.size;
    this.#seen += view.add(about).size;
  }

  #remove(node: string, about: string): void {
    if (this.#viewOf(node).delete(about)) this.#seen--;
  }

  #clear(node: string): void {
    this.#seen -= this.#viewOf(node).size;
    this.#viewOf(node).clear();
  }
}
