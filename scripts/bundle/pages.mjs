/**
 * The pages that people open in a browser, from packages/pages.
 *
 *     packages/agent/dist/page             the dashboard, which the agent serves: index.html, dashboard.js, dashboard.css
 *     packages/pages/dist/playground       the playground, for any web server: the same, and worker.js
 *
 * @module
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { rolldown } from "rolldown";
import { root } from "../bootstrap.mjs";
import { isFresh } from "./freshness.mjs";
import { compilerStamps, libraryModules } from "./library.mjs";

const sources = join(root, "packages/pages/src");
/** The laboratory's scenarios of crowds, which the playground runs too. */
const crowds = join(root, "packages/lab/build/crowds/index.js");

export async function bundlePages() {
  await bundlePage("dashboard", join(root, "packages/agent/dist/page"));
  await bundlePage("playground", join(root, "packages/pages/dist/playground"), ["worker"]);
}

/**
 * @param {string} name A folder with main.tsx, index.html and a style sheet of its name.
 * @param {string} to
 * @param {readonly string[]} workers Scripts of the folder that run beside the page.
 */
async function bundlePage(name, to, workers = []) {
  const files = readdirSync(sources, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  const scripts = [
    { from: "main.tsx", to: `${name}.js` },
    ...workers.map((worker) => ({ from: `${worker}.ts`, to: `${worker}.js` })),
  ];
  const outputs = ["index.html", `${name}.css`, ...scripts.map((script) => script.to)];
  if (
    isFresh(
      outputs.map((file) => join(to, file)),
      [...files, ...compilerStamps, join(root, "packages/lab/build/src.tsbuildinfo")],
    )
  )
    return;
  mkdirSync(to, { recursive: true });
  for (const script of scripts) {
    writeFileSync(join(to, script.to), await bundleScript(join(sources, name, script.from)));
  }
  const read = (/** @type {string} */ path) => readFileSync(join(sources, path), "utf8");
  const styles = [plotStyle(), read("parts/parts.css"), read(`${name}/${name}.css`)];
  writeFileSync(join(to, `${name}.css`), styles.join("\n"));
  writeFileSync(join(to, "index.html"), read(`${name}/index.html`));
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
