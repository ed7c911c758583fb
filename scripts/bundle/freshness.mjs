/**
 * Checks whether a bundle is up to date.
 * @module
 */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { root } from "../bootstrap.mjs";

const here = join(root, "scripts", "bundle");

/**
 * Whether all outputs are newer than their inputs, which include the scripts of this folder.
 * @param {readonly string[]} outputs
 * @param {readonly string[]} inputs
 */
export function isFresh(outputs, inputs) {
  const oldest = Math.min(...outputs.map(changed));
  const scripts = readdirSync(here).map((file) => join(here, file));
  return [...inputs, ...scripts].every((input) => changed(input) <= oldest);
}

/**
 * @param {string} file
 * @returns {number} Milliseconds; 0 for a file that is not there.
 */
function changed(file) {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
