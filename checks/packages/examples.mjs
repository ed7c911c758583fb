/**
 * Runs the examples: every `examples/*.ts`, and every block of a page marked "js run", must end by
 * itself, without an error, in time. If there is a file `examples/<name>.out`, the example must
 * print exactly that.
 *
 * They import `hearsay` as a user does, so they need a build. Run it: `node checks/packages/examples.mjs`.
 * @module
 */
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { isNightly } from "../../scripts/gate.mjs";
import { compile } from "../../scripts/source-hooks.mjs";
import { isGuide } from "./guides.mjs";
import { describe, run } from "../gate/programs.mjs";
import { Assertions, runsAs } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

/** For an example that hangs. The longest computes for ten seconds, and a busy machine gives it a twentieth of a core. */
const HANGS_MS = 600_000;

/** Examples have short time limits, such as the second in which the preset `local` must join. Only the nightly run counts real time. */
const FLAGS = isNightly
  ? []
  : [`--import=${new URL("../gate/own-clock.mjs", import.meta.url).href}`];

/**
 * @param {string} top The repository's root, or a test's stand-in for it.
 * @param {Assertions} assertions
 * @param {number} [timeoutMs]
 */
export async function checkExamples(top, assertions, timeoutMs = HANGS_MS) {
  // One at a time, because some examples compute and others run real clusters.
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
      const [name, path] = [`examples/${file}`, join(folder, file)];
      if (file.endsWith(".mjs")) return { name, args: [path], stdin: "", expected };
      // Compiled here, because loading the compiler in each process costs more than most examples.
      const stdin = compile(pathToFileURL(path).href, readFileSync(path, "utf8"));
      return { name, args: ["--input-type=module", "-"], stdin, expected };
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
        // From standard input, so that `hearsay` is found from here and nothing is left behind.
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

if (runsAs(import.meta.url)) {
  const assertions = new Assertions();
  await checkExamples(root, assertions);
  assertions.conclude("examples");
}
