/**
 * The pages that people open in a browser, from packages/pages.
 *
 *     packages/agent/dist/page             the dashboard, which the agent serves: index.html, dashboard.js and dashboard.css in files.json
 *     packages/pages/dist/playground       the playground, for any web server: such files, and worker.js
 *
 * @module
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { rolldown } from "rolldown";
import { root } from "../bootstrap.mjs";
import { isFresh } from "./freshness.mjs";
import { compilerStamps, libraryModules } from "./library.mjs";

const sources = join(root, "packages/pages/src");
/** The laboratory's scenarios of crowds, which the playground runs too. */
const crowds = join(root, "packages/lab/build/crowds/index.js");

export async function bundlePages() {
  const dashboard = join(root, "packages/agent/dist/page/files.json");
  if (!isCurrent(dashboard)) write(dashboard, JSON.stringify(await filesOf("dashboard")));
  const playground = join(root, "packages/pages/dist/playground");
  if (isCurrent(join(playground, "index.html"))) return;
  for (const [file, text] of Object.entries(await filesOf("playground", ["worker"]))) {
    write(join(playground, file), text);
  }
}

/** @param {string} output */
function isCurrent(output) {
  const files = readdirSync(sources, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  const lab = join(root, "packages/lab/build/src.tsbuildinfo");
  return isFresh([output], [...files, ...compilerStamps, lab]);
}

/**
 * @param {string} path
 * @param {string} text
 */
function write(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

/**
 * The contents of a page's files by their names, with index.html last.
 * @param {string} name A folder with main.tsx, index.html and a style sheet of its name.
 * @param {readonly string[]} workers Scripts of the folder that run beside the page.
 */
async function filesOf(name, workers = []) {
  /** @type {Record<string, string>} */
  const files = { [`${name}.js`]: await bundleScript(join(sources, name, "main.tsx")) };
  for (const worker of workers) {
    files[`${worker}.js`] = await bundleScript(join(sources, name, `${worker}.ts`));
  }
  const read = (/** @type {string} */ path) => readFileSync(join(sources, path), "utf8");
  const styles = [plotStyle(), read("parts/parts.css"), read(`${name}/${name}.css`)];
  files[`${name}.css`] = styles.join("\n");
  files["index.html"] = read(`${name}/index.html`);
  return files;
}

/** The style sheet of uPlot, which draws the plots. */
function plotStyle() {
  const { resolve } = createRequire(join(sources, "parts"));
  return readFileSync(resolve("uplot/dist/uPlot.min.css"), "utf8");
}

/** @param {string} input */
async function bundleScript(input) {
  const build = await rolldown({
    input,
    platform: "browser",
    // Only what must not be left in: the check below finds it.
    external: /^node:/u,
    resolve: { alias: { ...libraryModules(), "@hearsay/lab/crowds": crowds } },
    transform: { jsx: { runtime: "automatic", importSource: "preact" } },
    tsconfig: false,
    logLevel: "warn",
  });
  const { output } = await build.generate({ format: "esm", minify: true });
  await build.close();
  const [script, ...others] = output;
  if (others.length > 0 || script.imports.length > 0) {
    throw new Error(`${input} does not become one file: ${script.imports.join(", ")}`);
  }
  return script.code;
}
