/**
 * Installs the library as users do, from the tarballs of `npm pack`, and uses it. The check needs a
 * build and the registry.
 *
 * Usage: `node checks/packages/installs/check.mjs`. Arguments select parts, as in `node
 * checks/packages/installs/check.mjs jest git`.
 * @module
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pack } from "../packages.mjs";
import { each } from "../../gate/programs.mjs";
import { Assertions } from "../../gate/report.mjs";
import { checkBundlers } from "./bundlers.mjs";
import { checkCommand } from "./command.mjs";
import { checkDevServers } from "./dev-servers.mjs";
import { checkGit } from "./git.mjs";
import { checkJest } from "./jest.mjs";
import { checkManagers } from "./managers.mjs";
import { checkNodes } from "./nodes.mjs";
import { checkTypeScript } from "./typescript.mjs";
import { checkVitest } from "./vitest.mjs";

/**
 * The first part runs alone, because its duration is reported. The other parts run two at a time,
 * starting with the slowest.
 */
const parts = {
  git: checkGit,
  servers: checkDevServers,
  typescript: checkTypeScript,
  bundlers: checkBundlers,
  nodes: checkNodes,
  jest: checkJest,
  managers: checkManagers,
  vitest: checkVitest,
  command: checkCommand,
};

const chosen = process.argv.slice(2);
const unknown = chosen.filter((part) => !(part in parts));
if (unknown.length > 0) {
  throw new Error(`no part ${unknown.join(", ")}; there are ${Object.keys(parts).join(", ")}`);
}
const assertions = new Assertions();
const work = mkdtempSync(join(tmpdir(), "hearsay-installs-"));
try {
  const library = await pack("packages/hearsay", work, assertions);
  const agent = await pack("packages/agent", work, assertions);
  if (library !== null && agent !== null) {
    /** @type {(entry: [string, typeof checkGit]) => Promise<void>} */
    const runPart = async ([part, check]) => {
      if (chosen.length > 0 && !chosen.includes(part)) return;
      const started = performance.now();
      const folder = join(work, part);
      mkdirSync(folder);
      try {
        await check({ folder, library, agent }, assertions);
      } catch (error) {
        assertions.that(false, `the check of ${part} runs to its end`, String(error));
      }
      const seconds = Math.round((performance.now() - started) / 1000);
      process.stdout.write(`${part}: ${seconds} s\n`);
    };
    await each(Object.entries(parts).slice(0, 1), 1, runPart);
    await each(Object.entries(parts).slice(1), 2, runPart);
  }
} finally {
  rmSync(work, { recursive: true, force: true });
}
assertions.conclude("installs");
