/**
 * Verifies that a replica is complete, for a backup or for a list of sessions. A replica cannot
 * know which writes it has missed, so it asks the sources of those writes:
 *
 * - An in-memory map pulls from every other replica, and must not refuse any row while it does so.
 * - A durable map polls the database.
 *
 * @module
 */
import { HearsayError, SECOND_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { KIND_NAMES, storeNameOf } from "../../../gossip/maps/protocol/index.ts";
import type { MapStore, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { describeKind, partialError } from "../../../gossip/maps/api/map-reports.ts";
import type { ReplicaChecks } from "../../../gossip/maps/api/map-backend.ts";
import type { BackendProvider } from "./backend-provider.ts";
import { Pull } from "./pull.ts";
import type { AntiEntropy } from "../../../gossip/anti-entropy/index.ts";
import type { Membership } from "../../../gossip/swim/index.ts";
import type { OpenMap } from "../../../gossip/maps/api/open-maps.ts";

export interface ReplicaChecksDependencies {
  readonly backends: Pick<BackendProvider, "pollDatabase" | "isCaughtUp" | "foreignReplicas">;
  readonly host: NodeMapHost;
  /** Returns the replicas that were declared dead but may still be running. */
  separated?(store: string): readonly string[];
  /** Called while an export pulls from all replicas. The count includes this node. */
  pulling?(map: string, replicas: number): void;
}

/**
 * This is shorter than the 15 s for which the command line waits for an agent, so that the user
 * learns the reason for a timeout.
 */
const TIMEOUT_MS = 12 * SECOND_MS;
const POLL_MS = 10;
/** The maximum number of pulls in flight. Each pull needs a connection. */
const PULLS_AT_ONCE = 32;
const NAMED_REPLICAS = 5;
const MISSING_ADVICE = "To export without the missing writes, use --allow-missing-replicas";

export function replicaChecks(
  dependencies: ReplicaChecksDependencies,
  open: () => OpenMap,
): ReplicaChecks {
  return {
    loaded(options) {
      const { ready, blocked, backend } = open();
      const isPartial = backend.store?.search.gap === "full" && !backend.store.isSynchronized;
      const latches = ready.isSettled && !isPartial ? [ready] : [blocked, ready];
      return Promise.race(latches.map((latch) => latch.wait(options)));
    },
    writable: (isStalled) => new Verification(dependencies, open()).writable(isStalled),
    complete: (allowsMissing) => new Verification(dependencies, open(), allowsMissing).complete(),
    async catchUp(replica) {
      const check = new Verification(dependencies, open());
      const replicas =
        replica === undefined ? dependencies.host.replicasOf(open().store) : [replica];
      return (await Promise.all(replicas.map((name) => check.catchUp(name)))).every(Boolean);
    },
    migratingKeys() {
      const { backend, store } = open();
      return [...((backend.table && dependencies.host.store(store)?.keys()) ?? [])];
    },
  };
}

/**
 * Returns the lost replicas of a store, except those whose process is known to have exited and
 * those that an operator has removed.
 */
export function separatedReplicas(
  { antiEntropy, membership }: { antiEntropy: AntiEntropy | undefined; membership: Membership },
  store: string,
  now: Instant,
): string[] {
  return (antiEntropy?.lostReplicas(store, now) ?? []).filter((name) => {
    const { lost, history = [] } = membership.explain(name, now) ?? {};
    return lost !== undefined && history.at(-1)?.reason.type !== "exited";
  });
}

class Verification {
  readonly #dependencies: ReplicaChecksDependencies;
  readonly #open: OpenMap;
  readonly #name: string;
  readonly #since: Instant;
  readonly #allowsMissing: boolean;
  /** The replicas whose writes may be missing. It is set only if this replica may be incomplete. */
  #missing: string[] | undefined;

  constructor(dependencies: ReplicaChecksDependencies, open: OpenMap, allowsMissing = false) {
    this.#allowsMissing = allowsMissing;
    this.#dependencies = dependencies;
    this.#open = open;
    this.#name = JSON.stringify(open.shared.name);
    this.#since = dependencies.host.now();
  }

  /** A durable map has a store only while it migrates. */
  get #store(): MapStore | undefined {
    return this.#dependencies.host.store(this.#open.store);
  }

  get #separated(): readonly string[] {
    return this.#dependencies.separated?.(this.#open.store) ?? [];
  }

  get #isLate(): boolean {
    return this.#dependencies.host.now() - this.#since >= TIMEOUT_MS;
  }

  async writable(isStalled?: () => boolean): Promise<readonly string[]> {
    await this.#load(isStalled);
    if (this.#open.backend.table !== undefined) return [];
    this.#checkKind();
    return this.#separated;
  }

  async complete(): Promise<readonly string[] | undefined> {
    const { backend } = this.#open;
    await this.#load();
    await this.#checkFirstCopy();
    await this.#pullAll();
    if (backend.table !== undefined) await this.#pollDatabase();
    // Check again, because a map that was closed in the meantime looks empty.
    await this.#checkFirstCopy();
    this.#checkRefusal();
    this.#checkDeparted();
    this.#open.refusal = undefined;
    return this.#missing;
  }

  async catchUp(replica: string): Promise<boolean> {
    const pull = new Pull(this.#dependencies.host, this.#open.store, replica);
    for (let store; (store = this.#store) !== undefined;) {
      // After a partition, a replica may already answer shortly before the directory lists it
      // again.
      if (this.#dependencies.host.replicasOf(this.#open.store).includes(replica))
        pull.advance(store);
      else if (pull.hasBegun) return false;
      if (pull.isDone) break;
      await this.#pause(() => this.#lateError([replica]));
    }
    return true;
  }

  async #checkFirstCopy(): Promise<void> {
    await this.#open.shared.ready({ complete: true }).catch((error: HearsayError) => {
      if (error.code !== "ERR_SEPARATED") throw error;
      this.#miss([], error);
    });
  }

  /**
   * Records replicas whose writes this replica may lack, or throws if the caller does not allow
   * that.
   */
  #miss(replicas: readonly string[], { code, message }: HearsayError): void {
    if (!this.#allowsMissing) throw new HearsayError(code, `${message}. ${MISSING_ADVICE}`);
    this.#missing = [...new Set([...(this.#missing ?? []), ...replicas])].toSorted();
  }

  async #load(isStalled?: () => boolean): Promise<void> {
    const { ready, backend } = this.#open;
    while (!ready.isSettled || this.#store?.isLoading === true) {
      if (backend.table === undefined && isStalled?.() === true) return;
      await this.#pause(() => {
        if (backend.table !== undefined) return this.#databaseError();
        const message = `${this.#name} is still loading after ${TIMEOUT_MS} ms. Check that all members are reachable, and try again`;
        return new HearsayError("ERR_TIMEOUT", message);
      });
    }
    await ready.wait();
  }

  async #pullAll(): Promise<void> {
    const { host } = this.#dependencies;
    const name = this.#open.store;
    const refusals = this.#store?.map.refusals;
    const pulls = new Map<string, Pull>();
    for (let store; (store = this.#store) !== undefined;) {
      if (store.map.isFull || store.budget.shortage !== undefined)
        throw partialError(this.#open.shared.name, "full");
      if (store.map.refusals !== refusals) {
        const message = `${this.#name} is incomplete because this node refuses rows of another replica. Its statistics of dropped messages have the reason`;
        throw new HearsayError("ERR_SEPARATED", message);
      }
      this.#checkRefusal();
      this.#checkKind();
      this.#checkSeparated();
      const replicas = host.replicasOf(name);
      this.#dependencies.pulling?.(this.#open.shared.name, replicas.length + 1);
      const listed = new Set(replicas);
      // Start over if a pending replica has closed, because it may have transferred its rows to a
      // replica that has already answered.
      if ([...pulls].some(([replica, { isDone }]) => !isDone && !listed.has(replica)))
        pulls.clear();
      for (const replica of replicas)
        if (!pulls.has(replica)) pulls.set(replica, new Pull(host, name, replica));
      const pending = [...pulls].filter(([, { isDone }]) => !isDone);
      if (pending.length === 0) return;
      for (const [, pull] of pending.slice(0, PULLS_AT_ONCE)) pull.advance(store);
      if (this.#isLate) {
        const late = pending.flatMap(([replica, { isDone }]) => (isDone ? [] : replica));
        if (late.length > 0) this.#miss(late, this.#lateError(late));
        return;
      }
      await this.#sleep();
    }
  }

  async #pollDatabase(): Promise<void> {
    const { backends } = this.#dependencies;
    backends.pollDatabase();
    do await this.#pause(() => this.#databaseError());
    while (!backends.isCaughtUp(this.#open.store));
    const names = backends.foreignReplicas(this.#open.store);
    if (names.length === 0) return;
    const message = `${this.#name} lacks the writes of members that have another cluster name or schema than this node, and so use other rows of the database: ${namesOf(names)}. Give all members the same --cluster and --database-schema`;
    this.#miss(names, new HearsayError("ERR_OPTION", message));
  }

  #checkRefusal(): void {
    const { refusal } = this.#open;
    if (refusal !== undefined && refusal.at >= this.#since) throw refusal.error;
  }

  /**
   * Throws if this node has refused a value as too large, and the replica with that value may have
   * left. The remaining replicas may all have this node's limits, and so lack the same value.
   */
  #checkDeparted(): void {
    const { refusal, store } = this.#open;
    if (refusal?.error.code !== "ERR_MESSAGE_TOO_LARGE") return;
    const replicas = this.#dependencies.host.replicasOf(store);
    if (replicas.some((name) => !refusal.replicas.includes(name))) return;
    if (replicas.length > 0 && replicas.length === refusal.replicas.length) return;
    const message = `${refusal.error.message}. The replica with that key may have exited; if the key is gone, start another replica or restart this node`;
    throw new HearsayError(refusal.error.code, message);
  }

  #checkKind(): void {
    const { host } = this.#dependencies;
    const { store, shared } = this.#open;
    for (const kind of Object.values(KIND_NAMES)) {
      const other = storeNameOf(kind, shared.name);
      if (other === store || host.replicasOf(other).length === 0) continue;
      if (host.otherReplicas(other) === "idle") continue;
      const message = `another node shares ${this.#name} as ${describeKind(kind)}, so this node has none of its keys. Open it as the same kind on all nodes`;
      throw new HearsayError("ERR_KIND", message);
    }
  }

  #checkSeparated(): void {
    const names = this.#separated;
    if (names.length === 0) return;
    const message = `${this.#name} has replicas that this node cannot reach, and that may still accept writes: ${namesOf(names)}. Repair the network, or remove each crashed member with \`hearsay force-leave\``;
    this.#miss(names, new HearsayError("ERR_SEPARATED", message));
  }

  #lateError(replicas: readonly string[]): HearsayError {
    const message = `${this.#name} may be incomplete because this node could not catch up with ${namesOf(replicas)} within ${TIMEOUT_MS} ms. Check that those replicas are reachable and not blocked, and try again`;
    return new HearsayError("ERR_TIMEOUT", message);
  }

  #databaseError(): HearsayError {
    const message = `${this.#name} has not caught up with the database within ${TIMEOUT_MS} ms. Check the database and this node's log, and try again`;
    return Object.assign(new HearsayError("ERR_DATABASE", message), { mayHaveRun: false });
  }

  async #pause(timeoutError: () => HearsayError): Promise<void> {
    this.#checkRefusal();
    if (this.#isLate) throw timeoutError();
    await this.#sleep();
  }

  #sleep(): Promise<void> {
    return new Promise((resolve) => this.#dependencies.host.after(POLL_MS, resolve));
  }
}

function namesOf(replicas: readonly string[]): string {
  const more = replicas.length - NAMED_REPLICAS;
  return replicas.slice(0, NAMED_REPLICAS).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
