/**
 * Merges the answers of members into one row for each job, lock and ring.
 * @module
 */
import type { RingView } from "../../rings/api/ring-view.ts";
import type { JobFailure } from "./job-failures.ts";
import type { MemberJob, MemberLock, MemberWork } from "./member-work.ts";
import type { JobView } from "./single-job.ts";

/**
 * The result of `node.work`. It is not an atomic snapshot, because members answer at slightly
 * different times.
 */
export interface ClusterWork {
  /** The jobs, sorted by name. */
  readonly jobs: readonly ClusterJob[];
  /** The locks that are held or awaited, sorted by name. */
  readonly locks: readonly ClusterLock[];
  /** The open rings, sorted by name. */
  readonly rings: readonly ClusterRing[];
  /** The members whose work is missing from the result, each with a human-readable reason. */
  readonly unanswered: readonly { readonly member: string; readonly reason: string }[];
  /** The members whose work is listed only in part, because it exceeds a size limit. */
  readonly truncated: readonly string[];
}

/** A job that is open on at least one member. */
export interface ClusterJob extends JobView {
  /** The name of the job's ring. */
  readonly ring: string;
  /**
   * How many milliseconds the job has been assigned to its runner. It is set only if the runner has
   * answered.
   */
  readonly heldMs: number | undefined;
  /** The other members that take part in the job. */
  readonly waiting: readonly string[];
  /** The job's last error, and the member on which it was thrown. */
  readonly failure?: (JobFailure & { readonly member: string }) | undefined;
}

/** A lock that any member holds or waits for. */
export interface ClusterLock {
  /** The name of the lock. */
  readonly name: string;
  /** The name of the lock's ring. */
  readonly ring: string;
  /** The member that holds the lock. */
  readonly holder: string | undefined;
  /** For how many milliseconds the lock has been held, if the holder has answered. */
  readonly heldMs: number | undefined;
  /**
   * The members that are waiting for the lock, each with the number of its waiting calls and its
   * longest wait. The member with the longest wait comes first.
   */
  readonly waiting: readonly {
    readonly member: string;
    readonly calls: number;
    readonly forMs: number;
  }[];
}

/** A ring that any member has open. */
export interface ClusterRing extends RingView {
  /**
   * The member whose view of the ring this is: this node if it has the ring open, and otherwise
   * preferably the ring's leader.
   */
  readonly seenBy: string;
  /** The members on which the ring is unavailable. */
  readonly haltedAt: readonly string[];
}

/**
 * The maximum number of rows in each list (jobs, locks, rings) of `node.work`. Further rows are
 * omitted, and their members are listed in `truncated`.
 */
const MAX_WORK_ROWS = 2048;

export class WorkTable {
  readonly #self: string;
  readonly #jobs = new Map<string, ClusterJob>();
  readonly #locks = new Map<string, ClusterLock>();
  readonly #rings = new Map<string, ClusterRing>();
  readonly #unanswered = new Map<string, ClusterWork["unanswered"][number]>();
  readonly #truncated = new Set<string>();

  constructor(self: string, own: MemberWork) {
    this.#self = self;
    this.add(self, own);
  }

  add(member: string, { jobs, locks, rings, isTruncated }: MemberWork): void {
    const put = <Row>(rows: Map<string, Row>, key: string, merge: (known?: Row) => Row): void => {
      if (rows.size < MAX_WORK_ROWS || rows.has(key)) rows.set(key, merge(rows.get(key)));
      else this.#truncated.add(member);
    };
    if (isTruncated) this.#truncated.add(member);
    for (const job of jobs) put(this.#jobs, keyOf(job), (known) => mergeJob(member, job, known));
    for (const lock of locks)
      put(this.#locks, keyOf(lock), (known) => mergeLock(member, lock, known));
    for (const ring of rings)
      put(this.#rings, ring.name, (known) => this.#mergeRing(member, ring, known));
  }

  addUnanswered(member: string, reason: string): void {
    this.#unanswered.set(member, { member, reason });
  }

  get result(): ClusterWork {
    return {
      jobs: sortedByKey(this.#jobs),
      locks: sortedByKey(this.#locks),
      rings: sortedByKey(this.#rings),
      unanswered: sortedByKey(this.#unanswered),
      truncated: [...this.#truncated].toSorted(),
    };
  }

  #mergeRing(member: string, ring: RingView, known?: ClusterRing): ClusterRing {
    const { name, policy, coordinator, voters, halt } = ring;
    const haltedAt = (known?.haltedAt ?? []).concat(halt ? member : []);
    if (known && (known.seenBy === this.#self || coordinator !== member))
      return { ...known, haltedAt };
    return { name, policy, coordinator, voters, halt, seenBy: member, haltedAt };
  }
}

function mergeJob(member: string, job: MemberJob, known?: ClusterJob): ClusterJob {
  const isBetter = !known || isNewerHolder(job, known) || (!known.runner && !!job.runner);
  const { name, ring, runner, heldMs, halt } = isBetter ? job : known;
  const waiting = (known?.waiting ?? []).concat(job.heldMs === undefined ? member : []);
  const failure =
    job.failure && job.failure.agoMs < (known?.failure?.agoMs ?? Infinity)
      ? { ...job.failure, member }
      : known?.failure;
  return { name, runner, halt, ring, heldMs, waiting, failure };
}

function mergeLock(member: string, lock: MemberLock, known?: ClusterLock): ClusterLock {
  const isBetter = known?.holder === undefined || isNewerHolder(lock, known);
  const { name, ring, holder, heldMs } = isBetter ? lock : known;
  const { waitingCalls: calls, waitingMs: forMs } = lock;
  const waiting = (known?.waiting ?? []).concat(calls > 0 ? { member, calls, forMs } : []);
  return { name, ring, holder, heldMs, waiting: waiting.toSorted((a, b) => b.forMs - a.forMs) };
}

/**
 * A holder's own report takes precedence over an observer's. If a grant moves between the answers
 * of two members, both report holding it, and the shorter hold is the newer one.
 */
function isNewerHolder(row: MemberJob | MemberLock, known: ClusterJob | ClusterLock): boolean {
  return (row.heldMs ?? Infinity) < (known.heldMs ?? Infinity);
}

function keyOf({ name, ring }: MemberJob | MemberLock): string {
  return JSON.stringify([name, ring]);
}

function sortedByKey<Row>(rows: ReadonlyMap<string, Row>): Row[] {
  return [...rows.keys()].toSorted().map((key) => rows.get(key) as Row);
}
