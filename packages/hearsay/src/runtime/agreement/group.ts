/**
 * This node's part in the agreement of one ring: turns calls into commands of the machine, and its events into callbacks.
 *
 *     new ──the node is ready, and the disk is read──▶ open ──close──▶ leaving ──removed from the view──▶ gone
 *
 * @module
 */
import type { AgreementEvent, ClaimEnd, Halt, LedgerRecord } from "../../agreement/index.ts";
import type { CommittedRecords, RingCommand, RingState } from "../../agreement/index.ts";
import { MAX_CLAIMS } from "../../agreement/index.ts";
import { HearsayError, NO_PEER } from "../../kernel/index.ts";
import type { PeerId } from "../../kernel/index.ts";
import { hasTags, Rendezvous, weightOf } from "../../ownership/index.ts";
import type { Unsubscribe } from "../events/emitter.ts";
import type { SubsystemHost } from "../subsystems/subsystem-host.ts";
import type { Clock } from "../host/clock.ts";
import type { Readiness } from "../ownership/readiness.ts";
import type { ResolvedRingOptions } from "../ownership/ring-options.ts";
import { noop } from "../noop.ts";
import type { VoterFile } from "./voter-file.ts";

export interface GroupPorts {
  readonly host: SubsystemHost;
  readonly clock: Clock;
  readonly readiness: Pick<Readiness, "by">;
  /** `undefined` if its votes are kept in memory only. */
  readonly file: VoterFile | undefined;
  /** An id for a claim or a record, unique in this node. */
  nextId(): number;
  /** Whether the node has given up its keys. */
  isLeaving(): boolean;
}

export interface ClaimOptions {
  /** Begins with its kind: `job:`, `lock:` or `tick:`. */
  readonly key: string;
  readonly ttlMs?: number;
  readonly rebalances?: boolean;
  /** A granted claim that passes its grant to this one, and is released. */
  readonly replaces?: ClaimHandle | undefined;
  granted(token: number): void;
  /** If the claim was granted, the caller must end its work and then release the claim. */
  ended(why: ClaimEnd): void;
}

/** A claim of this node. */
export interface ClaimHandle {
  readonly id: number;
  release(): void;
}

type RingCommandBody<C> = C extends unknown ? Omit<C, "ring"> : never;

/** See `headStartMs`. More than a claim takes in a LAN, and too short to delay a job noticeably. */
const HEAD_START_MS = 200;

const NOT_READY: Halt = {
  why: "notReady",
  words: "this node has not joined its cluster yet: wait for ring.ready()",
  cure: "Check its seeds",
  missing: [],
};

export class Group {
  readonly name: string;
  readonly options: ResolvedRingOptions;
  readonly #ports: GroupPorts;
  readonly #claims = new Map<number, ClaimOptions & { isGranted: boolean }>();
  readonly #records = new Map<number, (isCommitted: boolean) => void>();
  readonly #watchers = new Set<() => void>();
  readonly #recordWatchers = new Set<(committed: CommittedRecords) => void>();
  #beforeRetiring: () => void = noop;
  #phase: "new" | "loading" | "open" | "closed" = "new";
  /** Without a policy, agreement starts only with the first claim. */
  #isDormant: boolean;

  constructor(name: string, options: ResolvedRingOptions, isDormant: boolean, ports: GroupPorts) {
    this.name = name;
    this.options = options;
    this.#isDormant = isDormant;
    this.#ports = ports;
  }

  /** What the machine knows of the ring, while that is open there. */
  get state(): Readonly<RingState> | undefined {
    return this.#phase === "open" ? this.#ports.host.running?.agreement.ring(this.name) : undefined;
  }

  get isClosed(): boolean {
    return this.#phase === "closed";
  }

  /** Whether this node has a view, and with a policy a lease that lasts. */
  get mayAct(): boolean {
    const { host, clock } = this.#ports;
    return (
      this.#phase === "open" && host.running?.agreement.mayAct(this.name, clock.now()) === true
    );
  }

  /** For how many ms it may act at least, by its own clock. */
  get leaseMs(): number {
    return this.mayAct ? (this.state?.leaseUntil ?? Infinity) - this.#ports.clock.now() : 0;
  }

  /** Whether it has the tags of the ring. */
  get isEligible(): boolean {
    const local = this.#ports.host.running?.membership.local;
    return local !== undefined && !this.isClosed && hasTags(local, this.options);
  }

  /** Whether it takes its share of the keys. */
  get isMember(): boolean {
    const { state } = this;
    return (
      state !== undefined && state.wanted.isEligible && !state.isRetired && !this.#ports.isLeaving()
    );
  }

  get isHalted(): boolean {
    const { state } = this;
    if (this.isClosed || (state?.isDormant ?? this.#isDormant)) return false;
    if (this.options.rule !== "all") return !this.mayAct;
    return state?.coordinator === undefined && this.isEligible;
  }

  /** Why it may not act, or has no coordinator. */
  get halt(): Halt {
    const { state } = this;
    return (state && this.#ports.host.running?.agreement.haltOf(state)) ?? NOT_READY;
  }

  /** The coordinator that this node follows; after `close`, the last one that was announced. */
  get coordinator(): string | undefined {
    if (!this.isClosed) return this.state?.coordinator;
    return this.#ports.host.running?.agreement.cluster.hintOf(this.name)?.coordinator;
  }

  /** `undefined` also if it is this node. */
  get coordinatorPeer(): PeerId | undefined {
    const peer = this.#ports.host.running?.agreement.cluster.peerOf(this.coordinator ?? "");
    return peer === NO_PEER ? undefined : peer;
  }

  /** Living members of 9fb040c and earlier. */
  get elders(): readonly string[] {
    return this.state?.ledger?.elders ?? [];
  }

  /** The member that has the grant of a key, as far as this node knows. */
  holderOf(key: string): string | undefined {
    const ledger = this.mayAct ? this.state?.ledger : undefined;
    const run = ledger?.grants.get(key)?.run;
    return run === undefined
      ? undefined
      : ledger?.members.find((member) => member.run === run)?.name;
  }

  /**
   * How long this node delays its claim, so that the voter which rendezvous hashing prefers comes
   * first. This spreads jobs and ticks over the members.
   */
  headStartMs(name: string): number {
    const { ledger, run } = this.state ?? {};
    const voters = ledger?.members.filter(({ isVoter }) => isVoter) ?? [];
    const line = new Rendezvous(voters.map((voter) => ({ name: voter.name, weight: 1 })));
    const first = line.owner(name);
    return voters.some((voter) => voter.name === first && voter.run !== run) ? HEAD_START_MS : 0;
  }

  /** Calls back when view, lease, grants or the tags of this node may have changed. */
  watch(watcher: () => void): Unsubscribe {
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /** Calls back before this node asks to be removed. Records of that call still reach the next coordinator. */
  beforeRetiring(callback: () => void): void {
    this.#beforeRetiring = callback;
  }

  /** Reports the checkpoint of the records' store; `undefined` if the store is incomplete. */
  keep(checkpoint: string | undefined): void {
    const { state } = this;
    if (state !== undefined && state.wanted.kept !== checkpoint) {
      this.#command({ type: "keep", checkpoint });
    }
  }

  /** Calls back with the records of each commit. */
  watchRecords(watcher: (committed: CommittedRecords) => void): void {
    this.#recordWatchers.add(watcher);
  }

  /**
   * Asks for a job, a lock or a tick. No callback comes before this has returned.
   * @throws HearsayError `ERR_QUEUE_FULL`
   */
  claim(options: ClaimOptions): ClaimHandle {
    if (this.#claims.size >= MAX_CLAIMS) {
      const message = `${MAX_CLAIMS} calls wait in ring ${this.name} already: await some of them`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const id = this.#ports.nextId();
    this.#claims.set(id, { ...options, isGranted: false });
    const isOpen = this.#phase === "open";
    void Promise.resolve().then(() => {
      if (this.isClosed) this.#endClaim(id, "ineligible");
      else if (isOpen) this.#sendClaim(id);
      this.wake();
    });
    return { id, release: () => this.#release(id) };
  }

  /** At the coordinator: resolves with whether the records are committed. If not, they may still be. */
  record(records: readonly LedgerRecord[]): Promise<boolean> {
    if (this.state === undefined) return Promise.resolve(false);
    const id = this.#ports.nextId();
    return new Promise((resolve) => {
      this.#records.set(id, resolve);
      this.#command({ type: "record", id, records });
    });
  }

  /** Starts agreement, also without a policy. */
  wake(): void {
    if (!this.#isDormant) return;
    this.#isDormant = false;
    if (this.state?.isDormant === true) this.#open(undefined);
  }

  /** The node has become ready, or its tags have changed. */
  refresh(): void {
    const { host, readiness, file } = this.#ports;
    if (host.running === undefined || this.isClosed) return;
    if (!this.isEligible) this.#beforeRetiring();
    if (this.#phase === "open") return this.#command({ type: "wish", ...this.#candidacy });
    // A node that reaches no seed may be partitioned, and founding a ring would cause a split
    // brain. An arbiter prevents that.
    const isAlone =
      readiness.by === "alone" && !["all", "arbiter"].includes(String(this.options.rule));
    if (this.#phase !== "new" || readiness.by === undefined || isAlone) return;
    if (file === undefined) return this.#open(undefined);
    this.#phase = "loading";
    void file.read().then((saved) => this.#phase === "loading" && this.#open(saved));
  }

  /** The machine leaves the view when all grants are released. */
  close(): void {
    const wasOpen = this.#phase === "open";
    if (wasOpen) this.#beforeRetiring();
    this.#phase = "closed";
    if (wasOpen) this.#command({ type: "close" });
    for (const id of this.#claims.keys()) this.#endClaim(id, "ineligible");
    for (const watcher of this.#watchers) watcher();
    this.#watchers.clear();
  }

  /**
   * The group gets no further events. Until this call, a closed group still learns whether its last
   * records are committed.
   */
  end(): void {
    for (const resolve of this.#records.values()) resolve(false);
    this.#records.clear();
  }

  deliver(event: AgreementEvent): void {
    switch (event.type) {
      case "ringChanged":
        for (const watcher of this.#watchers) watcher();
        return;
      case "claimGranted":
        return this.#grant(event.id, event.token);
      case "claimEnded":
        return this.#endClaim(event.id, event.why);
      case "recorded":
        this.#records.get(event.id)?.(event.isCommitted);
        this.#records.delete(event.id);
        return;
      case "recordsChanged":
        for (const watcher of this.#recordWatchers) watcher(event);
        return;
      default:
    }
  }

  get #candidacy(): { readonly isEligible: boolean; readonly weight: number } {
    const weight = weightOf(this.#ports.host.need().membership.local, this.options);
    return { isEligible: this.isEligible, weight };
  }

  #open(saved: Uint8Array | undefined): void {
    const { host, clock, file } = this.#ports;
    if (host.running === undefined) return;
    const waiting = this.#phase === "open" ? [] : [...this.#claims.keys()];
    const wallMs = clock.wallMs?.() ?? 1000 * clock.epochSeconds();
    const memory = { wallMs, hasDisk: file !== undefined, saved };
    this.#phase = "open";
    this.#command({
      type: "open",
      rule: this.options.rule,
      ...this.#candidacy,
      isDormant: this.#isDormant,
      ...memory,
    });
    for (const id of waiting) this.#sendClaim(id);
    this.deliver({ type: "ringChanged", ring: this.name });
  }

  #sendClaim(id: number): void {
    const claim = this.#claims.get(id);
    if (claim === undefined) return;
    const { key, ttlMs = 0, rebalances = false } = claim;
    const replaces = claim.replaces?.id ?? 0;
    this.#claims.delete(replaces);
    this.#command({ type: "claim", claim: { id, key, ttlMs, replaces, rebalances } });
  }

  /** The machine keeps a tick until all know that it is taken. */
  #grant(id: number, token: number): void {
    const claim = this.#claims.get(id);
    if (claim === undefined) return;
    claim.isGranted = true;
    if (claim.ttlMs !== undefined) this.#claims.delete(id);
    claim.granted(token);
  }

  #endClaim(id: number, why: ClaimEnd): void {
    const claim = this.#claims.get(id);
    if (claim?.isGranted === false) this.#claims.delete(id);
    claim?.ended(why);
  }

  #release(id: number): void {
    const claim = this.#claims.get(id);
    if (claim === undefined) return;
    this.#claims.delete(id);
    this.#command({ type: "release", id });
    // The machine may not have got the claim that was to replace it.
    claim.replaces?.release();
  }

  #command(body: RingCommandBody<RingCommand>): void {
    const { driver, agreement } = this.#ports.host.running ?? {};
    if (agreement !== undefined)
      driver?.command(agreement.name, { ...body, ring: this.name } as RingCommand);
  }
}
