/**
 * Builds the web pages: the agent's dashboard and the playground.
 * @module
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { build } from "rolldown";
import { alias, inPackages, read, write } from "./files.mjs";

export async function playground() {
  const files = {
    ...(await page("playground")),
    "worker.js": await script("playground/worker.ts"),
  };
  for (const [file, text] of Object.entries(files)) write(`pages/dist/playground/${file}`, text);
}

/**
 * Builds a page, and returns the contents of its files, keyed by file name.
 * @type {(name: string) => Promise<Record<string, string>>}
 */
export async function page(name) {
  const plots = createRequire(inPackages("pages/src")).resolve("uplot/dist/uPlot.min.css");
  const styles = ["parts", name].map((folder) => read(`pages/src/${folder}/${folder}.css`));
  return {
    [`${name}.js`]: await script(`${name}/main.tsx`),
    [`${name}.css`]: [readFileSync(plots, "utf8"), ...styles].join("\n"),
    "index.html": read(`pages/src/${name}/index.html`),
  };
}

/** @param {string} source */
async function script(source) {
  const { output } = await build({
    input: inPackages(`pages/src/${source}`),
    external: /^node:/u,
    resolve: { alias },
    transform: { jsx: { runtime: "automatic", importSource: "preact" } },
    tsconfig: false,
    output: { minify: true, codeSplitting: false },
    write: false,
  });
  const [{ code, imports }] = output;
  if (imports.length > 0) throw new Error(`${source} imports what no browser has: ${imports}`);
  return code;
}
