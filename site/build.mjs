/**
 * Builds the documentation as a site of static files, which any web server can serve. Use
 * `npm run site`, and then `npm run site:preview`.
 *
 *     docs/, README.md, … ──▶ pages.mjs, front-page.mjs ─┐
 *     the entry points ──▶ TypeDoc ──▶ api-pages.mjs ────┴─▶ build/pages ──▶ VitePress ──▶ dist/
 *
 * The first run installs the site's tools in this folder, separately from the repository's tools,
 * because they need an older TypeScript, and because a clone that only runs tests does not need
 * them. With `--if-missing`, an existing site is not rebuilt.
 * @module
 */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { writePages } from "./pages.mjs";

const site = fileURLToPath(new URL(".", import.meta.url));

/**
 * @param {string} command
 * @param {readonly string[]} args
 */
function run(command, args) {
  const { status, error } = spawnSync(command, args, { cwd: site, stdio: "inherit" });
  if (status === 0) return;
  process.stderr.write(
    `${[command, ...args].join(" ")} failed${error ? `: ${error.message}` : ""}\n`,
  );
  process.exit(1);
}

const tool = (/** @type {string} */ name) => join(site, "node_modules", ".bin", name);
// npm writes this file last, so it marks a complete installation.
if (!existsSync(join(site, "node_modules", ".package-lock.json"))) {
  run("npm", ["ci", "--no-audit", "--no-fund", "--loglevel=error"]);
}
if (process.argv.includes("--if-missing") && existsSync(join(site, "dist", "index.html"))) {
  process.exit(0);
}
rmSync(join(site, "build"), { recursive: true, force: true });
run("npm", ["--prefix", "..", "run", "build", "--silent"]);
run(tool("typedoc"), ["--logLevel", "Warn"]);
writePages(join(site, "build/pages"));
// This module is imported only after the build, because it reads the build output when it loads.
const { writeApiPages } = await import("./api-pages.mjs");
writeApiPages(join(site, "build/api"), join(site, "build/pages/api"));
// VitePress copies the `public` folder into the site unchanged.
cpSync(
  join(site, "../packages/pages/dist/playground"),
  join(site, "build/pages/public/playground"),
  { recursive: true },
);
run(tool("vitepress"), ["build"]);
