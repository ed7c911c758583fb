/**
 * Whether the calls of a history have an order that agrees with their times, and in which one object gives their results.
 *
 * The search is that of Wing and Gong, with Lowe's memory of the states that it has seen. Each key is searched alone.
 * @see Lowe 2017, Testing for linearizability
 * @module
 */

/** One call. A call that is known to have had no effect is left out. */
export interface Call {
  readonly key: string;
  readonly process: string;
  readonly f: "acquire" | "release" | "add" | "update" | "take" | "latest";
  /** `acquire`, `release`: the token. `add`: the amount. `update`: the new value. */
  readonly value: number;
  /** `add`: the sum that it returned. `update`: the value that its function got last. `take`, `latest`: the result. 0 stands for no value. */
  seen: number | null;
  readonly calledMs: number;
  /** `null` if the outcome is unknown: it may take effect at any later time, or never. */
  returnedMs: number | null;
}

/** The state after a call; `undefined` if the call is not possible. A lock that is held has its token negated. */
function after(state: number, { f, value, seen }: Call): number | undefined {
  if (f === "acquire") return state >= 0 && value > state ? -value : undefined;
  if (f === "release") return state === -value ? value : undefined;
  if (f === "add") return seen === null || seen === state + value ? state + value : undefined;
  if (f === "take") return seen === null || seen === state ? 0 : undefined;
  if (f === "latest") return seen === state ? state : undefined;
  return seen === state ? value : undefined;
}

/** The call at which the search got no further; `undefined` if the history is linearizable. */
export function firstIllegalCall(history: readonly Call[]): Call | undefined {
  for (const key of new Set(history.map((call) => call.key))) {
    const own = history.filter((call) => call.key === key);
    const stuck = search(own.toSorted((a, b) => a.calledMs - b.calledMs));
    if (stuck !== undefined) return stuck;
  }
  return undefined;
}

/** The history as it was known at a time: later calls are missing, and those in flight have no outcome. */
export function historyAt(history: readonly Call[], ms: number): Call[] {
  const known = (call: Call): Call => {
    if ((call.returnedMs ?? 0) < ms) return call;
    return {
      ...call,
      seen: call.f === "add" || call.f === "take" ? null : call.seen,
      returnedMs: null,
    };
  };
  return history.filter(({ calledMs }) => calledMs <= ms).map(known);
}

export function jsonLinesOf(history: readonly Call[]): string {
  return history.map((call) => `${JSON.stringify(call)}\n`).join("");
}

function search(calls: readonly Call[]): Call | undefined {
  const seen = new Set<string>();
  const stack = [{ state: 0, open: calls.map((_, i) => i) }];
  let furthest: Call | undefined;
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const { state, open } = top;
    const { next, due } = frontOf(calls, open);
    if (due === undefined) return undefined;
    if ((due.returnedMs ?? 0) >= (furthest?.returnedMs ?? 0)) furthest = due;
    // The calls after the front are all open, so the front names the whole set.
    const name = `${state} ${open.length} ${next.join()}`;
    if (seen.has(name)) continue;
    seen.add(name);
    // Equal calls without an outcome can stand in for each other.
    const tried = new Set<string>();
    for (const index of next) {
      const call = calls[index] as Call;
      const kind = call.returnedMs === null ? `${call.f} ${call.value} ${call.seen}` : `${index}`;
      const then = tried.has(kind) ? undefined : after(state, call);
      tried.add(kind);
      if (then !== undefined) stack.push({ state: then, open: open.filter((i) => i !== index) });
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
