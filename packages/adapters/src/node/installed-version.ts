/**
 * Finds the version of a framework, or its loaded copy, without loading the framework.
 * @module
 */
// webpack would replace `createRequire` if it were imported by its name.
import * as modules from "node:module";
import { sep } from "node:path";

/** The version of the package that an import from here would load; `undefined` if there is none, as in some bundles. */
export function installedVersion(name: string): string | undefined {
  try {
    const load = modules.createRequire(import.meta.url);
    const { version } = load(manifestOf(name, load.resolve)) as { version?: unknown };
    return typeof version === "string" ? version : undefined;
  } catch {
    return undefined;
  }
}

/** The exports of a package if the program has loaded it with `require`. It loads nothing. */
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
    // The package does not export that file.
    const main = resolve(name);
    const folder = ["", "node_modules", ...name.split("/"), ""].join(sep);
    return `${main.slice(0, main.lastIndexOf(folder))}${folder}package.json`;
  }
}
