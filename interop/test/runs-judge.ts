/**
 * Judges what the processes of `worker-process.ts` have done. Their times come from the monotonic clock of this machine, which all
 * network namespaces share.
 */

/** A line of a worker. */
export interface Deed {
  readonly by: string;
  readonly at: number;
  /** The job `start`s, does `work` while its lease lasts, and `end`s. `fail`: a member is declared dead. */
  readonly type: "start" | "work" | "end" | "tick" | "fail" | "voters" | "frozen";
  readonly token?: number;
  /** The tick, the dead member, or the voters that it knows. */
  readonly about?: string;
}

export function machineMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** Work of a run after a later one has started, and tokens that do not grow. This holds however late a process is. */
export function staleWork(deeds: readonly Deed[]): string[] {
  const faults: string[] = [];
  let latest: Deed | undefined;
  for (const deed of inOrder(deeds)) {
    const { type, by, token = 0 } = deed;
    if (type !== "work") continue;
    if (token > (latest?.token ?? 0)) latest = deed;
    else if (token !== latest?.token || by !== latest.by)
      faults.push(`${by} works with ${token} after ${latest?.by} with ${latest?.token}`);
  }
  return faults;
}

/** Runs that began before the signal of the one before had aborted. A process that is frozen or killed cannot hear its signal. */
export function overlaps(deeds: readonly Deed[]): string[] {
  const faults: string[] = [];
  const running = new Set<string>();
  for (const { type, by } of inOrder(deeds)) {
    if (type === "end" || type === "frozen") running.delete(by);
    if (type !== "start") continue;
    if (running.size > 0) faults.push(`${by} starts beside ${[...running].join(", ")}`);
    running.add(by);
  }
  return faults;
}

export function repeatedTicks(deeds: readonly Deed[]): string[] {
  const ticks = deeds.filter(({ type }) => type === "tick").map(({ about = "" }) => about);
  return ticks.filter((tick, at) => ticks.indexOf(tick) !== at);
}

function inOrder(deeds: readonly Deed[]): Deed[] {
  return deeds.toSorted((a, b) => a.at - b.at);
}
