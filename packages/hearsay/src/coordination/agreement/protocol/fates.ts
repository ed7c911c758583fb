/**
 * One record for each member that this node has heard of, and the *fate* that follows from it. A
 * rule about a missing member names the fates that it accepts, and reads nothing else.
 *
 *     unknown ──▶ live, refusing ──declared dead──▶ silent ──a closed watch──▶ crashed
 *     any ──▶ exited (on evidence), left, or dismissed (by `forceLeave`)
 *
 * A member that joins again is live, whatever its fate was.
 * @see docs/protocols/recovery.md#fates
 * @module
 */
import { CONVERGENCE_MS, LazyMap, NO_PEER } from "../../../core/kernel/index.ts";
import type { Address, Instant, InternalSignal, PeerId } from "../../../core/kernel/index.ts";
import { keepRecent } from "./recent-entries.ts";
import type { ViewMember } from "./replicated-state.ts";

export type Fate = "unknown" | "live" | "refusing" | "silent" | "crashed" | "exited" | Ended;
type Ended = "left" | "dismissed";
type Group = "gone" | "stopped" | "ended";

const GROUPS: Partial<Record<Fate | Group, readonly Fate[]>> = {
  /** No answer can be expected. */
  gone: ["refusing", "silent", "crashed", "exited", "left", "dismissed"],
  /** The member acts on no side of a partition, but its votes may return from a disk. */
  stopped: ["exited", "left", "dismissed"],
  /** The member has stopped, and its votes no longer count. */
  ended: ["left", "dismissed"],
};

type NonMember = Extract<InternalSignal, { type: "nonMember" }>;

interface MemberRecord {
  /** The latest report of the failure detector or an operator, and its time. */
  state: "unknown" | "live" | "silent" | Ended;
  since: number;
  address?: Address;
  /** The sender of the latest message that arrived while membership did not list the member. */
  sender?: PeerId | undefined;
  joinedAt: number;
  /** The time when the member last became suspect, or returned after its failure. */
  suspectedAt?: Instant | undefined;
  /** The time of a `forceLeave`, while the member still counts as live. */
  dismissedAt?: Instant | undefined;
  isRefusing?: boolean;
  /** Whether the member's latest process has certainly exited. */
  isExited?: boolean;
  /** See the signal `processCrashed`. It is no proof, because a proxy can close a watch. */
  crash?: { readonly process: string; readonly at: Instant } | undefined;
  /** See the signal `nonMember`. */
  why?: NonMember["why"] | undefined;
}

const UNKNOWN: MemberRecord = { state: "unknown", since: -Infinity, joinedAt: -Infinity };
/** A member that is still alive this long after a `forceLeave` has refuted its removal. */
const REFUTATION_MS = 6 * CONVERGENCE_MS;

export class Fates {
  /** All other members that the failure detector counts as alive. */
  readonly live: Map<string, PeerId> = new Map();
  private readonly records = new Map<string, MemberRecord>();
  /** The `joinedAt` of each live member that has not exited, in ascending order. */
  private readonly joinTimes: number[] = [];
  /** The processes that have certainly exited, and when this node learned of each exit. */
  private readonly exits = new LazyMap<string, Instant>();

  recordOf(name: string): Readonly<MemberRecord> {
    return this.records.get(name) ?? UNKNOWN;
  }

  fateOf(name: string): Fate {
    const { state, isExited, isRefusing, crash } = this.recordOf(name);
    if (state === "left" || state === "dismissed") return state;
    if (state === "silent" && crash && !isExited) return "crashed";
    return isExited ? "exited" : isRefusing ? "refusing" : state;
  }

  /** Whether a member has a fate, or one of a group of fates. */
  is(name: string | undefined, fate: Fate | Group): boolean {
    const actual = name === undefined ? "unknown" : this.fateOf(name);
    return GROUPS[fate]?.includes(actual) ?? actual === fate;
  }

  /** Whether membership or an operator has removed the member. Evidence of an exit comes earlier. */
  hasDeparted(name: string): boolean {
    return !this.live.has(name) && this.recordOf(name).state !== "unknown";
  }

  namesWith(test: (record: Readonly<MemberRecord>, name: string) => boolean): string[] {
    return [...this.records].flatMap(([name, record]) => (test(record, name) ? name : []));
  }

  /** Returns the members that have failed since the given time, but may only be partitioned. */
  failedSince(time: number = -Infinity): string[] {
    return this.namesWith(({ state, since, isExited }) => {
      return state === "silent" && since >= time && !isExited;
    });
  }

  /** Whether `count` members that had joined by this time are live, and have not exited. */
  hasRunning(count: number, time: number): boolean {
    return (this.joinTimes[count - 1] ?? Infinity) <= time;
  }

  addressOf(name: string): Address | undefined {
    return this.recordOf(name).address;
  }

  /** The latest member at each address. */
  get occupants(): Map<Address | undefined, string> {
    const met = [...this.records].filter(([, { joinedAt }]) => joinedAt > -Infinity);
    met.sort(([, a], [, b]) => a.joinedAt - b.joinedAt);
    return new Map(met.map(([name, { address }]) => [address, name]));
  }

  /** Finds the name of a peer whose entry in the peer table has already been freed. */
  nameOf(peer: PeerId): string | undefined {
    const live = [...this.live].find(([, one]) => one === peer)?.[0];
    return live ?? this.namesWith(({ sender = NO_PEER }) => sender === peer)[0];
  }

  exitedAt(process: string): Instant | undefined {
    return this.exits.get(process);
  }

  hasExited({ process }: Pick<ViewMember, "process">): boolean {
    return process !== undefined && this.exits.has(process.id);
  }

  onUp(name: string, peer: PeerId, address: Address, now: Instant): void {
    const { state, sender, suspectedAt: before } = this.recordOf(name);
    const suspectedAt = state === "silent" ? now : before;
    this.live.set(name, peer);
    this.#replace(name, { state: "live", since: now, joinedAt: now, address, sender, suspectedAt });
  }

  onDown(name: string, hasLeft: boolean, now: Instant): void {
    const isDismissed = now - (this.recordOf(name).dismissedAt ?? -Infinity) < REFUTATION_MS;
    this.live.delete(name);
    this.#enter(name, isDismissed ? "dismissed" : hasLeft ? "left" : "silent", now);
  }

  onSuspected(name: string, now: Instant): void {
    this.#update(name, { suspectedAt: now });
  }

  onRefused(name: string): void {
    if (this.live.has(name)) this.#update(name, { isRefusing: true });
  }

  onMessageFrom(name: string, peer: PeerId): void {
    if (!this.live.has(name)) this.#update(name, { sender: peer });
    else if (!this.is(name, "live")) this.#update(name, { isRefusing: false, isExited: false });
  }

  /**
   * Records the exit of a process. Returns false if the exit was already known.
   * @param name the member's name, if this process was the member's latest process
   */
  onExit(process: string, name: string | undefined, now: Instant): boolean {
    if (name !== undefined) this.#update(name, { isExited: true });
    if (process === "" || this.exits.has(process)) return false;
    keepRecent(this.exits, process, now);
    return true;
  }

  onCrash(name: string, process: string, at: Instant): void {
    this.#update(name, { crash: process === "" ? undefined : { process, at } });
  }

  /** Another cluster may have a member of the same name, but not at the same address. */
  onNonMember({ address, why, ...signal }: NonMember): void {
    const name = signal.name || this.occupants.get(address);
    if (name === undefined) return;
    const { state, address: known } = this.recordOf(name);
    if (state === "unknown") this.#update(name, { address, why });
    else if (why === "otherCluster" && (state === "left" || known === address))
      this.#update(name, { why });
  }

  /** Records a `forceLeave`. For a live member, it takes effect when that is declared dead. */
  dismiss(name: string, now: Instant): void {
    if (this.live.has(name)) this.#update(name, { dismissedAt: now });
    else this.#enter(name, "dismissed", now);
  }

  #enter(name: string, state: MemberRecord["state"], since: Instant): void {
    this.#update(name, {
      state,
      since,
      dismissedAt: undefined,
      isRefusing: false,
      crash: undefined,
    });
  }

  #update(name: string, change: Partial<MemberRecord>): void {
    this.#replace(name, { ...this.recordOf(name), ...change });
  }

  #replace(name: string, after: MemberRecord): void {
    const before = this.recordOf(name);
    keepRecent(this.records, name, after, this.live);
    const [was, is, times] = [runningSince(before), runningSince(after), this.joinTimes];
    if (was === is) return;
    if (was !== undefined) times.splice(times.indexOf(was), 1);
    if (is !== undefined) times.splice(times.findLastIndex((time) => time <= is) + 1, 0, is);
  }
}

function runningSince({ state, isExited, joinedAt }: MemberRecord): number | undefined {
  return state === "live" && !isExited ? joinedAt : undefined;
}
