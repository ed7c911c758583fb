/**
 * Runs seeds or saved plans of the campaign, and prints a line for each failure.
 *
 *     npm run campaign -- 1..1000          on all cores
 *     npm run campaign -- 17 --print       also prints the plan and its history
 *     npm run campaign -- 17 --shrink      first removes what the failure does not need
 *     npm run campaign -- failure.plan
 *
 * @see docs/campaigns.md
 * @module
 */
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { once } from "node:events";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { drawPlan } from "./plan/draw.ts";
import { formatPlan, parsePlan } from "./plan/plan.ts";
import type { Plan } from "./plan/plan.ts";
import { shrinkPlan } from "./plan/shrink.ts";
import { runPlan } from "./run/run.ts";
import { Tally } from "./verdict/tally.ts";
import { describeFinding, judge, unexpected } from "./verdict/verdict.ts";
import type { Verdict } from "./verdict/verdict.ts";

const { values: flags, positionals } = parseArgs({
  args: isMainThread ? process.argv.slice(2) : (workerData as string[]),
  allowPositionals: true,
  options: { print: { type: "boolean" }, shrink: { type: "boolean" }, jobs: { type: "string" } },
});

if (isMainThread) await runAll(positionals.flatMap(expand));
else
  parentPort?.on(
    "message",
    (source: string) => void runOne(source).then((it) => parentPort?.postMessage(it, [])),
  );

/** A range such as `1..200` becomes its seeds. Anything but a seed is the path of a plan. */
function expand(source: string): string[] {
  const [, first, last] = /^(\d+)\.\.(\d+)$/u.exec(source) ?? [];
  if (first === undefined) return [source];
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => `${Number(first) + i}`);
}

async function runAll(sources: readonly string[]): Promise<void> {
  if (sources.length === 0)
    throw new Error("give seeds, a range such as 1..200, or files of plans");
  const tally = new Tally();
  const waiting = sources.values();
  let failed = 0;
  const work = async (): Promise<void> => {
    const worker = new Worker(import.meta.filename, { workerData: process.argv.slice(2) });
    for (const source of waiting) {
      worker.postMessage(source, []);
      const [{ verdict, text }] = (await once(worker, "message")) as [
        Awaited<ReturnType<typeof runOne>>,
      ];
      const lines = tally.add(/^\d+$/u.test(source) ? `seed ${source}` : source, verdict);
      if (lines.length > 0) failed++;
      for (const line of [text, ...lines].filter(Boolean)) console.log(line);
    }
    await worker.terminate();
  };
  const jobs = Math.min(sources.length, Number(flags.jobs ?? availableParallelism()));
  await Promise.all(Array.from({ length: jobs }, work));
  if (sources.length > 1) console.log(tally.describe());
  for (const line of tally.exceededBounds) console.log(line);
  console.log(`${sources.length - failed} passed, ${failed} failed`);
  process.exitCode = tally.failures.length > 0 ? 1 : 0;
}

async function runOne(source: string): Promise<{ verdict: Verdict; text: string }> {
  let plan = /^\d+$/u.test(source)
    ? drawPlan(Number(source))
    : parsePlan(readFileSync(source, "utf8"));
  let run = await runPlan(plan);
  const verdict = judge(run);
  const [finding] = [...unexpected(verdict), ...verdict.findings];
  if (flags.shrink && finding !== undefined) {
    const stillFails = async (smaller: Plan): Promise<boolean> =>
      judge(await runPlan(smaller)).findings.some(
        (it) => it.checker === finding.checker && it.kind === finding.kind,
      );
    plan = await shrinkPlan(plan, stillFails);
    run = await runPlan(plan);
  }
  const findings = judge(run).findings.map(describeFinding);
  const parts = [...(flags.print ? run.history.log : []), formatPlan(plan), ...findings];
  return { verdict, text: flags.print || flags.shrink ? parts.join("\n") : "" };
}
