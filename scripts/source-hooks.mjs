/**
 * Module hooks that let Node.js import the TypeScript sources by compiling them in memory.
 * @see https://nodejs.org/api/module.html#customization-hooks
 * @module
 */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { transformSync } from "rolldown/utils";

/** @type {import("node:module").LoadHook} */
export function load(url, context, nextLoad) {
  if (!url.endsWith(".ts")) return nextLoad(url, context);
  const source = compile(url, readFileSync(fileURLToPath(url), "utf8"));
  return { format: "module", source, shortCircuit: true };
}

/**
 * Returns the JavaScript of a TypeScript module, with an inline source map.
 * @param {string} url
 * @param {string} text
 * @returns {string}
 */
export function compile(url, text) {
  const { code, map, errors } = transformSync(fileURLToPath(url), text, {
    target: "node20",
    sourcemap: true,
    tsconfig: false,
  });
  if (errors.length > 0) throw errors[0];
  const json = JSON.stringify({ ...map, sources: [url], sourcesContent: undefined });
  const mapUrl = `data:application/json;base64,${Buffer.from(json).toString("base64")}`;
  return `${code}\n//# sourceMappingURL=${mapUrl}`;
}
