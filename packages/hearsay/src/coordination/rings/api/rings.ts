/**
 * The rings of a node.
 *
 *     join fail leave update ──▶ Rings ── in a microtask ──▶ each ring ──▶ its watchers
 *
 * A state exchange can add a thousand members at once. Reads reflect each new member immediately,
 * while watchers receive a single change for all of them.
 * @module
 */
import { timingOf } from "../../agreement/protocol/index.ts";
import { UPDATE_REQUESTS } from "../../../cluster/requests/protocol/index.ts";
import type { RingsDeclared } from "../../../cluster/directory/index.ts";
import { HearsayError, LazyMap, LazySet } from "../../../core/kernel/index.ts";
import type { DatabaseServices, NodeEvent, Rng } from "../../../core/kernel/index.ts";
import type { MemberEvent, MemberView, MembershipConfig } from "../../../gossip/swim/index.ts";
import type { Groups } from "../../agreement/api/groups.ts";
import type { EventBuffer } from "../../../runtime/events/emitter.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { RowTicks } from "../../agreement/api/row-ticks.ts";
import type { NodeRequests } from "../../../cluster/requests/api/node-requests.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { OwnHalt } from "./ring-context.ts";
import { JoinExchanges } from "./join-exchanges.ts";
import { JoinTime } from "./join-time.ts";
import { KeyWorkers } from "./key-workers.ts";
import { Ring } from "./ring.ts";
import { Rosters } from "./rosters.ts";
import type { RosterParts } from "./rosters.ts";
import {
  arbiterOf,
  checkRingName,
  checkSameRing,
  resolveRingOptions,
} from "../../agreement/api/ring-options.ts";
import type { ResolvedRingOptions, RingOptions } from "../../agreement/api/ring-options.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";
import type { RingView } from "./ring-view.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { CoordinationHost } from "../../agreement/api/coordination-host.ts";
import type { Lasting } from "../../../runtime/events/lasting-troubles.ts";

export interface RingsParts extends RosterParts {
  readonly self: string;
  readonly groups: Groups;
  readonly database: Pick<DatabaseServices, "arbiter" | "claimTick"> | undefined;
  readonly rng: Rng;
  readonly membership: MembershipConfig;
  readonly buffer: EventBuffer;
  /** Returns the node's requests, or `undefined` with the option `requests: false`. */
  readonly requests: () => NodeRequests | undefined;
  /** Called just before a halt is reported. */
  readonly halted: () => void;
}

interface OpenRing {
  readonly ring: Ring;
  users: number;
  /** See `Rings.followed`. */
  router?: Ring;
}

/**
 * The maximum number of open rings of one node. Further rings are rejected with `ERR_QUEUE_FULL`. A
 * program needs only a few rings, so the limit catches a leak.
 */
const MAX_RINGS = 1024;

const MEMBER_CHANGES: ReadonlySet<string> = new Set<string>([
  "join",
  "suspect",
  "alive",
  "fail",
  "leave",
  "update",
]);

export class Rings implements Subsystem {
  /** The agreement groups of maps, which are listed together with the rings. */
  readonly others: LazySet<{ readonly view: RingView | undefined }> = new LazySet();
  readonly self: string;
  readonly host: CoordinationHost;
  readonly clock: Clock;
  readonly groups: Groups;
  readonly rowTicks: RowTicks | undefined;
  readonly buffer: EventBuffer;
  readonly requests: RingsParts["requests"];
  readonly joinTime: JoinTime;
  readonly workers: KeyWorkers = new KeyWorkers(this);
  readonly rosters: Rosters;
  /** A halt is reported after this time, which is longer than an election takes. */
  readonly haltMs: number;
  /**
   * The policy that uses the database as the arbiter, or `undefined` if the node has no database.
   */
  readonly #databasePolicy: RingPolicy | undefined;
  readonly #halted: () => void;
  readonly #openWatchers = new LazyMap<string, () => void>();
  readonly #joinExchanges = new JoinExchanges(this);
  readonly #open = new LazyMap<string, OpenRing>();
  /** The ring of all members, which routes requests whose name has no open ring. */
  #defaultRing: Ring | undefined;
  #members: readonly MemberView[] | undefined;
  /** The rings whose watchers the pending microtask notifies. */
  #stale: Set<Pick<Ring, "refresh">> | undefined;
  /**
   * The error with which the node was stopped. Rings that are opened afterwards end with this
   * error.
   */
  #ended: Error | undefined;

  constructor(parts: RingsParts) {
    const { self, groups, database, rng, membership, buffer, requests, halted } = parts;
    this.self = self;
    this.host = groups.host;
    this.clock = groups.clock;
    this.groups = groups;
    this.rowTicks = database && new RowTicks(groups, database, rng);
    this.#databasePolicy = database && { arbiter: database.arbiter };
    this.buffer = buffer;
    this.requests = requests;
    this.joinTime = new JoinTime(this, membership);
    this.haltMs = 2 * timingOf(membership.probeIntervalMs).leaseMs;
    this.#halted = halted;
    this.rosters = new Rosters(this.host, parts, {
      changed: (name) => {
        const ring = this.find(name);
        if (ring !== undefined) this.refreshSoon(ring);
      },
      failed: (name, error) => this.find(name)?.end(error),
    });
  }

  /** @internal */
  capacities(): Capacity[] {
    return [{ kind: "rings", used: this.#open.size, limit: MAX_RINGS }];
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  open(name: string, options: RingOptions): Ring {
    const open = this.#opened(name, options);
    open.ring.group.isImplicit = false;
    this.workOnKeys(open.ring);
    return open.ring;
  }

  /**
   * Acquires a reference to a ring for a job or a lock, opening the ring if necessary. Release the
   * reference with `release`.
   * @param isForLocks whether the ring may use standby voters
   * @throws HearsayError as `open` does
   */
  acquire(name: string, options: RingOptions, isForLocks = false): Ring {
    const isNew = !this.#open.has(name);
    const open = this.#opened(name, options, isForLocks);
    if (isNew) open.ring.group.isImplicit = true;
    open.users++;
    return open.ring;
  }

  /**
   * Releases a reference to a ring. This closes the ring, unless the program has opened it too, or
   * another job or lock still uses it.
   */
  release(ring: Ring): void {
    const open = this.#open.get(ring.name);
    if (open?.ring === ring && --open.users === 0 && ring.group.isImplicit) ring.close();
  }

  /**
   * The policy that a ring gets from the node if its options have none. The ring of map updates does
   * not use the database, because in-memory maps must not depend on it.
   */
  inheritedPolicy(name: string): RingPolicy | undefined {
    return name === UPDATE_REQUESTS ? "all" : this.#databasePolicy;
  }

  /** The ring of this name, if it is open. */
  find(name: string): Ring | undefined {
    return this.#open.get(name)?.ring;
  }

  /** Calls back when the ring of this name is opened or closed. */
  watchOpen(name: string, watcher: () => void): void {
    this.#openWatchers.set(name, watcher);
  }

  /** Makes this node own keys of an open ring, until the ring closes. */
  workOnKeys(ring: Ring): void {
    if (!ring.dependsOnWorkers) return;
    this.workers.setOpen(ring.name, true);
    ring.expire();
    ring.refresh();
  }

  /** The ring that names the owners of keys, even if this node does not have it open. */
  named(name: string): Ring {
    return this.find(name) ?? new Ring(name, resolveRingOptions({}), this);
  }

  /**
   * The ring that routes requests with this name. A request skips the members that lack its
   * handler, so it ranks all members, and never waits for their declarations.
   */
  followed(name: string): Ring {
    const open = this.#open.get(name);
    if (open === undefined) {
      return (this.#defaultRing ??= this.#router("of all members", resolveRingOptions({})));
    }
    const { ring } = open;
    return ring.dependsOnWorkers ? (open.router ??= this.#router(name, ring.options)) : ring;
  }

  /** Removes a ring that has been closed. */
  forget({ name }: Pick<Ring, "name">): void {
    this.#open.delete(name);
    this.workers.setOpen(name, false);
    this.rosters.close(name);
    this.#openWatchers.get(name)?.();
  }

  /**
   * The members that the node sees. The list excludes this node once it is leaving.
   * @throws HearsayError `ERR_STATE` if the node is not running
   */
  visibleMembers(): readonly MemberView[] {
    if (this.#members !== undefined) return this.#members;
    const all = this.host.need().membership.members();
    this.#members = this.groups.isLeaving ? all.filter(({ name }) => name !== this.self) : all;
    return this.#members;
  }

  /**
   * Reports the halt of a ring or a job. After the first report, the node answers the `node.halts`
   * requests of other members.
   */
  reportHalt(message: string, why: string, lasting: Lasting): void {
    this.#halted();
    this.host.trouble(new HearsayError("ERR_HALTED", message, { received: why }), lasting);
  }

  refreshSoon(ring: Pick<Ring, "refresh">): void {
    if (this.#stale !== undefined) return void this.#stale.add(ring);
    const stale = (this.#stale = new Set([ring]));
    void Promise.resolve().then(() => {
      this.#stale = undefined;
      for (const one of stale) one.refresh();
    });
  }

  views(): RingView[] {
    return [...this.#rings, ...this.others].flatMap(({ view }) => view ?? []);
  }

  get size(): number {
    return this.#open.size;
  }

  halts(): OwnHalt[] {
    return this.#rings.flatMap(({ lastingHalt }) => lastingHalt ?? []);
  }

  start(): void {
    this.workers.start();
    this.#changed();
  }

  deliver(event: NodeEvent): boolean {
    if (event.type === "ringsDeclared") {
      const { names } = event as RingsDeclared;
      this.workers.review(names);
      for (const ring of names.flatMap((name) => this.find(name) ?? [])) {
        ring.expire();
        this.refreshSoon(ring);
      }
      return true;
    }
    if (event.type === "degradedChanged") this.#changed();
    if (!MEMBER_CHANGES.has(event.type)) return false;
    this.joinTime.handleEvent(event);
    this.groups.draining.update((event as MemberEvent).member);
    this.rosters.review((event as MemberEvent).member.name);
    if (event.type === "join") this.#joinExchanges.memberAdded();
    this.#changed();
    return false;
  }

  /**
   * Called when the node becomes ready, and again if a node that started alone finds other members.
   */
  ready(): void {
    if (this.groups.readiness.by === "joined") {
      this.joinTime.markJoined();
      this.#joinExchanges.joined();
    }
    this.#changed();
  }

  /** Gives up this node's keys immediately, before other members learn that it is leaving. */
  leave(): void {
    this.groups.isLeaving = true;
    this.rosters.leave();
    this.#changed();
  }

  close(error: Error): void {
    this.#ended = error;
    for (const tick of this.rowTicks?.endAll() ?? []) tick.giveUp();
    this.#invalidate();
    for (const { ring } of this.#open.values()) ring.end(error);
  }

  get #rings(): Ring[] {
    return Array.from(this.#open.values(), ({ ring }) => ring);
  }

  #opened(name: string, options: RingOptions, isForLocks = false): OpenRing {
    checkRingName(name);
    const known = this.#open.get(name);
    const inherited = this.inheritedPolicy(name);
    if (known === undefined) {
      const resolved = resolveRingOptions(options, inherited);
      const { rule, tags, policy } = resolved;
      if (rule === "arbiter" && arbiterOf(policy) === arbiterOf(inherited)) {
        return this.#make(name, { ...resolved, claimsRows: true });
      }
      const takesStandbys =
        isForLocks && tags.size === 0 && (rule === "majority" || rule === "oldest");
      return this.#make(name, takesStandbys ? { ...resolved, locks: "user" } : resolved);
    }
    checkSameRing(name, known.ring.options, options, inherited);
    return known;
  }

  #make(name: string, options: ResolvedRingOptions): OpenRing {
    if (this.#open.size >= MAX_RINGS) {
      const message = `${MAX_RINGS} rings are already open: close those that you no longer need`;
      throw this.host.calls.refused(new HearsayError("ERR_QUEUE_FULL", message));
    }
    if (options.preferenceLists && this.#ended === undefined) this.rosters.open(name, options);
    const ring = new Ring(name, options, this, this.groups.open(name, options));
    const open = { ring, users: 0 };
    this.#open.set(name, open);
    if (this.#ended === undefined) ring.refresh();
    else ring.end(this.#ended);
    this.#openWatchers.get(name)?.();
    return open;
  }

  #router(name: string, options: ResolvedRingOptions): Ring {
    const ring = new Ring(name, { ...options, preferenceLists: false }, this);
    ring.dependsOnWorkers = false;
    return ring;
  }

  #changed(): void {
    this.#invalidate();
    for (const { ring } of this.#open.values()) this.refreshSoon(ring);
  }

  #invalidate(): void {
    this.#members = undefined;
    this.#defaultRing?.expire();
    for (const { ring, router } of this.#open.values()) {
      ring.expire();
      router?.expire();
    }
  }
}
