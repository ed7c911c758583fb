/**
 * The state that the members of a ring agree on: the ring's view, its grants, and the records of
 * other protocols.
 *
 * The leader publishes one change at a time. As in Elasticsearch's cluster coordination, a node
 * stores only the latest replicated state that it has accepted; there is no log.
 * @module
 */

/** The properties of a member's process that determine the consequences of its exit. */
export interface MemberProcess {
  /** The id by which evidence of an exit identifies the process. */
  readonly id: string;
  /**
   * Whether the process stores its votes on a disk, so that another process may return with them.
   */
  readonly hasDisk: boolean;
  /**
   * Whether work under its leases can continue after the process has exited, like the work of an
   * agent's clients.
   */
  readonly hasExternalWork: boolean;
}

/** One process in a view. */
export interface ViewMember {
  readonly name: string;
  /**
   * The voter's id. It lasts as long as the votes are remembered, so with a disk it outlives the
   * process and its name.
   */
  readonly voterId: number;
  /**
   * The id of the holder of leases and grants. It identifies one opening of the ring in one
   * process.
   */
  readonly run: number;
  readonly weight: number;
  /** The weight that all members are known to have accepted, or 0 for a new member. */
  readonly settledWeight: number;
  /**
   * False for a silent member that has lost its vote but keeps its keys until its lease expires.
   */
  readonly isVoter: boolean;
  /**
   * The member's process. It is missing until the member has a process id, and in vote files that
   * version 0.3 wrote.
   */
  readonly process?: MemberProcess | undefined;
}

/** A job, a lock or a tick that was granted to one claim. `token` is its fencing token. */
export interface Grant {
  readonly key: string;
  readonly run: number;
  readonly claim: number;
  readonly token: number;
  /**
   * For a tick, the time to live that determines how long it is remembered. It is 0 for jobs and
   * locks.
   */
  readonly ttlMs: number;
  /** Whether the holder is asked to stop its work and release the grant. */
  readonly isRecalled: boolean;
  /** Whether the tick has run, or may have run. */
  readonly isTaken: boolean;
  /**
   * For a tick, the time of the grant or a later time, in ms since 1970. It is missing in
   * the votes that version 0.4 stored.
   */
  readonly grantedAtMs?: number | undefined;
}

/** Whether the key of a grant or a claim is that of a lock. */
export function isLock(key: string): boolean {
  return key.startsWith("lock:");
}

/** A key-value pair of another protocol. The value `undefined` removes the key. */
export interface ReplicatedRecord {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

/**
 * The ids of the checkpoints. Each id has the form `series.number`, or is empty if there is no such
 * checkpoint. A checkpoint includes all checkpoints with lower numbers in its series.
 */
export interface Checkpoints {
  /** The last completed checkpoint. Earlier records were compacted out of the replicated state. */
  readonly base: string;
  readonly next: string;
}

/** The position of a replicated state in the history of its ring. */
export interface StatePosition {
  /**
   * The time when the ring was bootstrapped, with some random bits. If a split brain has
   * bootstrapped a ring twice, the older ring continues.
   */
  readonly historyId: number;
  readonly term: number;
  readonly version: number;
  /**
   * A random id for each publication, because under the policy `all`, two sides of a partition can
   * reach the same term and version.
   */
  readonly id: number;
}

/**
 * A part of a ring's history in which no commit was lost.
 * @see docs/protocols/one-time-values.md
 */
export interface StateEpoch {
  /** A random id. */
  readonly id: number;
  /** Which rows of a map count as written in this epoch, although they do not carry its id. */
  readonly adopts: "none" | "undecided" | "unmarked" | "all";
  /**
   * A checkpoint that a recovery has removed from the replicated state. A leader whose store lacks
   * this checkpoint starts a new epoch.
   */
  readonly checkpoint?: string | undefined;
  /**
   * This field is set if replicas may have had rows that the replicated state lacked. It is 0 until
   * a leader has merged those rows, and is then that leader's term.
   */
  readonly mergedIn?: number | undefined;
}

/** The point at which a ring last continued the history of a replica that did not vote. */
export interface StateOrigin {
  /** The position of that replica's replicated state. */
  readonly position: StatePosition;
  /** The first term after that position, which is at least the wall clock time in ms since 1970. */
  readonly term: number;
}

export interface ReplicatedState {
  position: StatePosition;
  /** The members of the view, starting with the oldest. The array is replaced, never modified. */
  members: readonly ViewMember[];
  /**
   * The previous view, which is kept until this replicated state is known to be committed. Until
   * then, decisions need a quorum of both views (joint consensus).
   */
  prior: readonly ViewMember[] | undefined;
  readonly grants: Map<string, Grant>;
  /** Change this map only with `setRecord`. */
  readonly records: Map<string, Uint8Array>;
  /** The total size of the values in `records`, in bytes. */
  recordBytes: number;
  lastToken: number;
  /**
   * The current epoch. It is missing under the policy `all`, and in the votes that version 0.4
   * stored.
   */
  epoch: StateEpoch | undefined;
  origin: StateOrigin | undefined;
}

/**
 * A delta against the replicated state with the id `baseId`, or a complete state if `baseId` is 0.
 */
export interface ReplicatedChange {
  readonly position: StatePosition;
  readonly baseId: number;
  /** The previous view. It is omitted if it equals the view of the base state. */
  readonly prior: readonly ViewMember[] | undefined;
  /** The members that are new or have changed. */
  readonly members: readonly ViewMember[];
  /** The `run` ids of the removed members. */
  readonly removed: readonly number[];
  readonly grants: readonly Grant[];
  readonly released: readonly string[];
  readonly records: readonly ReplicatedRecord[];
  readonly lastToken: number;
  /** Always sent empty, and ignored. The field has a position on the wire and in vote files. */
  readonly reserved: readonly string[];
  /** The epoch. It is omitted if it equals the epoch of the base state. */
  readonly epoch?: StateEpoch | undefined;
  /** This field is present only in a complete replicated state. */
  readonly origin?: StateOrigin | undefined;
}

/** The name of a map's ring is this prefix followed by the name of the map's store. */
export const MAP_RING_PREFIX = "hearsay.maps/";

/**
 * The ring of a map orders its updates. The ring of a program grants keys, jobs, locks and ticks.
 */
export type RingKind = "map" | "program";

/** Derives the kind of a ring from its name. For an open ring, use `RingState.kind`. */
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
  replicated.epoch = change.epoch ?? replicated.epoch;
  replicated.origin = change.origin ?? replicated.origin;
  return replicated;
}

export function setRecord(replicated: ReplicatedState, { key, value }: ReplicatedRecord): void {
  replicated.recordBytes += (value?.length ?? 0) - (replicated.records.get(key)?.length ?? 0);
  if (value === undefined) replicated.records.delete(key);
  else replicated.records.set(key, value);
}

/** Returns a snapshot of the whole state, for a node that lacks the previous replicated state. */
export function snapshotOf(replicated: ReplicatedState): ReplicatedChange {
  const { position, members, lastToken, epoch, origin } = replicated;
  const grants = [...replicated.grants.values()];
  const records = Array.from(replicated.records, ([key, value]) => ({ key, value }));
  const prior = replicated.prior ?? members;
  const none = { baseId: 0, removed: [], released: [], reserved: [] };
  return { ...none, position, prior, members, grants, records, lastToken, epoch, origin };
}

/**
 * Returns the entry that keeps the vote of an evicted member in the view. The entry has no weight,
 * and no process has its `run` id, so all nodes count its vote but give it no keys or
 * grants.
 */
export function placeholderOf(voter: ViewMember): ViewMember {
  return isPlaceholder(voter)
    ? voter
    : { ...voter, run: voter.voterId, weight: 0, settledWeight: 0 };
}

export function isPlaceholder({ run, voterId }: ViewMember): boolean {
  return run === voterId;
}

/** Returns the views that each need a quorum. */
export function viewsOf({ members, prior }: ReplicatedState): (readonly ViewMember[])[] {
  return prior === undefined || prior === members ? [members] : [members, prior];
}

/**
 * Whether the state at position `one` takes precedence over the state at position `other`, so that
 * `other` must not replace it.
 */
export function isAhead(one: StatePosition, other: StatePosition): boolean {
  if (one.historyId === 0 || other.historyId === 0) return one.historyId !== 0;
  if (one.historyId !== other.historyId) return one.historyId < other.historyId;
  return one.term === other.term ? one.version > other.version : one.term > other.term;
}

export function isOfLaterTerm(one: StatePosition, other: StatePosition): boolean {
  return one.historyId === other.historyId && one.term > other.term;
}
