/**
 * Holds today's packages to the promises that earlier versions made to their users: see README.md beside this file.
 * Needs a build. Run it: `node checks/promises/check.mjs`, or only some parts of it: `node checks/promises/check.mjs commands`.
 * @module
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { each } from "../programs.mjs";
import { Assertions } from "../report.mjs";
import { checkAdapters } from "./adapters.mjs";
import { BASELINES, baselinesFolder, installOld, installToday, PREVIOUS } from "./baseline.mjs";
import { checkCluster } from "./cluster.mjs";
import { checkCommands } from "./commands.mjs";
import { checkExports } from "./exports.mjs";
import { checkHttp } from "./http.mjs";
import { checkJobs } from "./jobs.mjs";
import { checkMembers } from "./members.mjs";
import { checkNodes } from "./nodes.mjs";
import { checkPrograms } from "./programs.mjs";
import { checkRecordings } from "./recordings.mjs";
import { checkRolling } from "./rolling.mjs";
import { checkNewVotes, checkStored } from "./stored.mjs";

/** Parts that run at a time. Clusters mostly wait. */
const WIDTH = 3;

/** The longest first. */
const parts = {
  rolling: checkRolling,
  cluster: checkCluster,
  commands: checkCommands,
  nodes: checkNodes,
  stored: checkStored,
  programs: checkPrograms,
  members: checkMembers,
  adapters: checkAdapters,
  jobs: checkJobs,
  exports: checkExports,
  http: checkHttp,
};

/** The parts in which old and new nodes exchange data. */
const COOPERATION = new Set(["rolling", "cluster", "nodes", "adapters", "jobs"]);

/** @type {(part: string, version: string) => boolean} */
const applies = (part, version) => {
  if (BASELINES.indexOf(version) < BASELINES.indexOf(PREVIOUS)) return !COOPERATION.has(part);
  return part !== "members";
};

const chosen = process.argv.slice(2);
const names = [...Object.keys(parts), "recordings"];
const unknown = chosen.filter((part) => !names.includes(part));
if (unknown.length > 0) {
  throw new Error(`no part ${unknown.join(", ")}; there are ${names.join(", ")}`);
}
const assertions = new Assertions();
const work = mkdtempSync(join(tmpdir(), "hearsay-promises-"));
try {
  const today = await installToday(join(work, "today"), assertions);
  const olds = await each(BASELINES, 2, async (name) => {
    const folder = join(baselinesFolder, name);
    return { name, folder, old: await installOld(folder, join(work, `old-${name}`)) };
  });
  const jobs = Object.entries(parts).flatMap(([part, check]) =>
    olds.flatMap((baseline, index) => {
      if (!applies(part, baseline.name)) return [];
      const later = new Map(olds.slice(index + 1).map(({ name, old }) => [name, old]));
      /** @param {string} own */
      const run = (own) => check({ ...baseline, today, later, work: own }, assertions);
      return { part, title: `${part} of ${baseline.name}`, run };
    }),
  );
  jobs.push(
    { part: "stored", title: "new votes", run: (own) => checkNewVotes(own, assertions) },
    {
      part: "recordings",
      title: "recordings",
      run: (own) => checkRecordings(today, own, assertions),
    },
  );
  await each(jobs, WIDTH, async ({ part, title, run }) => {
    if (chosen.length > 0 && !chosen.includes(part)) return;
    const started = performance.now();
    const own = join(today.folder, title.replaceAll(" ", "-"));
    mkdirSync(own);
    try {
      await run(own);
    } catch (error) {
      assertions.that(false, `the check of ${title} runs to its end`, String(error));
    }
    const seconds = Math.round((performance.now() - started) / 1000);
    process.stdout.write(`${title}: ${seconds} s\n`);
  });
} finally {
  rmSync(work, { recursive: true, force: true });
}
assertions.conclude("promises");
