/**
 * Compiles the TypeScript sources in memory, for a process that is started with `node --import`.
 * Node.js can strip the types itself, but then needs half as much CPU time again to load the
 * sources, and each test file loads them anew.
 * @see https://nodejs.org/api/module.html#customization-hooks
 * @module
 */
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { fileURLToPath } from "node:url";
import { transformSync } from "rolldown/utils";

/** A relative import of a source names its file, so the default search would only cost time. */
const RELATIVE_SOURCE = /^\.\.?\/.+\.ts$/u;

registerHooks({
  resolve(specifier, context, nextResolve) {
    if (!RELATIVE_SOURCE.test(specifier)) return nextResolve(specifier, context);
    return { url: new URL(specifier, context.parentURL).href, shortCircuit: true };
  },
  load(url, context, nextLoad) {
    if (!url.endsWith(".ts")) return nextLoad(url, context);
    return { format: "module", source: compile(url), shortCircuit: true };
  },
});

/**
 * Returns the JavaScript of a TypeScript module, with an inline source map.
 * @param {string} url
 * @returns {string}
 */
function compile(url) {
  const path = fileURLToPath(url);
  const options = { target: "esnext", sourcemap: true, tsconfig: false };
  const { code, map, errors } = transformSync(path, readFileSync(path, "utf8"), options);
  if (errors.length > 0) throw errors[0];
  const json = JSON.stringify({ ...map, sources: [url], sourcesContent: undefined });
  const mapUrl = `data:application/json;base64,${Buffer.from(json).toString("base64")}`;
  return `${code}\n//# sourceMappingURL=${mapUrl}`;
}
