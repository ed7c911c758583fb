/**
 * This node's part in agreement. It manages the node's groups, and performs the disk accesses and
 * arbiter calls that the state machine requests.
 * @module
 */
import type { AgreementCommand, AgreementEvent, RingState } from "../protocol/index.ts";
import {
  describePolicy,
  listed,
  ringKindOf,
  needsNoStandby,
  withSuccessors,
} from "../protocol/index.ts";
import { HearsayError, LazyMap, Waiters } from "../../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../../core/kernel/index.ts";
import type { MemberEvent } from "../../../gossip/swim/index.ts";
import type { ReplicaStorage } from "../../../cluster/maps/api/replica-storage.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import type { Readiness } from "../../../gossip/bootstrap/api/readiness.ts";
import { arbiterOf, policyName, resolveRingOptions } from "./ring-options.ts";
import type { ResolvedRingOptions } from "./ring-options.ts";
import { noop } from "../../../runtime/noop.ts";
import { ArbiterClient } from "./arbiter-client.ts";
import type { ArbiterChoice } from "./arbiter-client.ts";
import { DrainingMembers } from "./draining-members.ts";
import { Group } from "./group.ts";
import { ObsoleteVotes } from "./obsolete-votes.ts";
import { VoterFiles } from "./voter-file.ts";
import type { VoterFile } from "./voter-file.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { CoordinationHost } from "./coordination-host.ts";
import type { ReportTrouble } from "../../../runtime/events/lasting-troubles.ts";

/** A group and its resources, which are kept until the state machine has left the ring. */
interface Entry {
  readonly group: Group;
  readonly file: VoterFile | undefined;
  readonly arbiter: ArbiterClient | undefined;
  /** The differing policies of other members that have already been reported. */
  readonly otherRules: Set<string>;
}

const EVENTS: ReadonlySet<string> = new Set<AgreementEvent["type"]>([
  "ringChanged",
  "ringLeft",
  "ringAsked",
  "listWanted",
  "seedCallDue",
  "standbyWanted",
  "claimGranted",
  "claimEnded",
  "ringMemoryLost",
  "ringCopied",
  "ringRuleDiffers",
  "ringSave",
  "ringContinued",
  "votesNeeded",
  "arbiterCall",
  "memberDismissed",
]);

export class Groups implements Subsystem {
  readonly host: CoordinationHost;
  readonly clock: Clock;
  readonly readiness: Readiness;
  /**
   * Whether the node has given up its keys. Its handlers may still be running, so the other members
   * do not get the keys yet.
   */
  isLeaving = false;
  /**
   * Whether the other members know that this node is draining. It then votes only in rings that
   * need it.
   */
  isDraining = false;
  readonly draining: DrainingMembers = new DrainingMembers();
  /**
   * Resolves when the messages that `post` has queued are sent. It is `undefined` if no message is
   * queued.
   */
  sent: Promise<void> | undefined;
  /** The latest repeated failure of a ring whose arbiter is the database. */
  databaseFailure: { readonly at: Instant; readonly message: string } | undefined;
  readonly #files: VoterFiles;
  readonly #obsolete: ObsoleteVotes | undefined;
  readonly leaseMs: number;
  readonly #entries = new LazyMap<string, Entry>();
  readonly #dismissals = new LazyMap<number, (isKnown: boolean) => void>();
  readonly #left = new Waiters();
  #onAsked: (ring: string, rule: string) => void = noop;
  #count = 0;
  /** Whether this node has left any ring. The last messages of that ring may still be in flight. */
  #hasLeftAny = false;
  #hasReportedCopy = false;
  #isClosed = false;

  constructor(
    host: CoordinationHost,
    clock: Clock,
    readiness: Readiness,
    storage: ReplicaStorage | undefined,
    leaseMs: number,
  ) {
    this.host = host;
    this.clock = clock;
    this.readiness = readiness;
    this.#files = new VoterFiles(storage, (error, lasting) => host.trouble(error, lasting));
    const isInUse = (ring: string): boolean =>
      this.#entries.has(ring) || this.announcedRule(ring) !== undefined;
    this.#obsolete = storage && new ObsoleteVotes(this.#files, clock, isInUse);
    this.leaseMs = leaseMs;
  }

  /** @internal */
  capacities(): Capacity[] {
    return [...this.#entries.values()].flatMap(({ group }) => group.capacities());
  }

  /** The names of the open rings, including those of locks and of map updates. @internal */
  get openRings(): string[] {
    return [...this.#entries.values()].flatMap(({ group }) => (group.isClosed ? [] : group.name));
  }

  /** Returns an id for a claim or a record that is unique within this node. */
  nextId(): number {
    return ++this.#count;
  }

  command(command: AgreementCommand): void {
    const { driver, agreement } = this.host.running ?? {};
    if (agreement !== undefined) driver?.command(agreement.name, command);
  }

  /**
   * Like `command`, but the messages of all posted commands are sent together after the currently
   * running code has finished.
   */
  post(command: AgreementCommand): void {
    const { driver, agreement } = this.host.running ?? {};
    if (agreement === undefined) return;
    driver?.post(agreement.name, command);
    if (this.sent !== undefined || this.clock.soon === undefined) return;
    this.sent = new Promise((resolve) => {
      this.clock.soon?.(() => {
        this.sent = undefined;
        resolve();
      });
    });
  }

  /**
   * Starts this node's participation in the ring with this name. If the node is still leaving that
   * ring, it stays in the ring.
   * @param isDormant Whether agreement starts only when `wake` is called or another member uses the
   * ring.
   */
  open(name: string, options: ResolvedRingOptions, isDormant: boolean = !options.isStrict): Group {
    const { host, clock } = this;
    const { rule, isStrict } = options;
    this.#forgetIfLeft(name);
    const before = this.#entries.get(name);
    const trouble: ReportTrouble = (error, lasting) => host.trouble(error, lasting);
    // Only a strict ring stores votes, because a ring waits for a voter with a disk even after its
    // exit.
    const hasVotes = isStrict && rule !== "arbiter" && options.locks !== "standby";
    const file = hasVotes ? (before?.file ?? this.#files.open(name)) : undefined;
    const choice = this.#arbiterChoice(options);
    const current = (): Group | undefined => this.#entries.get(name)?.group;
    this.reopened(name, options);
    const arbiter =
      choice &&
      (before?.arbiter ?? new ArbiterClient(name, choice, clock, this.leaseMs, trouble, current));
    const group = new Group(name, options, isDormant, this, file);
    this.#entries.set(name, { group, file, arbiter, otherRules: new Set() });
    // A group that closes before the state machine has opened its ring gets no `ringLeft` event.
    group.watch(() => {
      if (group.isClosed && !this.#isClosed) this.#forgetIfLeft(name);
    });
    if (this.#isClosed) group.close();
    else group.refresh();
    return group;
  }

  /**
   * Called when the application reopens a ring that this node has not left yet. The new arbiter
   * replaces the previous arbiter.
   */
  reopened(name: string, options: ResolvedRingOptions): void {
    const client = this.#entries.get(name)?.arbiter;
    if (client !== undefined) client.choice = this.#arbiterChoice(options) ?? client.choice;
  }

  /**
   * Returns the vote file of a ring that is not open on this node, or `undefined` if this node
   * keeps its votes in memory.
   */
  storedVotes(name: string): VoterFile | undefined {
    return this.#files.areUsed ? this.#files.open(name) : undefined;
  }

  /** Calls back when another member bootstraps or leads a ring that is not open on this node. */
  watchAsked(watcher: (ring: string, rule: string) => void): void {
    this.#onAsked = watcher;
  }

  /** Returns the policy of a ring that other members have bootstrapped. */
  announcedRule(name: string): string | undefined {
    return this.host.running?.agreement.cluster.hintOf(name)?.rule;
  }

  hasCrashedLedger(name: string): boolean {
    return this.host.running?.agreement.hasCrashedLedger(name) === true;
  }

  /**
   * Removes a member from all views, for `forceLeave`. Resolves with whether a view on any member
   * contains this name.
   */
  dismiss(name: string): Promise<boolean> {
    if (this.host.running === undefined) return Promise.resolve(false);
    const id = this.nextId();
    return new Promise((resolve) => {
      this.#dismissals.set(id, resolve);
      this.command({ type: "dismiss", id, name });
    });
  }

  /**
   * Closes all groups on the first call. Returns a promise that resolves when this node has left
   * all views, or `undefined` if there is nothing to wait for.
   */
  leave(): Promise<void> | undefined {
    if (this.#isClosed) return undefined;
    this.#isClosed = true;
    this.isLeaving = true;
    for (const { group } of this.#entries.values()) group.close();
    this.command({ type: "leave" });
    if (this.#isInAnyView) return this.#left.wait();
    return this.#hasLeftAny || this.#keepsTicks ? Promise.resolve() : undefined;
  }

  /**
   * Makes a draining node leave the views that no longer need it, and rejoin those that need it
   * again.
   */
  reviewDrain(): void {
    for (const { group } of this.#entries.values()) group.reviewDrain();
  }

  /**
   * Whether any ring would lose a voter or its leader if this node exited. If the node is alone,
   * only rings with ticks or with an arbiter's record count.
   */
  isNeeded(isAlone: boolean): boolean {
    if (this.#keepsTicks && !isAlone && !this.#isClosed) return true;
    return this.#inView.some(({ name }) => {
      const {
        replicated,
        committed = [],
        run,
        role,
        rule,
      } = this.host.need().agreement.ring(name) as RingState;
      if (isAlone && rule !== "arbiter" && !replicated?.grants.size) return false;
      return (
        role.type === "leader" ||
        [...committed, ...(replicated?.members ?? [])].some((member) => member.run === run)
      );
    });
  }

  /** Whether any open ring keeps its ticks in memory, because it has no arbiter. */
  get hasDataInMemory(): boolean {
    return [...this.#entries.values()].some(({ group }) => group.options.rule !== "arbiter");
  }

  /** The rings whose remembered ticks are lost when their last member exits. */
  get withTicksInMemory(): string[] {
    const inMemory = this.#inView.filter(({ state, options }) => {
      return options.rule !== "arbiter" && state?.kind === "program";
    });
    return inMemory
      .filter(({ state }) =>
        [...(state?.replicated?.grants.values() ?? [])].some((one) => one.isTaken),
      )
      .map(({ name }) => name);
  }

  /**
   * Whether a ring with a policy counts on this node's vote, and can still agree on its removal.
   */
  get hasLease(): boolean {
    const agreement = this.host.running?.agreement;
    return this.#inView.some(({ name }) => agreement?.ring(name)?.leaseUntil !== undefined);
  }

  /**
   * Returns a function that tells whether one of the present rings has since been left, or has
   * taken a step of an election or a commit. A ring without a quorum soon does none of that.
   */
  markProgress(): () => boolean {
    const agreement = this.host.running?.agreement;
    const names = this.#inView.map(({ name }) => name);
    const mark = (): unknown[] =>
      names.flatMap((name) => {
        const { term, replicated, isCommitted } = agreement?.ring(name) ?? {};
        return [term, replicated?.position.id, isCommitted];
      });
    const before = mark();
    return () => mark().some((value, i) => value !== before[i]);
  }

  /** The rings with a policy that may still count on the vote of this node. */
  unconfirmed(): string[] {
    return this.#inView.filter(({ options }) => options.rule !== "all").map(({ name }) => name);
  }

  /** Called when the node has become ready, or its tags have changed. */
  refresh(): void {
    for (const { group } of this.#entries.values()) group.refresh();
  }

  start(): void {
    if (this.#files.areUsed) this.#readVotes();
    this.refresh();
  }

  /** The members that get work only if no other member can take it. */
  get degraded(): ReadonlySet<string> {
    return this.host.running?.membership.degraded.names ?? new Set();
  }

  deliver(event: NodeEvent): boolean {
    if (event.type === "update" && (event as MemberEvent).isSelf === true) this.refresh();
    if (!EVENTS.has(event.type)) return false;
    this.#handle(event as AgreementEvent);
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#files.end();
    this.#obsolete?.end();
    for (const { group, file, arbiter } of this.#entries.values()) {
      group.close();
      // The leave is not confirmed, so the leader may count a tick that it has granted as run.
      group.reportAbandoned();
      file?.end();
      arbiter?.end();
    }
    for (const resolve of this.#dismissals.values()) resolve(false);
    this.#left.resolve();
  }

  get #keepsTicks(): boolean {
    return this.host.running?.agreement.keptTicks.isEmpty === false;
  }

  get #inView(): Group[] {
    const groups = Array.from(this.#entries.values(), ({ group }) => group);
    return groups.filter(({ name }) => this.#isInView(name));
  }

  get #isInAnyView(): boolean {
    for (const name of this.#entries.keys()) if (this.#isInView(name)) return true;
    return false;
  }

  #isInView(name: string): boolean {
    return this.host.running?.agreement.ring(name)?.isDormant === false;
  }

  #arbiterChoice({ policy, claimsRows }: ResolvedRingOptions): ArbiterChoice | undefined {
    const arbiter = arbiterOf(policy);
    const onDatabaseFailing = claimsRows
      ? (message: string): void => void (this.databaseFailure = { at: this.clock.now(), message })
      : undefined;
    return arbiter && { arbiter, onDatabaseFailing };
  }

  /**
   * Passes the vote files of maps to the state machine, because their votes count even while a map
   * is not open.
   */
  #readVotes(): void {
    this.command({ type: "readingVotes", isReading: true });
    this.#files.readAll(
      (ring, bytes) => {
        if (ringKindOf(ring) === "map") this.command({ type: "stored", ring, bytes });
        this.#obsolete?.consider(ring);
      },
      () => this.command({ type: "readingVotes", isReading: false }),
    );
  }

  #handle(event: AgreementEvent): void {
    if (event.type === "memberDismissed") {
      this.#dismissals.get(event.id)?.(event.isKnown);
      this.#dismissals.delete(event.id);
      return;
    }
    if (event.type === "listWanted") return this.host.running?.seeds.listWanted?.();
    if (event.type === "seedCallDue") return this.host.running?.seeds.call?.();
    const { ring } = event;
    if (event.type === "ringAsked") this.#onAsked(ring, event.rule);
    if (event.type === "standbyWanted") return this.#standBy(ring, event.rule);
    const entry = this.#entries.get(ring);
    if (event.type === "votesNeeded") {
      const read = this.storedVotes(ring)?.read();
      return void read?.then((bytes) => this.command({ ...event, type: "votesRead", bytes }));
    }
    if (event.type === "ringContinued") {
      const file = entry?.file ?? this.storedVotes(ring);
      return file?.amend((state) => withSuccessors(ring, state, event.successors));
    }
    if (entry === undefined) return;
    switch (event.type) {
      case "ringSave": {
        return entry.file?.write(event.bytes, {
          saved: () => this.command({ type: "saved", ring, count: event.count }),
          failed: () => this.command({ type: "saveFailed", ring }),
          found: (bytes) => this.command({ type: "restore", ring, bytes }),
        });
      }
      case "arbiterCall":
        return entry.arbiter?.call(event, (answer) => {
          this.command({ type: "arbitrated", ring, id: event.id, ...answer });
        });
      case "ringLeft":
        this.#hasLeftAny ||= event.wasAwake;
        this.#forgetIfLeft(ring);
        if (this.#isClosed && !this.#isInAnyView) this.#left.resolve();
        return;
      case "ringMemoryLost": {
        const report = (): void => this.host.trouble(memoryLost(event));
        // Jobs and locks lose nothing with the old ring, because fencing tokens continue to grow.
        return event.otherPolicy === undefined ? report() : entry.group.whenDataMatters(report);
      }
      case "ringCopied":
        return this.#reportCopy(ring, event.member);
      case "ringRuleDiffers":
        this.#reportRule(entry, event.member, event.rule);
        return entry.group.deliver(event);
      default:
        entry.group.deliver(event);
    }
  }

  /**
   * Joins a lock ring as a standby voter, until the ring needs no standby or the application opens
   * it.
   */
  #standBy(name: string, policy: string): void {
    this.#forgetIfLeft(name);
    if (this.#entries.has(name) || (policy !== "majority" && policy !== "oldest")) return;
    const group = this.open(name, { ...resolveRingOptions({ policy }), locks: "standby" });
    const review = (): void => {
      const view = group.state?.committed;
      const isCurrent = this.#entries.get(name)?.group === group;
      if (isCurrent && view !== undefined && needsNoStandby(view)) group.close();
    };
    group.watch(review);
  }

  /** Forgets a group if it is closed, and the state machine has left its ring. */
  #forgetIfLeft(name: string): void {
    const entry = this.#entries.get(name);
    if (entry?.group.isClosed !== true || this.host.running?.agreement.ring(name) !== undefined)
      return;
    this.#entries.delete(name);
    if (this.announcedRule(name) === undefined) entry.group.reportAbandoned();
    if (entry.file !== undefined) this.#obsolete?.consider(name);
    entry.file?.end();
    entry.arbiter?.end();
  }

  /**
   * Reports a copied voter id. There is only one report for all rings, because the cause is the
   * snapshot directory.
   */
  #reportCopy(ring: string, member: string): void {
    if (this.#hasReportedCopy) return;
    this.#hasReportedCopy = true;
    const message =
      `${member} has the same voter id as this node in ring ${ring}, so their snapshot directories are copies or the same directory. ` +
      "One of them becomes a new voter, but copies that do not meet can both act. Start each new instance with an empty directory of its own";
    this.host.trouble(new HearsayError("ERR_SNAPSHOT", message, { received: "copy" }));
  }

  #reportRule({ group, otherRules }: Entry, member: string, rule: string): void {
    if (otherRules.has(rule)) return;
    otherRules.add(rule);
    const own = String(group.options.rule);
    const ours = group.options.claimsRows ? "the database" : policyName(group.options.policy);
    const message =
      `${member} has ring ${group.name} open with ${describePolicy(rule)}, and this node with ${ours}. ` +
      "The members that opened the ring later wait until the others have closed it. Unless a deployment is changing the policy, set the same policy on all nodes";
    const details = { option: "policy", expected: own, received: rule };
    this.host.trouble(new HearsayError("ERR_OPTION", message, details));
  }
}

function memoryLost({
  ring,
  cause,
  names,
  otherPolicy,
}: Extract<AgreementEvent, { type: "ringMemoryLost" }>): HearsayError {
  // `names` can be empty, because no leader is known after an arbiter's record was deleted.
  const former = otherPolicy && `its former members with ${describePolicy(otherPolicy)}`;
  const some = former ?? (listed(names) || "its previous leader");
  const detail = {
    restarted: `continues without the state of ${some}, which exited or closed it`,
    dismissed: `continues without ${some}, which forceLeave has removed or which now belongs to another cluster`,
    unlisted: `continues without ${some}, which discovery no longer lists`,
    foundedApart: `was bootstrapped twice, and both rings have acted until now. The ring of ${some} continues`,
    recoveredApart: `was recovered without this node, and both sides have acted since then. The ring of ${some} continues, and a key that both sides have updated keeps only one of the values`,
  }[cause];
  const remedy =
    cause === "foundedApart"
      ? " To prevent this, use PostgreSQL or a discovery provider that lists all instances. With seeds, give every node the same seeds, also the first node, and let no zone hold half of them or more."
      : "";
  const message = `ring ${ring} ${detail}. If the ring serves a map, the latest updates may be lost. If it serves ticks, one may run again.${remedy} See docs/advanced/quorums.md`;
  return new HearsayError("ERR_MEMORY_LOST", message, { received: cause });
}
