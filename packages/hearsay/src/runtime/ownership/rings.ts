/**
 * The rings of a node.
 *
 *     join fail leave update ──▶ Rings ── at the end of the turn ──▶ each ring ──▶ its watchers
 *
 * A state exchange can bring a thousand members at once. Reads see each at once, and watchers get one change for all.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import type { NodeEvent } from "../../kernel/index.ts";
import type { MemberView, MembershipConfig } from "../../membership/index.ts";
import type { Subsystem } from "../subsystems/subsystem.ts";
import { JoinTime } from "./join-time.ts";
import type { NodeTimers } from "./join-time.ts";
import type { OwnHalt } from "./halts.ts";
import { JoinExchanges } from "./join-exchanges.ts";
import { OpenRing } from "./open-ring.ts";
import type { OpenRingPorts } from "./open-ring.ts";
import { handoverGapMs } from "./peers-of-9fb040c.ts";
import type { Ring } from "./ring.ts";
import { checkRingName, checkSameRing, resolveRingOptions } from "./ring-options.ts";
import type { ResolvedRingOptions, RingOptions } from "./ring-options.ts";
import type { RingView } from "./ring-view.ts";

export interface RingsPorts extends Omit<OpenRingPorts, "visibleMembers" | "cameAt" | "isAway"> {
  /**
   * All members that the node knows.
   * @throws HearsayError `ERR_STATE` while it does not run
   */
  members(): readonly MemberView[];
  /** Exchanges the lists of members with these. */
  exchangeState(members: readonly MemberView[]): void;
  /** While it runs: its earliest timer, and the pauses of its process. */
  node(): NodeTimers | undefined;
  readonly membership: MembershipConfig;
  /** Whether a new owner of this ring waits until the earlier one knows of it, as members of 9fb040c expect for updates of maps. */
  needsGap(name: string): boolean;
}

/**
 * Open rings. More are refused with `ERR_QUEUE_FULL`. A program needs a few, so this catches a
 * leak.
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
  /** Groups that are listed with the rings: those of maps. */
  readonly others: Set<{ readonly view: RingView | undefined }> = new Set();
  readonly joinTime: JoinTime;
  /** A halt is reported after this time. */
  readonly haltMs: number;
  /** The pause between two owners of a key that members of 9fb040c expect. */
  readonly gapMs: number;
  readonly #ports: RingsPorts;
  readonly #openWatchers = new Map<string, () => void>();
  readonly #joinExchanges: JoinExchanges;
  readonly #ringPorts: OpenRingPorts;
  readonly #open = new Map<string, OpenRing>();
  /** Rings of all members, for requests of names for which no ring is open: without a gap between two owners, and with one. */
  readonly #defaultRings: [plain?: OpenRing, gapped?: OpenRing] = [];
  #members: readonly MemberView[] | undefined;
  #isRefreshDue = false;
  #isLeaving = false;
  /** Why no further ring can name owners: the node was stopped. */
  #ended: Error | undefined;

  constructor(ports: RingsPorts) {
    this.#ports = ports;
    this.joinTime = new JoinTime(ports);
    this.haltMs = ports.haltMs;
    this.gapMs = handoverGapMs(ports.membership);
    this.#joinExchanges = new JoinExchanges({
      now: () => ports.now(),
      others: () => (ports.isRunning() ? this.#others() : []),
      exchangeState: (members) => ports.exchangeState(members),
    });
    this.#ringPorts = {
      ...ports,
      visibleMembers: () => this.#visibleMembers(),
      cameAt: () => this.joinTime.cameAt,
      isAway: () => this.joinTime.isAway,
    };
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  open(name: string, options: RingOptions): Ring {
    const open = this.#opened(name, options);
    open.isImplicit = false;
    return open.ring;
  }

  /**
   * Opens a ring for a job or a lock, until `takeBack`.
   * @throws HearsayError as `open` does
   */
  lend(name: string, options: RingOptions): Ring {
    const isNew = !this.#open.has(name);
    const open = this.#opened(name, options);
    if (isNew) open.isImplicit = true;
    open.users++;
    return open.ring;
  }

  /** Closes a ring, unless the program has opened it too, or another job or lock still uses it. */
  takeBack(ring: Ring): void {
    const open = this.#open.get(ring.name);
    if (open?.ring === ring && --open.users === 0 && open.isImplicit) ring.close();
  }

  /** The ring of this name, if it is open. */
  find(name: string): Ring | undefined {
    return this.#open.get(name)?.ring;
  }

  /** Calls back when the ring of this name is opened or closed. */
  watchOpen(name: string, watcher: () => void): void {
    this.#openWatchers.set(name, watcher);
  }

  /** The ring that requests of this name follow: the one that is open, else one of all members. */
  followed(name: string): Ring {
    const open = this.#open.get(name);
    if (open !== undefined) return open.ring;
    const index = this.#ports.needsGap(name) ? 1 : 0;
    const use = { settleMs: this.#settleMs(name), closed: undefined };
    this.#defaultRings[index] ??= new OpenRing(
      "of all members",
      resolveRingOptions({}),
      use,
      this.#ringPorts,
    );
    return this.#defaultRings[index].ring;
  }

  views(): RingView[] {
    return [...this.#open.values(), ...this.others].flatMap(({ view }) => view ?? []);
  }

  get size(): number {
    return this.#open.size;
  }

  halts(): OwnHalt[] {
    return [...this.#open.values()].flatMap(({ lastingHalt }) => lastingHalt ?? []);
  }

  start(): void {
    this.#changed();
  }

  deliver(event: NodeEvent): boolean {
    if (!MEMBER_CHANGES.has(event.type)) return false;
    this.joinTime.handleEvent(event);
    if (event.type === "join") this.#joinExchanges.memberAdded();
    this.#changed();
    return false;
  }

  /** The node is ready, or has found others after all. */
  ready(): void {
    if (this.#ports.readiness.by === "joined") {
      this.joinTime.markJoined();
      this.#joinExchanges.joined();
    }
    this.#changed();
  }

  /** The node gives up its keys at once, before others learn that it leaves. */
  leave(): void {
    this.#isLeaving = true;
    this.#ports.groups.giveUpKeys();
    this.#changed();
  }

  close(error: Error): void {
    this.#ended = error;
    this.#invalidate();
    for (const open of this.#open.values()) open.end(error);
  }

  #opened(name: string, options: RingOptions): OpenRing {
    checkRingName(name);
    const known = this.#open.get(name);
    if (known === undefined) return this.#make(name, resolveRingOptions(options));
    checkSameRing(name, known.ring.options, options);
    return known;
  }

  #make(name: string, options: ResolvedRingOptions): OpenRing {
    if (this.#open.size >= MAX_RINGS) {
      const message = `${MAX_RINGS} rings are open already: close those that you no longer need`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const closed = (): void => {
      this.#open.delete(name);
      this.#openWatchers.get(name)?.();
    };
    const use = { settleMs: this.#settleMs(name), closed };
    const open = new OpenRing(name, options, use, this.#ringPorts);
    this.#open.set(name, open);
    if (this.#ended === undefined) open.refresh();
    else open.end(this.#ended);
    this.#openWatchers.get(name)?.();
    return open;
  }

  #settleMs(name: string): number {
    return this.#ports.needsGap(name) ? this.gapMs : 0;
  }

  #changed(): void {
    this.#invalidate();
    if (this.#isRefreshDue || this.#open.size === 0) return;
    this.#isRefreshDue = true;
    void Promise.resolve().then(() => {
      this.#isRefreshDue = false;
      for (const open of this.#open.values()) open.refresh();
    });
  }

  #invalidate(): void {
    this.#members = undefined;
    for (const ring of this.#defaultRings) ring?.expire();
    for (const open of this.#open.values()) open.expire();
  }

  #visibleMembers(): readonly MemberView[] {
    this.#members ??= this.#isLeaving ? this.#withoutSelf() : this.#ports.members();
    return this.#members;
  }

  #withoutSelf(): readonly MemberView[] {
    const { self, members } = this.#ports;
    return members().filter(({ name }) => name !== self);
  }

  #others(): MemberView[] {
    return this.#withoutSelf().filter(({ state }) => state === "alive" || state === "suspect");
  }
}
