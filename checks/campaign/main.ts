/**
 * Runs seeds or saved plans of the campaign, and prints a line for each failure.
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
import { workloadNamed } from "./workloads/index.ts";

const USAGE = `npm run campaign -- SEED|FIRST..LAST|FILE... [options]
  --print    also print each history and its plan
  --shrink   first remove the parts of a plan that its failure does not need
  --jobs N   use N threads instead of all cores`;

const { values: flags, positionals } = parseArgs({
  args: isMainThread ? process.argv.slice(2) : (workerData as string[]),
  allowPositionals: true,
  options: {
    print: { type: "boolean" },
    shrink: { type: "boolean" },
    jobs: { type: "string" },
    help: { type: "boolean" },
  },
});

if (flags.help) console.log(USAGE);
else if (isMainThread) await runAll(positionals.flatMap(expand));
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

function isSeed(source: string): boolean {
  return /^\d+$/u.test(source);
}

function planOf(source: string): Plan {
  return isSeed(source) ? drawPlan(Number(source)) : parsePlan(readFileSync(source, "utf8"));
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

async function runAll(sources: readonly string[]): Promise<void> {
  if (sources.length === 0) refuse(USAGE);
  for (const file of sources.filter((it) => !isSeed(it))) {
    try {
      planOf(file).service.workloads.forEach(workloadNamed);
    } catch (error) {
      refuse(`${file}: ${(error as Error).message}`);
    }
  }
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
      const lines = tally.add(isSeed(source) ? `seed ${source}` : source, verdict);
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
  let plan = planOf(source);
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
