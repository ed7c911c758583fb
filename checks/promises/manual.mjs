/**
 * Promise: the examples and the complete programs of the previous release's manual compile, and
 * print what they printed. `baseline/manual.tgz` has the examples, and the pages with such programs.
 *
 * All of them are compiled. A program runs only if today's manual does not have it unchanged,
 * because the checks in `../packages/` run today's manual.
 * @module
 */
import { copyFileSync, existsSync, readFileSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, run } from "../gate/programs.mjs";
import { checkExamples, runnableBlocks } from "../packages/examples.mjs";
import { checkGuide, guideBlocks, isGuide } from "../packages/guides.mjs";
import { checkTypedExamples } from "../packages/typed-examples.mjs";
import { root } from "../rules/sources.mjs";
import { baselineFolder, must } from "./baseline.mjs";

/**
 * @typedef {import("./baseline.mjs").Assertions} Assertions
 * @typedef {Map<string, string>} Pages The text of each page, keyed by its path.
 */

const ARCHIVE = "manual.tgz";
const READMES = ["", "packages/hearsay/", "packages/adapters/", "packages/agent/"].map(
  (folder) => `${folder}README.md`,
);

/** Besides the guides, these pages have only programs that compile in strict mode. */
const TYPED = /^packages\/|^docs\/(?:recipes\/|production|monitoring|protocols\/your-own)/u;

/**
 * The examples that print the times of one seeded run, which a change of a protocol has moved. They
 * must print today's output. The changelog names each; empty this list with the next baseline.
 */
const OTHER_FIGURES = new Set(["failure-detectors.ts", "scuttlebutt.ts"]);

/**
 * The pages that need an upgrade step of the changelog, each with the string that the step replaces,
 * and its replacement. Empty this list with the next baseline.
 * @type {[path: string, before: string, after: string][]}
 */
const UPGRADE_STEPS = [
  // `add` needs a durable map or a policy.
  ["docs/http-api.md", "--http 127.0.0.1:7980\n", "--http 127.0.0.1:7980 --map-policy all\n"],
  // The HTTP API of an agent without a secret needs a token.
  ["docs/http-api.md", "--map-policy all\n", "--map-policy all --http-open\n"],
];

/** The examples and guides import frameworks, and call commands, that only the workspace has. */
const modules = join(root, "node_modules");

/**
 * Archives the examples of a release, and its pages with complete programs.
 * @param {string} checkout
 * @param {string} folder
 */
export async function writeManual(checkout, folder) {
  const examples = (await must("git", ["ls-files", "examples"], checkout)).split("\n");
  const files = [...examples, ...pagesIn(checkout).keys()];
  await must("tar", ["-czf", join(folder, ARCHIVE), ...files], checkout);
}

/**
 * @param {import("./baseline.mjs").Comparison} comparison
 * @param {Assertions} assertions
 */
export async function checkManual({ name, work }, assertions) {
  await must("tar", ["-xzf", join(baselineFolder, ARCHIVE)], work);
  symlinkSync(modules, join(work, "node_modules"), "junction");
  writeFileSync(join(work, "package.json"), '{ "type": "module" }');
  for (const [path, before, after] of UPGRADE_STEPS) {
    const text = read(join(work, path));
    if (text !== undefined) writeFileSync(join(work, path), text.replace(before, after));
  }
  for (const file of OTHER_FIGURES) {
    const output = join("examples", file.replace(/\.ts$/u, ".out"));
    if (existsSync(join(work, output))) copyFileSync(join(root, output), join(work, output));
  }
  const pages = pagesIn(work);
  await checkTypedExamples(new Map([...pages].filter((page) => isTyped(...page))), assertions);
  const compiler = join(modules, ".bin", "tsc");
  const outcome = await run(compiler, ["--project", "examples"], { cwd: work, timeoutMs: 300_000 });
  assertions.that(outcome.code === 0, `examples/ of ${name} compiles`, describe(outcome));

  const today = pagesIn(root);
  removeUnchanged(work, root);
  await checkExamples(work, assertions);
  for (const [path, markdown] of changedGuides(pages, today)) {
    await checkGuide(path, markdown, modules, assertions);
  }
}

/**
 * Leaves in a copy of a manual only the examples and runnable blocks that another manual lacks.
 * @param {string} copy
 * @param {string} other
 */
export function removeUnchanged(copy, other) {
  for (const file of readdirSync(join(copy, "examples")).filter((one) => one.endsWith(".ts"))) {
    if (exampleIn(copy, file) === exampleIn(other, file)) rmSync(join(copy, "examples", file));
  }
  const blocks = [...pagesIn(other).values()].flatMap(runnableBlocks);
  const known = new Set(blocks.map(({ code }) => withoutComments(code)));
  for (const [path, markdown] of pagesIn(copy)) {
    if (isGuide(path, markdown)) continue;
    const lines = markdown.split("\n");
    for (const { line, code } of runnableBlocks(markdown)) {
      if (known.has(withoutComments(code))) lines[line - 1] = "";
    }
    writeFileSync(join(copy, path), lines.join("\n"));
  }
}

/**
 * The guides whose steps no other guide has. A guide runs as a whole, because its blocks depend on
 * each other.
 * @param {Pages} pages
 * @param {Pages} others
 */
export function changedGuides(pages, others) {
  const guidesOf = (/** @type {Pages} */ all) => [...all].filter((page) => isGuide(...page));
  const stepsOf = (/** @type {string} */ markdown) =>
    JSON.stringify(
      guideBlocks(markdown).map(({ kind, name, terminal, text }) => {
        return [kind, name, terminal, withoutComments(text)];
      }),
    );
  const known = new Set(guidesOf(others).map(([, markdown]) => stepsOf(markdown)));
  return guidesOf(pages).filter(([, markdown]) => !known.has(stepsOf(markdown)));
}

/**
 * The pages of a manual that have complete programs.
 * @param {string} top
 * @returns {Pages}
 */
function pagesIn(top) {
  const docs = readdirSync(join(top, "docs"), { recursive: true, encoding: "utf8" })
    .map((file) => `docs/${file.replaceAll("\\", "/")}`)
    .filter((path) => path.endsWith(".md") && !path.startsWith("docs/internals/"));
  /** @type {Pages} */
  const pages = new Map();
  for (const path of [...READMES, ...docs.toSorted()]) {
    const markdown = read(join(top, path));
    if (markdown === undefined) continue;
    if (isTyped(path, markdown) || runnableBlocks(markdown).length > 0) pages.set(path, markdown);
  }
  return pages;
}

/**
 * @param {string} path
 * @param {string} markdown
 */
function isTyped(path, markdown) {
  return TYPED.test(path) || isGuide(path, markdown);
}

/**
 * An example with its expected output, as one string.
 * @param {string} top
 * @param {string} file
 */
function exampleIn(top, file) {
  const path = join(top, "examples", file);
  const output = read(path.replace(/\.ts$/u, ".out"));
  return JSON.stringify([withoutComments(read(path) ?? ""), output]);
}

/** @param {string} code */
function withoutComments(code) {
  return code.replaceAll(/^ *\/\/.*\n/gmu, "");
}

/** @param {string} path */
function read(path) {
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}
