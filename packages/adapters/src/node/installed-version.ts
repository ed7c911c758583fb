/**
 * Finds the version of a framework, or its loaded copy, without loading the framework.
 * @module
 */
// webpack would replace `createRequire` if it were imported by its name.
import * as modules from "node:module";
import { sep } from "node:path";

/**
 * Returns the version of the package that this module would import, or `undefined` if the package
 * cannot be found, as in some bundles.
 */
export function installedVersion(name: string): string | undefined {
  try {
    const load = modules.createRequire(import.meta.url);
    const { version } = load(manifestOf(name, load.resolve)) as { version?: unknown };
    return typeof version === "string" ? version : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the exports of a package if the program has already loaded it with `require`. The
 * function never loads the package itself.
 */
export function requiredCopy(name: string): unknown {
  try {
    const load = modules.createRequire(import.meta.url);
    return load.cache[load.resolve(name)]?.exports;
  } catch {
    return undefined;
  }
}

function manifestOf(name: string, resolve: (specifier: string) => string): string {
  try {
    return resolve(`${name}/package.json`);
  } catch {
    // The package does not export its package.json.
    const main = resolve(name);
    const folder = ["", "node_modules", ...name.split("/"), ""].join(sep);
    return `${main.slice(0, main.lastIndexOf(folder))}${folder}package.json`;
  }
}
