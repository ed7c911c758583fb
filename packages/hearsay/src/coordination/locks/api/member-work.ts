/**
 * One member's answer to the request `hearsay.work`: its own jobs, locks and rings, as JSON.
 * All times are durations, so that they do not depend on the members' clocks.
 * @see docs/protocols/rings.md#jobs
 * @module
 */
import type { RingView } from "../../rings/api/ring-view.ts";
import type { JobView } from "./single-job.ts";

export interface MemberJob extends JobView {
  readonly ring: string;
  /** How long the job has been assigned to this member, or `undefined` if it is not. */
  readonly heldMs: number | undefined;
}

export interface MemberLock {
  readonly name: string;
  readonly ring: string;
  holder: string | undefined;
  /** How long this member has held the lock, or `undefined` if it does not hold it. */
  heldMs: number | undefined;
  waitingCalls: number;
  /** How long the oldest waiting call has waited. */
  waitingMs: number;
}

export interface MemberWork {
  readonly jobs: readonly MemberJob[];
  readonly locks: readonly MemberLock[];
  readonly rings: readonly RingView[];
  readonly isTruncated: boolean;
}

/**
 * The maximum number of characters of JSON in each list (jobs, locks, rings) that a member sends
 * for `node.work`. Further rows are omitted, and the member is listed in `truncated`.
 */
const MAX_WORK_LIST_CHARS = 65_536;

/**
 * Truncates the lists, keeping the rows that an operator needs most: problems first, then the jobs
 * and locks that the member holds.
 */
export function boundedWork(work: MemberWork): MemberWork {
  let { isTruncated } = work;
  function first<Row>(rows: readonly Row[], urgencyOf: (row: Row) => number): Row[] {
    const sorted = rows.toSorted((a, b) => urgencyOf(b) - urgencyOf(a));
    let chars = 0;
    const end = sorted.findIndex(
      (row) => (chars += JSON.stringify(row).length) > MAX_WORK_LIST_CHARS,
    );
    if (end === -1) return sorted;
    isTruncated = true;
    return sorted.slice(0, end);
  }
  const jobs = first(work.jobs, ({ failure, halt, heldMs }) =>
    failure?.isFailing ? 3 : halt ? 2 : Number(heldMs !== undefined),
  );
  const locks = first(work.locks, ({ heldMs = 0, waitingMs }) => Math.max(heldMs, waitingMs));
  const rings = first(work.rings, ({ halt }) => Number(halt !== undefined));
  return { jobs, locks, rings, isTruncated };
}

type Check = (value: unknown) => boolean;

const isString: Check = (value) => typeof value === "string";
const isBoolean: Check = (value) => typeof value === "boolean";
const isNumber: Check = Number.isFinite;

function optional(check: Check): Check {
  return (value) => value === undefined || check(value);
}

function listOf(check: Check): Check {
  return (value) => Array.isArray(value) && value.every(check);
}

/** Accepts unknown fields, which a later version may add. */
function objectOf(fields: Readonly<Record<string, Check>>): Check {
  const checks = Object.entries(fields);
  return (value) =>
    typeof value === "object" &&
    value !== null &&
    checks.every(([key, check]) => check(Reflect.get(value, key)));
}

export function isMemberWork(value: unknown): value is MemberWork {
  const [member, members] = [optional(isString), listOf(isString)];
  const halt = optional(
    objectOf({ why: isString, words: isString, cure: isString, missing: members, forMs: isNumber }),
  );
  const failure = optional(
    objectOf({ isFailing: isBoolean, count: isNumber, message: isString, agoMs: isNumber }),
  );
  const held = { name: isString, ring: isString, heldMs: optional(isNumber) };
  return objectOf({
    jobs: listOf(objectOf({ ...held, runner: member, halt, failure })),
    locks: listOf(
      objectOf({ ...held, holder: member, waitingCalls: isNumber, waitingMs: isNumber }),
    ),
    rings: listOf(
      objectOf({ name: isString, policy: isString, coordinator: member, voters: members, halt }),
    ),
    isTruncated: isBoolean,
  })(value);
}
