/**
 * Writes the `dist/` folder of each package, unless it is up to date. It reads only sources.
 * Arguments select parts, as in `node scripts/bundle.mjs agent pages`.
 * @see docs/internals/conventions.md#packaging
 * @module
 */
import { rmSync, statSync } from "node:fs";
import { filesIn, inPackages, write } from "./bundle/files.mjs";
import { adapters, agent, lab, library } from "./bundle/packages.mjs";
import { playground } from "./bundle/pages.mjs";

const LIBRARY = ["hearsay", "simulator"];
/**
 * Each part is built from the sources of the packages in `from`, and is written into the first of
 * those packages.
 */
const PARTS = new Map([
  ["library", { bundle: library, from: LIBRARY }],
  ["lab", { bundle: lab, from: ["lab", "terminal"] }],
  ["agent", { bundle: agent, from: ["agent", "terminal", "pages", ...LIBRARY] }],
  ["adapters", { bundle: adapters, from: ["adapters"] }],
  ["pages", { bundle: playground, from: ["pages", "lab", ...LIBRARY] }],
]);

/** @type {(file: string) => number} */
const changedAt = (file) => statSync(inPackages(file), { throwIfNoEntry: false })?.mtimeMs ?? 0;

for (const name of process.argv.length > 2 ? process.argv.slice(2) : PARTS.keys()) {
  const part = PARTS.get(name);
  if (part === undefined) throw new Error(`unknown part of the bundle: ${name}`);
  const inputs = [
    "../package-lock.json",
    "../tsconfig.base.json",
    ...filesIn("../scripts/bundle"),
    ...part.from.flatMap((folder) => filesIn(`${folder}/src`)),
  ];
  const dist = `${part.from[0]}/dist`;
  if (Math.max(...inputs.map(changedAt)) <= changedAt(`${dist}/.built`)) continue;
  rmSync(inPackages(dist), { recursive: true, force: true });
  await part.bundle();
  write(`${dist}/.built`, "");
}
