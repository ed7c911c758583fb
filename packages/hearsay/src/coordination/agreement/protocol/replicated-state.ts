/**
 * What the members of a ring agree on: its view, its grants, and records of other protocols.
 *
 * The leader publishes one change at a time. A node has only the latest replicated state that it has accepted, as in Elasticsearch's
 * cluster coordination; there is no log.
 * @module
 */

/** What follows when the process of a member exits. */
export interface MemberProcess {
  /** Evidence of an exit names this id. */
  readonly id: string;
  /** Its votes are on a disk, so another process may return with them. */
  readonly hasDisk: boolean;
  /** Work under its leases can continue after it has exited, as that of an agent's clients does. */
  readonly hasExternalWork: boolean;
}

/** One process in a view. */
export interface ViewMember {
  readonly name: string;
  /**
   * The voter's id. It lasts as long as its votes are remembered: with a disk, beyond the process
   * and its name.
   */
  readonly voterId: number;
  /** Identifies the holder of leases and grants: one opening of the ring in one process. */
  readonly run: number;
  readonly weight: number;
  /** The weight that all members are known to have accepted; 0 for a newcomer. */
  readonly settledWeight: number;
  /** False for a silent member that has lost its vote, and keeps its keys until its lease ends. */
  readonly isVoter: boolean;
  /** Missing until the member has a process id, and in votes that 0.3 has stored. */
  readonly process?: MemberProcess | undefined;
}

/** A job, a lock or a tick that was granted to one claim. `token` is its fencing token. */
export interface Grant {
  readonly key: string;
  readonly run: number;
  readonly claim: number;
  readonly token: number;
  /** How long a tick is remembered; 0 for jobs and locks. */
  readonly ttlMs: number;
  /** The holder is asked to end its work and release it. */
  readonly isRecalled: boolean;
  /** The tick has run, or may have. */
  readonly isTaken: boolean;
  /** For a tick: the time of the grant or later, in ms since 1970. Missing in a replicated state from version 0.4. */
  readonly grantedAtMs?: number | undefined;
}

/** A value of another protocol; `undefined` removes it. */
export interface ReplicatedRecord {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

/** Each is `series.number`, or empty if there is none. It includes the lower numbers of its series. */
export interface Checkpoints {
  /** Records from before it have left the replicated state. */
  readonly base: string;
  readonly next: string;
}

/** The place of a replicated state in the history of its ring. */
export interface StatePosition {
  /**
   * When the ring was bootstrapped, with some random bits. If a split brain has bootstrapped a ring twice,
   * the older one continues.
   */
  readonly historyId: number;
  readonly term: number;
  readonly version: number;
  /**
   * Random for each publication: under the policy `all`, two sides can reach the same term and
   * version.
   */
  readonly id: number;
}

/**
 * A part of a ring's history in which no commit was lost.
 * @see docs/protocols/one-time-values.md
 */
export interface StateEpoch {
  /** Random. */
  readonly id: number;
  /** Which rows of a map count as this epoch's although they do not name it. */
  readonly adopts: "none" | "undecided" | "unmarked" | "all";
  /** A checkpoint that a recovery has removed from the replicated state. A leader whose store lacks it starts a new epoch. */
  readonly checkpoint?: string | undefined;
  /**
   * Set if replicas may have had rows that the replicated state lacked. It is 0 until a leader has merged
   * those rows, and then that leader's term.
   */
  readonly mergedIn?: number | undefined;
}

/** Where a ring has last continued the history of a replica that did not vote. */
export interface StateOrigin {
  /** The position of that replica's replicated state. */
  readonly position: StatePosition;
  /** The first term after it, which is at least the time in ms since 1970. */
  readonly term: number;
}

export interface ReplicatedState {
  position: StatePosition;
  /** The oldest first. The array is replaced, never changed. */
  members: readonly ViewMember[];
  /**
   * The previous view, until this replicated state is known to be committed. Until then both need a quorum
   * (joint consensus).
   */
  prior: readonly ViewMember[] | undefined;
  readonly grants: Map<string, Grant>;
  /** Change it only with `setRecord`. */
  readonly records: Map<string, Uint8Array>;
  /** The bytes of all values in `records`. */
  recordBytes: number;
  lastToken: number;
  /** The live peers before 0.5, so that a later leader also applies `oldMembersTokenBound`. */
  elders: readonly string[];
  /** Missing under the policy `all`, and in a replicated state from version 0.4. */
  epoch: StateEpoch | undefined;
  origin: StateOrigin | undefined;
}

/** The difference from the replicated state with the id `baseId`; a whole state if that is 0. */
export interface ReplicatedChange {
  readonly position: StatePosition;
  readonly baseId: number;
  /** Given unless it is the view of the base. */
  readonly prior: readonly ViewMember[] | undefined;
  /** New members, and new states of others. */
  readonly members: readonly ViewMember[];
  /** Runs that are no members any more. */
  readonly removed: readonly number[];
  readonly grants: readonly Grant[];
  readonly released: readonly string[];
  readonly records: readonly ReplicatedRecord[];
  readonly lastToken: number;
  readonly elders: readonly string[];
  /** Given unless it is the epoch of the base. */
  readonly epoch?: StateEpoch | undefined;
  /** Only in a whole replicated state. */
  readonly origin?: StateOrigin | undefined;
}

/** The name of a map's ring is this prefix and the name of its store. */
export const MAP_RING_PREFIX = "hearsay.maps/";

/** The ring of a map orders its updates. The ring of a program grants keys, jobs, locks and ticks. */
export type RingKind = "map" | "program";

/** For a ring that is not open. An open ring has `RingState.kind`. */
export function ringKindOf(name: string): RingKind {
  return name.startsWith(MAP_RING_PREFIX) ? "map" : "program";
}

export const NO_POSITION: StatePosition = { historyId: 0, term: 0, version: 0, id: 0 };

export function emptyReplicatedState(): ReplicatedState {
  return {
    position: NO_POSITION,
    members: [],
    prior: undefined,
    grants: new Map(),
    records: new Map(),
    recordBytes: 0,
    lastToken: 0,
    elders: [],
    epoch: undefined,
    origin: undefined,
  };
}

/** Changes a replicated state in place, and returns it. */
export function applyChange(
  replicated: ReplicatedState,
  change: ReplicatedChange,
): ReplicatedState {
  replicated.prior = change.prior ?? replicated.members;
  if (change.members.length + change.removed.length > 0) {
    const members = new Map(replicated.members.map((member) => [member.run, member]));
    for (const run of change.removed) members.delete(run);
    for (const member of change.members) members.set(member.run, member);
    replicated.members = [...members.values()];
  }
  for (const key of change.released) replicated.grants.delete(key);
  for (const grant of change.grants) replicated.grants.set(grant.key, grant);
  for (const record of change.records) setRecord(replicated, record);
  replicated.position = change.position;
  replicated.lastToken = change.lastToken;
  replicated.elders = change.elders;
  replicated.epoch = change.epoch ?? replicated.epoch;
  replicated.origin = change.origin ?? replicated.origin;
  return replicated;
}

export function setRecord(replicated: ReplicatedState, { key, value }: ReplicatedRecord): void {
  replicated.recordBytes += (value?.length ?? 0) - (replicated.records.get(key)?.length ?? 0);
  if (value === undefined) replicated.records.delete(key);
  else replicated.records.set(key, value);
}

/** A snapshot, for a node that lacks the previous replicated state. */
export function snapshotOf(replicated: ReplicatedState): ReplicatedChange {
  const { position, members, lastToken, elders, epoch, origin } = replicated;
  const grants = [...replicated.grants.values()];
  const records = Array.from(replicated.records, ([key, value]) => ({ key, value }));
  const prior = replicated.prior ?? members;
  const none = { baseId: 0, removed: [], released: [] };
  return { ...none, position, prior, members, grants, records, lastToken, elders, epoch, origin };
}

/**
 * The entry that keeps the vote of an evicted member in the view. It has no weight, and no process
 * has its run, so nodes of all versions count its vote and give it no keys or grants.
 */
export function placeholderOf(voter: ViewMember): ViewMember {
  return isPlaceholder(voter)
    ? voter
    : { ...voter, run: voter.voterId, weight: 0, settledWeight: 0 };
}

export function isPlaceholder({ run, voterId }: ViewMember): boolean {
  return run === voterId;
}

/** The views that must each give a quorum. */
export function viewsOf({ members, prior }: ReplicatedState): (readonly ViewMember[])[] {
  return prior === undefined || prior === members ? [members] : [members, prior];
}

/** Whether a node at `one` must not lose its replicated state to a node at `other`. */
export function isAhead(one: StatePosition, other: StatePosition): boolean {
  if (one.historyId === 0 || other.historyId === 0) return one.historyId !== 0;
  if (one.historyId !== other.historyId) return one.historyId < other.historyId;
  return one.term === other.term ? one.version > other.version : one.term > other.term;
}

export function isOfLaterTerm(one: StatePosition, other: StatePosition): boolean {
  return one.historyId === other.historyId && one.term > other.term;
}
