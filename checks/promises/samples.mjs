/**
 * Reads the samples of stored data in `samples/`. README.md in this folder lists them.
 * @module
 */
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";

export const samplesFolder = fileURLToPath(new URL("samples", import.meta.url));

/**
 * Returns the content of a sample, decompressed if its name ends in `.gz`.
 * @param {string} path
 */
export function sample(path) {
  const content = readFileSync(join(samplesFolder, path));
  return path.endsWith(".gz") ? gunzipSync(content) : content;
}

/**
 * @param {string} path
 * @returns {any}
 */
export function jsonSample(path) {
  return JSON.parse(sample(path).toString());
}

/**
 * Copies a folder of samples, because nodes write into the directories that they read.
 * @param {string} path
 * @param {string} destination
 */
export function copySample(path, destination) {
  cpSync(join(samplesFolder, path), destination, { recursive: true });
}
