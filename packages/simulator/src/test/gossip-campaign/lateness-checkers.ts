/**
 * How long messages and writes may take. Repair delivers everything in the end, so only these
 * bounds show a broken broadcast.
 * @module
 */
import { faultsAround, isRunningThroughout, RUMOR_MS, spreadMs } from "./faults.ts";
import { nameOf } from "./history.ts";
import type { Checker, GossipHistory, Run } from "./history.ts";
import { exceededLimits, isWithinLimits } from "./limits.ts";

/** A steady cluster of up to 40 nodes passes a message on within this many one-way latencies. */
const LATENCIES = 12;
/**
 * An idle connection sends this much at once, and needs a round trip to double its window. Each
 * node receives a whole message before it passes the message on.
 */
const FIRST_WINDOW_BYTES = 12 << 10;
/** Repair takes about half a second, so Plumtree gets less. */
const SLACK_MS = { plumtree: 100, rumors: RUMOR_MS };
/** After a node has joined or exited, views and trees change for this long. */
const CHURN_MS = 5000;

export const LATENESS_CHECKERS: Record<"late" | "writeLate", Checker> = {
  *late(history) {
    const { runs, survivors, accepted } = history;
    const mayBeLost = !isWithinLimits(history);
    // A message that a full queue has dropped waits for repair.
    const { maxMissing, maxHot } = exceededLimits(history);
    const arrivals = runs.map((run) => new Map(run.receipts.map(({ id, atMs }) => [id, atMs])));
    for (const { id, publisher, call, bytes } of accepted) {
      const sentMs = call.settledMs;
      const dueMs =
        maxMissing || maxHot ? spreadMs(history, sentMs) : dueMsOf(history, sentMs, bytes);
      if (!isPresent(publisher, call.calledMs, dueMs)) continue;
      for (const [i, run] of runs.entries()) {
        if (run === publisher || !isPresent(run, call.calledMs, dueMs)) continue;
        const atMs = arrivals[i]?.get(id);
        // The checker `lost` judges what a survivor never receives.
        if (atMs === undefined && (mayBeLost || survivors.includes(run))) continue;
        yield 1;
        if ((atMs ?? Infinity) > dueMs) yield describe(run, `#${id}`, sentMs, dueMs, atMs);
      }
    }
  },

  *writeLate(history) {
    const { maps, writes, survivors } = history;
    const arrivals = maps.map(
      ({ changes }) => new Map(changes.toReversed().map(([, id, atMs]) => [id, atMs])),
    );
    for (const write of writes) {
      const { id, writer, call, key, lifeMs } = write;
      const [sentMs, dueMs] = [call.calledMs, dueMsOf(history, call.calledMs)];
      // A wrong clock can hide a value that expires.
      if (lifeMs < Infinity || call.error || !isPresent(writer, sentMs, dueMs)) continue;
      const hasRival = writes.some(
        (one) => one !== write && one.map === write.map && one.key === key,
      );
      for (const [i, { run, name, ready }] of maps.entries()) {
        if (name !== write.map || run === writer || ready.settledMs > sentMs) continue;
        if (!isPresent(run, sentMs, dueMs)) continue;
        const atMs = arrivals[i]?.get(id);
        // The checker `stale` judges what a survivor never sees.
        if (atMs === undefined && (hasRival || survivors.includes(run))) continue;
        yield 1;
        if ((atMs ?? Infinity) > dueMs) yield describe(run, `write #${id}`, sentMs, dueMs, atMs);
      }
    }
  },
};

/** When every node must have what was sent at `sentMs`. */
function dueMsOf(history: GossipHistory, sentMs: number, bytes = 0): number {
  const { options, latencyMs } = history.plan;
  const slackMs = SLACK_MS[options.protocol === "plumtree" ? "plumtree" : "rumors"];
  const doublings = Math.floor(Math.log2(1 + bytes / FIRST_WINDOW_BYTES));
  const dueMs = sentMs + slackMs + LATENCIES * latencyMs[1] * (1 + 2 * doublings);
  const isNear = (ms: number): boolean => sentMs - CHURN_MS <= ms && ms <= dueMs;
  const hasChurn = history.runs.some(({ startMs, readyMs, closeMs, exitMs }) =>
    [startMs, readyMs, closeMs, exitMs].some(isNear),
  );
  const isSteady = !hasChurn && faultsAround(history, sentMs, dueMs).length === 0;
  return isSteady ? dueMs : spreadMs(history, sentMs);
}

function isPresent(run: Run, fromMs: number, toMs: number): boolean {
  return run.readyMs <= fromMs && isRunningThroughout(run, fromMs, toMs);
}

function describe(run: Run, what: string, sentMs: number, dueMs: number, atMs = Infinity): string {
  const [tookMs, allowedMs] = [atMs, dueMs].map((ms) => Math.round(ms - sentMs));
  return `${what} of ${Math.round(sentMs)} took ${tookMs} ms to ${nameOf(run)}, but was due after ${allowedMs} ms`;
}
