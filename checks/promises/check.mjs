/**
 * Checks that the current packages keep the promises to users. See README.md in this folder.
 *
 * The check needs a build. Usage: `node checks/promises/check.mjs`. Arguments select parts, as in
 * `node checks/promises/check.mjs commands`.
 * @module
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { each } from "../gate/programs.mjs";
import { Assertions } from "../gate/report.mjs";
import { checkAdapters } from "./adapters.mjs";
import { copyPrograms, installOld, installToday, PREVIOUS } from "./baseline.mjs";
import { checkCluster } from "./cluster.mjs";
import { checkCommands } from "./commands.mjs";
import { checkHttp } from "./http.mjs";
import { checkJobs } from "./jobs.mjs";
import { checkManual } from "./manual.mjs";
import { checkNames } from "./names.mjs";
import { checkNodes } from "./nodes.mjs";
import { checkRecordings } from "./recordings.mjs";
import { checkRolling } from "./rolling.mjs";
import { checkFiles, checkScenarios, checkVotes } from "./stored.mjs";

/**
 * @typedef {import("./baseline.mjs").Comparison} Comparison
 * @typedef {[
 *   title: string, check: (comparison: Comparison, assertions: Assertions) => Promise<void>
 * ]} Job
 *   The first word of the title names the part that the job belongs to.
 */

/**
 * Stages run one after the other, so that a real-time cluster never competes with a CPU-bound job.
 * Within a stage, `width` jobs run at a time, starting with the slowest.
 * @type {{ width: number, jobs: Job[] }[]}
 */
const STAGES = [
  // These jobs are CPU-bound.
  {
    width: 2,
    jobs: [
      ["stored scenarios", checkScenarios],
      ["commands", checkCommands],
      ["recordings", checkRecordings],
      ["names", checkNames],
    ],
  },
  // This job runs alone, because some of its programs are CPU-bound and others run clusters.
  { width: 1, jobs: [["manual", checkManual]] },
  // These jobs run nodes on real sockets, and spend most of their time waiting.
  {
    width: 4,
    jobs: [
      ["cluster", checkCluster],
      ["rolling", checkRolling],
      ["nodes", checkNodes],
      ["jobs", checkJobs],
      ["adapters", checkAdapters],
      ["stored votes", checkVotes],
      ["stored files", checkFiles],
      ["http", checkHttp],
    ],
  },
];

const partOf = (/** @type {string} */ title) => title.replace(/ .*/u, "");

const chosen = process.argv.slice(2);
const names = [...new Set(STAGES.flatMap(({ jobs }) => jobs.map(([title]) => partOf(title))))];
const unknown = chosen.filter((part) => !names.includes(part));
if (unknown.length > 0) {
  throw new Error(`no part ${unknown.join(", ")}; there are ${names.join(", ")}`);
}
const assertions = new Assertions();
const work = mkdtempSync(join(tmpdir(), "hearsay-promises-"));
try {
  const [today, old] = await Promise.all([
    installToday(join(work, "today"), assertions),
    installOld(join(work, "old")),
  ]);
  copyPrograms(old.folder);
  /** @param {Job} job */
  const run = async ([title, check]) => {
    if (chosen.length > 0 && !chosen.includes(partOf(title))) return;
    const started = performance.now();
    const own = join(today.folder, title.replaceAll(" ", "-"));
    mkdirSync(own);
    try {
      await check({ name: PREVIOUS, old, today, work: own }, assertions);
    } catch (error) {
      assertions.that(false, `the check of ${title} runs to its end`, String(error));
    }
    const seconds = Math.round((performance.now() - started) / 1000);
    process.stdout.write(`${title}: ${seconds} s\n`);
  };
  for (const { width, jobs } of STAGES) await each(jobs, width, run);
} finally {
  rmSync(work, { recursive: true, force: true });
}
assertions.conclude("promises");
