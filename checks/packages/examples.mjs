/**
 * Runs the examples. Every `examples/*.ts`, and every code block in the docs that is marked "js
 * run", must exit by itself, without an error and within the timeout. If a file
 * `examples/<name>.out` exists, the output of the example must match it exactly.
 *
 * The examples import `hearsay` as a user does, so they need a build. Usage:
 * `node checks/packages/examples.mjs`.
 * @module
 */
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { isNightly } from "../../scripts/gate.mjs";
import { isGuide } from "./guides.mjs";
import { describe, run } from "../gate/programs.mjs";
import { Assertions } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

/**
 * The timeout for an example that hangs. The longest example needs ten seconds of CPU time, and a
 * busy machine gives it a twentieth of a core.
 */
const HANGS_MS = 600_000;

/**
 * Examples have short timeouts, such as the one second that the preset `local` allows for joining.
 * Their clock therefore excludes waits for a CPU, except in the nightly run.
 */
const FLAGS = isNightly
  ? []
  : [`--import=${new URL("../gate/own-clock.mjs", import.meta.url).href}`];

/**
 * @param {string} top The root of the repository, or a folder that a test uses in its place.
 * @param {Assertions} assertions
 * @param {number} [timeoutMs]
 */
export async function checkExamples(top, assertions, timeoutMs = HANGS_MS) {
  // Run one example at a time, because some are CPU-bound and others run real clusters.
  for (const { name, args, stdin, expected } of programs(top)) {
    const outcome = await run(process.execPath, [...FLAGS, ...args], {
      cwd: top,
      timeoutMs,
      stdin,
    });
    const claim = `${name} runs to its end`;
    assertions.that(outcome.code === 0 && !outcome.timedOut, claim, describe(outcome));
    if (expected === undefined) continue;
    const seen = outcome.stdout;
    assertions.that(
      lines(seen).join("\n") === lines(expected).join("\n"),
      `${name} prints what its .out file says`,
      `expected:\n${expected}\nprinted:\n${seen}`,
    );
  }
}

/**
 * @param {string} top
 * @returns {{ name: string, args: string[], stdin: string, expected: string | undefined }[]}
 */
function programs(top) {
  const folder = join(top, "examples");
  const files = existsSync(folder) ? readdirSync(folder).toSorted() : [];
  const examples = files
    // The examples of releases up to 0.4.1 are JavaScript.
    .filter((file) => /\.(?:ts|mjs)$/u.test(file))
    .map((file) => {
      const out = join(folder, file.replace(/\.\w+$/u, ".out"));
      const expected = existsSync(out) ? readFileSync(out, "utf8") : undefined;
      return { name: `examples/${file}`, args: [join(folder, file)], stdin: "", expected };
    });
  const docs = existsSync(join(top, "docs"))
    ? readdirSync(join(top, "docs"), { recursive: true, encoding: "utf8" })
    : [];
  const blocks = ["README.md", "packages/hearsay/README.md", "packages/agent/README.md"]
    .concat(docs.filter((file) => file.endsWith(".md")).map((file) => `docs/${file}`))
    .filter((path) => existsSync(join(top, path)))
    // checks/packages/guides.mjs runs the pages that show output.
    .filter((path) => !isGuide(path, readFileSync(join(top, path), "utf8")))
    .flatMap((path) =>
      runnableBlocks(readFileSync(join(top, path), "utf8")).map(({ line, code }) => ({
        name: `${path}:${line}`,
        // The code is passed on standard input, so that `hearsay` resolves from the working
        // directory and no file is left behind.
        args: ["--input-type=module", "-"],
        stdin: code,
        expected: undefined,
      })),
    );
  return [...examples, ...blocks];
}

/**
 * The fenced blocks whose info string is "js run".
 * @param {string} markdown
 * @returns {{ line: number, code: string }[]}
 */
export function runnableBlocks(markdown) {
  const fence = /^(?<ticks>`{3,}|~{3,})js run[ \t]*\n(?<code>[^]*?)^\k<ticks>[ \t]*$/gmu;
  return Array.from(markdown.matchAll(fence), ({ index, groups }) => ({
    line: markdown.slice(0, index).split("\n").length,
    code: groups?.["code"] ?? "",
  }));
}

/**
 * @param {string} text
 * @returns {string[]}
 */
function lines(text) {
  return text.trimEnd().split(/\r?\n/u);
}

if (import.meta.main) {
  const assertions = new Assertions();
  await checkExamples(root, assertions);
  assertions.conclude("examples");
}
