/**
 * `npm run packs` builds a clone without installing the test tools, and writes a tarball of each
 * published package to `dist/packs`.
 * @module
 */
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { bootstrap, buildStep, compiler, npm, root } from "./bootstrap.mjs";

const PUBLISHED = ["hearsay", "adapters", "agent", "lab"];

bootstrap("build");
// The lab ships a declaration file from its `build/` folder, where the compiler also looks for it
// when it builds the agent.
buildStep([compiler, "-b", "packages/lab/tsconfig.src.json", "--noCheck"]);
const folder = join(root, "dist", "packs");
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
const workspaces = PUBLISHED.map((name) => `--workspace=packages/${name}`);
npm(["pack", "--pack-destination=dist/packs", ...workspaces], "npm pack failed.");
for (const file of readdirSync(folder)) process.stdout.write(`${join(folder, file)}\n`);
