/**
 * Whether the calls of a history have an order that agrees with their times, and in which one object gives their results.
 *
 * The search is that of Wing and Gong, with Lowe's memory of the states that it has seen. Each key is searched alone.
 * @see Lowe 2017, Testing for linearizability
 * @module
 */

/** After a crash or a fault, an instance can serve this long under an old lease. */
const LEASES_END_MS = 6500;

/** One call. A call that is known to have had no effect is left out. */
export interface Call {
  readonly key: string;
  readonly process: string;
  /** Only the search adds a rollback. */
  readonly f: "add" | "update" | "take" | "latest" | "rollback";
  /** `add`: the amount. `update`: the new value. */
  readonly value: number;
  /** `add`: the sum that it returned. `update`: the value that its function got last. `take`, `latest`: the result. 0 stands for no value. */
  seen: number | null;
  readonly calledMs: number;
  /** `null` if the outcome is unknown: it may take effect at any later time, or never. */
  returnedMs: number | null;
}

/** At one moment of this period, each key may return to an earlier value. */
export interface Rollback {
  readonly fromMs: number;
  readonly toMs: number;
  /** After `"allGone"`, a returning replica may have any earlier write. */
  readonly cause?: string;
  /** When a replica has returned that may have the writes of this period. */
  readonly returnMs?: number;
  /** Since when two rings have served. The calls from then until `toMs` have no common order. */
  readonly splitMs?: number;
  /** Whether all values stay, and only `take` may withhold the earlier values. */
  readonly keepsValues?: boolean;
}

interface State {
  readonly value: number;
  /** A lost write that had ended before this time is older than the key's row. */
  readonly rowMs: number;
}

/** The state after a rollback, until a call shows the value. */
const UNKNOWN = Infinity;

/** The state after a call; `undefined` if the call is not possible. */
function after(state: number, { f, value, seen }: Call): number | undefined {
  if (f === "add") return seen === null || seen === state + value ? state + value : undefined;
  if (f === "take") return seen === null || seen === state ? 0 : undefined;
  if (f === "latest") return seen === state ? state : undefined;
  return seen === state ? value : undefined;
}

/** The same for the calls of one key, in a history with rollbacks. */
function modelOf(calls: readonly Call[], rollbacks: readonly Rollback[]) {
  const predatesRollback = (value: number, { returnedMs }: Call): boolean => {
    const begun = rollbacks.filter(({ fromMs }) => fromMs <= (returnedMs ?? Infinity));
    const earlier = calls.filter(({ calledMs }) => begun.some(({ toMs }) => calledMs <= toMs));
    const sum = earlier.reduce((all, one) => all + (one.f === "add" ? one.value : 0), 0);
    return value <= sum || earlier.some((one) => one.f === "update" && one.value === value);
  };
  // The old leader still accepts updates while its lease lasts, but cannot acknowledge them.
  const isOfOldLeader = (value: number, { returnedMs }: Call): boolean => {
    const update = calls.find((one) => one.f === "update" && one.value === value);
    if (update?.returnedMs !== null) return false;
    return rollbacks.some(
      ({ fromMs, toMs }) =>
        fromMs <= (returnedMs ?? Infinity) && update.calledMs <= toMs + LEASES_END_MS,
    );
  };
  return (state: number, step: Call): number | undefined => {
    if (step.f === "rollback") return UNKNOWN;
    const { f, value, seen } = step;
    // `take` withholds a value that a lost update may have taken, and deletes nothing.
    const isEmpty = f === "take" && seen === 0;
    if (isEmpty && (state === UNKNOWN || predatesRollback(state, step))) return state;
    if (isEmpty && isOfOldLeader(state, step)) return state;
    if (state !== UNKNOWN) return after(state, step);
    if (seen === null) return state;
    const found = f === "add" ? seen - value : seen;
    // An `add` without an outcome may have counted since the rollback.
    const doubtful = calls.filter((one) => one.f === "add" && one.returnedMs === null).length;
    return predatesRollback(found - doubtful, step) ? after(found, step) : undefined;
  };
}

/** The value that a call has written, if that is known. */
function writtenBy({ f, value, seen }: Call): number | undefined {
  if (seen === null) return undefined;
  if (f === "take") return seen === 0 ? undefined : 0;
  return f === "add" ? seen : f === "update" ? value : undefined;
}

/**
 * The possible states after a call. The rows of a returning replica merge like writes of `set`, so a lost write
 * takes effect again unless its key has a later row.
 * @see docs/protocols/recovery.md#merging-the-rows
 */
function mergingModelOf(calls: readonly Call[], rollbacks: readonly Rollback[]) {
  const model = modelOf(calls, rollbacks);
  const rows = rollbacks.flatMap(({ cause, fromMs, toMs, returnMs }) => {
    if (returnMs === undefined) return [];
    const isAll = cause === "allGone";
    return calls.flatMap((call) => {
      // Only a read shows the result of a write without an outcome.
      const read = isAll && call.f === "latest" && call.seen !== 0 ? call.seen : null;
      const [value, endMs] = [read ?? writtenBy(call), call.returnedMs ?? toMs];
      if (value === undefined || (endMs < fromMs && !isAll) || call.calledMs > toMs) return [];
      return { value, rowMs: call.calledMs, endMs, returnMs };
    });
  });
  const firstWriteMs = (value: number): number =>
    calls.find((call) => value !== 0 && writtenBy(call) === value)?.calledMs ?? -Infinity;
  return (state: State, step: Call): State[] => {
    const later = rows.filter(
      ({ endMs, returnMs }) => endMs >= state.rowMs && returnMs <= (step.returnedMs ?? Infinity),
    );
    return [state, ...later].flatMap((before) => {
      const value = model(before.value, step);
      if (value === undefined) return [];
      if (value === before.value) return { value, rowMs: before.rowMs };
      // A read changes the state only when it shows the result of a rollback.
      return { value, rowMs: step.f === "latest" ? firstWriteMs(value) : Infinity };
    });
  };
}

/** The call at which the search got no further; `undefined` if the history is linearizable. */
export function firstIllegalCall(
  history: readonly Call[],
  rollbacks: readonly Rollback[] = [],
): Call | undefined {
  const losses = rollbacks.filter(({ keepsValues }) => keepsValues !== true);
  for (const key of new Set(history.map((call) => call.key))) {
    const own = history.filter((call) => call.key === key);
    const extra = losses.map((loss) => stepOf(loss, own));
    const steps = [...own.flatMap((call) => orderedPart(call, rollbacks)), ...extra].toSorted(
      (a, b) => a.calledMs - b.calledMs,
    );
    const stuck = search(steps, mergingModelOf(own, rollbacks));
    if (stuck !== undefined) return stuck;
  }
  return undefined;
}

/** A survivor of a lost majority reads the old value while its lease lasts, but commits nothing. */
function stepOf({ cause, fromMs, toMs }: Rollback, calls: readonly Call[]): Call {
  const commitsMs = calls.flatMap(({ f, returnedMs }) =>
    f !== "latest" && returnedMs !== null && returnedMs > toMs ? returnedMs : [],
  );
  const leaseEndMs = Math.min(toMs + LEASES_END_MS, ...commitsMs);
  const reads = calls.filter(
    ({ f, returnedMs }) => f === "latest" && (returnedMs ?? Infinity) < leaseEndMs,
  );
  const readsMs = cause === "majorityLost" ? reads.map(({ returnedMs }) => returnedMs ?? 0) : [];
  const returnedMs = Math.max(toMs, ...readsMs);
  return {
    key: "",
    process: "",
    f: "rollback",
    value: 0,
    seen: null,
    calledMs: fromMs,
    returnedMs,
  };
}

/** A call within a split is left out, and one that reaches into it may or may not have an effect. */
function orderedPart(call: Call, rollbacks: readonly Rollback[]): Call[] {
  const endMs = call.returnedMs ?? Infinity;
  const splits = rollbacks.filter(
    ({ splitMs, toMs }) => splitMs !== undefined && splitMs <= endMs && call.calledMs <= toMs,
  );
  if (splits.length === 0) return [call];
  const isWithin = splits.some(
    ({ splitMs = 0, toMs }) => splitMs <= call.calledMs && endMs <= toMs,
  );
  return isWithin ? [] : [{ ...call, returnedMs: null }];
}

/** A call of `take` that got the same value as an earlier call. Every update must write a new value. */
export function secondTake(history: readonly Call[]): Call | undefined {
  const takes = history.filter(({ f, seen }) => f === "take" && (seen ?? 0) !== 0);
  return takes.find((call) => call !== takes.find(({ seen }) => seen === call.seen));
}

function search(
  calls: readonly Call[],
  model: ReturnType<typeof mergingModelOf>,
): Call | undefined {
  const seen = new Set<string>();
  const stack = [{ state: { value: 0, rowMs: Infinity }, open: calls.map((_, i) => i) }];
  let furthest: Call | undefined;
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const { state, open } = top;
    const { next, due } = frontOf(calls, open);
    if (due === undefined) return undefined;
    if ((due.returnedMs ?? 0) >= (furthest?.returnedMs ?? 0)) furthest = due;
    // The calls after the front are all open, so the front names the whole set.
    const name = `${state.value} ${state.rowMs} ${open.length} ${next.join()}`;
    if (seen.has(name)) continue;
    seen.add(name);
    // Equal calls without an outcome can stand in for each other.
    const tried = new Set<string>();
    // So can rollbacks, of which the one that ends first is used first.
    const [rollback] = next
      .map((index) => calls[index] as Call)
      .filter(({ f }) => f === "rollback")
      .toSorted((a, b) => (a.returnedMs ?? 0) - (b.returnedMs ?? 0));
    for (const index of next) {
      const call = calls[index] as Call;
      if (call.f === "rollback" && call !== rollback) continue;
      const kind = call.returnedMs === null ? `${call.f} ${call.value} ${call.seen}` : `${index}`;
      if (tried.has(kind)) continue;
      tried.add(kind);
      for (const then of model(state, call))
        stack.push({ state: then, open: open.filter((i) => i !== index) });
    }
  }
  return furthest;
}

/** The open call that returned first, and those that were made before then: one of them takes effect next. */
function frontOf(calls: readonly Call[], open: readonly number[]) {
  const next: number[] = [];
  let due: Call | undefined;
  for (const index of open) {
    const call = calls[index] as Call;
    const dueMs = due?.returnedMs ?? Infinity;
    if (call.calledMs > dueMs) break;
    next.push(index);
    if ((call.returnedMs ?? Infinity) < dueMs) due = call;
  }
  return { next, due };
}
