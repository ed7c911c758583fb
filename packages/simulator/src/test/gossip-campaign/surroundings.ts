/**
 * What surrounds the processes of a history: the machines, the list in which nodes find each other,
 * and the addresses of former nodes.
 * @module
 */
import { GossipNode } from "../../../../hearsay/src/entry/gossip.ts";
import type { GossipOptions } from "../../../../hearsay/src/entry/gossip.ts";
import { around } from "../../network/place.ts";
import { VirtualCluster } from "../../programs/index.ts";
import { PagedList } from "../paged-list.ts";
import type { Run } from "./history.ts";
import type { GossipPlan } from "./plan.ts";

/** The time from the exit of a process to the deletion of its machine. */
const DELETION_MS = 2000;
/** A router reports an unreachable host immediately, and ARP gives up after 3 s. */
const UNREACHABLE_MS = [1, 1, 3000];

/** The class of the nodes under test, which may be from another release. */
export type Release = typeof GossipNode;

export class Surroundings {
  readonly cluster: VirtualCluster;
  readonly seeds: string[] = [];
  /** The machine of each node name. The name of an unnamed node is its address. */
  readonly machines: Map<string, string> = new Map();
  readonly #plan: GossipPlan;
  readonly #release: Release;
  readonly #list: PagedList;
  /** For each machine without a process, a function that cancels or undoes its deletion. */
  readonly #deletions = new Map<string, () => void>();
  readonly #listedAhead = new Set<string>();
  #options: GossipOptions<[]> | undefined;

  constructor(plan: GossipPlan, release: Release = GossipNode) {
    this.#plan = plan;
    this.#release = release;
    this.cluster = new VirtualCluster({
      seed: plan.seed,
      network: { latencyMs: plan.latencyMs },
      // The cluster only starts and stops this node, and both kinds have these methods.
      makeNode: (_, ports) => this.#options && (new release(this.#options, ports) as never),
    });
    this.#list = new PagedList(this.cluster, plan.discovery);
    if (plan.formerAddresses === "unreachable")
      this.cluster.links.answerUnreachable(() => UNREACHABLE_MS[plan.seed % UNREACHABLE_MS.length]);
  }

  /** Lists the first machines and the stale entries, and waits until the list shows them. */
  async prepare(first: readonly string[]): Promise<void> {
    const { seedCount, staleEntries, formerAddresses, discovery } = this.#plan;
    for (let i = 0; i < staleEntries; i++) {
      // These names sort before the names of the nodes, so they fill the first pages.
      const name = `former${i}`;
      this.cluster.createGossip({ name });
      await this.cluster.kill(name);
      if (formerAddresses !== "refusing") this.#block(name);
      this.seeds.push(name);
    }
    this.seeds.push(...first.slice(0, seedCount));
    if (discovery === undefined) return;
    for (const name of this.seeds) {
      this.#list.add(name);
      this.#listedAhead.add(name);
    }
    await this.cluster.sleep(discovery.lagMs);
  }

  /** Prepares a machine for a new process, and returns the run's `listedMs`. Jobs are not listed. */
  enter(name: string): number {
    this.#deletions.get(name)?.();
    this.#deletions.delete(name);
    const [{ discovery }, now] = [this.#plan, this.cluster.now()];
    if (discovery === undefined) return this.seeds.includes(name) ? now : Infinity;
    if (!name.startsWith("n")) return Infinity;
    if (this.#listedAhead.delete(name)) return now;
    this.#list.add(name);
    return now + discovery.lagMs;
  }

  /** Called when a process exits. In half of the crashes, the machine fails with the process. */
  leave(run: Run): void {
    const { cluster } = this;
    this.#list.remove(run.name);
    if (this.#plan.formerAddresses === "refusing") return;
    const remove = (): void => {
      run.silentMs = cluster.now();
      this.#block(run.name);
      this.#deletions.set(run.name, () => cluster.links.unblock(undefined, around(run.name)));
    };
    if (run.wasKilled && cluster.random() < 0.5) remove();
    else this.#deletions.set(run.name, cluster.setTimeout(remove, DELETION_MS));
  }

  createGossip(name: string, zone: string | undefined): GossipNode<[]> {
    const { options, isNamed, discovery } = this.#plan;
    const source = discovery ? { discovery: this.#list.provider } : { seeds: this.seeds };
    this.#options = { ...options, ...source, zone, ...(isNamed && { name }) };
    return isNamed && this.#release === GossipNode
      ? this.cluster.createGossip({ ...this.#options, name })
      : (this.cluster.createNode({ name }) as unknown as GossipNode<[]>);
  }

  /** Unlike a cut, a block outlasts the end of a partition. */
  #block(name: string): void {
    this.cluster.links.block("udp", around(name));
    this.cluster.links.block("tcp", around(name));
  }
}
