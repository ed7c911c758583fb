/** What must never happen in the history of a job and a lock. */

/** One call of the function of a job or a lock. Times are ms on the machine's monotonic clock. */
export interface Run {
  readonly node: string;
  readonly kind: "job" | "lock";
  readonly token: number;
  readonly startedAt: number;
  /** The latest time at which its signal was surely not due to abort. A very short run has none. */
  readonly heldAt?: number;
  readonly endedAt?: number;
}

/** Two holders at once, and tokens that do not grow. */
export function violations(runs: readonly Run[]): string[] {
  const found: string[] = [];
  const latest = new Map<Run["kind"], Run>();
  const held = runs.filter(({ heldAt }) => heldAt !== undefined);
  for (const run of held.toSorted((a, b) => a.startedAt - b.startedAt)) {
    const before = latest.get(run.kind);
    latest.set(run.kind, run);
    if (before === undefined) continue;
    const both = JSON.stringify([before, run]);
    if ((before.heldAt as number) >= run.startedAt) found.push(`two holders: ${both}`);
    if (before.token >= run.token) found.push(`the token did not grow: ${both}`);
  }
  return found;
}
