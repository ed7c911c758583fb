/**
 * Holds today's packages to the promises that earlier commits made to their users: see README.md beside this file.
 * Needs a build. Run it: `node checks/promises/check.mjs`, or only some parts of it: `node checks/promises/check.mjs commands`.
 * @module
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { each } from "../programs.mjs";
import { Assertions } from "../report.mjs";
import { baselineNames, baselinesFolder, installOld, installToday } from "./baseline.mjs";
import { checkCluster } from "./cluster.mjs";
import { checkCommands } from "./commands.mjs";
import { checkExports } from "./exports.mjs";
import { checkHttp } from "./http.mjs";
import { checkPrograms } from "./programs.mjs";
import { checkRecordings } from "./recordings.mjs";
import { checkStored } from "./stored.mjs";

/** The longest first, as two run at a time. */
const parts = {
  commands: checkCommands,
  programs: checkPrograms,
  cluster: checkCluster,
  stored: checkStored,
  exports: checkExports,
  http: checkHttp,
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
  for (const name of baselineNames()) {
    const folder = join(baselinesFolder, name);
    const old = await installOld(folder, join(work, `old-${name}`));
    await each(Object.entries(parts), 2, async ([part, check]) => {
      if (chosen.length > 0 && !chosen.includes(part)) return;
      const started = performance.now();
      const own = join(today.folder, `${name}-${part}`);
      mkdirSync(own);
      try {
        await check({ name, folder, old, today, work: own }, assertions);
      } catch (error) {
        assertions.that(false, `the check of ${part} runs to its end`, String(error));
      }
      const seconds = Math.round((performance.now() - started) / 1000);
      process.stdout.write(`${part} of ${name}: ${seconds} s\n`);
    });
  }
  if (chosen.length === 0 || chosen.includes("recordings")) {
    const own = join(today.folder, "recordings");
    mkdirSync(own);
    await checkRecordings(today, own, assertions);
  }
} finally {
  rmSync(work, { recursive: true, force: true });
}
assertions.conclude("promises");
