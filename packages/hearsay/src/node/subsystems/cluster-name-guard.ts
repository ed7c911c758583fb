/**
 * Lets only one cluster name use the database for leases and ticks. Members with different names
 * use different rows, so a partition between them would give a lock two holders.
 *
 * The name with more members continues, and in a tie the members that have a name. A node counts
 * only live members for its own name, but also unreachable members for the other name, so that a
 * partition cannot make both sides win.
 * @see docs/internals/postgres.md#nodes-without-a-cluster-name
 * @module
 */
import { outnumberedError } from "../../coordination/database/api/cluster-errors.ts";
import { LazyMap, LazySet } from "../../core/kernel/index.ts";
import type { DatabaseServices, NodeEvent } from "../../core/kernel/index.ts";
import type { MemberEvent } from "../../gossip/swim/index.ts";
import type { Subsystem } from "../../runtime/subsystem/subsystem.ts";
import { databaseClusterIn } from "../machine/database-clusters.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

export class ClusterNameGuard implements Subsystem {
  /** The database's leases and ticks. Their calls reject while this node's name is outnumbered. */
  readonly database: Pick<DatabaseServices, "arbiter" | "claimTick">;
  readonly #host: NodeSubsystemHost;
  readonly #cluster: string;
  /** The other live members that have a database and this node's cluster name. */
  readonly #same = new LazySet<string>();
  /** The members that have a database and another cluster name, and may still be running. */
  readonly #others = new LazyMap<string, string>();

  constructor(host: NodeSubsystemHost, database: DatabaseServices, cluster = "") {
    this.#host = host;
    this.#cluster = cluster;
    this.database = {
      arbiter: {
        read: (...args) => this.#refusal() ?? database.arbiter.read(...args),
        swap: (...args) => this.#refusal() ?? database.arbiter.swap(...args),
      },
      claimTick: (...args) => this.#refusal() ?? database.claimTick(...args),
    };
  }

  start(): void {}

  /** Never consumes an event, because the application needs the membership events too. */
  deliver(event: NodeEvent): boolean {
    const { type } = event;
    if (type === "join" || type === "update" || type === "fail" || type === "leave") {
      this.#update(event as MemberEvent);
    }
    return false;
  }

  close(): void {}

  #update({ type, member: { name, meta }, reason, isSelf }: MemberEvent): void {
    if (isSelf === true) return;
    this.#same.delete(name);
    this.#others.delete(name);
    const cluster = databaseClusterIn(meta);
    if (cluster === undefined || type === "leave" || reason.type === "exited") return;
    if (cluster !== this.#cluster) this.#others.set(name, cluster);
    else if (type !== "fail") this.#same.add(name);
  }

  #refusal(): Promise<never> | undefined {
    // Late evidence of an exit causes no event, and neither does `forceLeave` for a member that the
    // failure detector has forgotten.
    const cluster = this.#host.running?.agreement.cluster;
    for (const name of this.#others.keys()) {
      if (cluster?.is(name, "stopped")) this.#others.delete(name);
    }
    const lead = 1 + this.#same.size - this.#others.size;
    if (lead > 0 || (lead === 0 && this.#cluster !== "")) return undefined;
    const [member, theirs] = this.#others.entries().next().value as [string, string];
    return Promise.reject(outnumberedError(member, this.#cluster, theirs));
  }
}
