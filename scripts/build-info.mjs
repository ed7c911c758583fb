/**
 * Discards incremental compiler state that could give a wrong result.
 *
 * `tsc -b` stores errors in its `.tsbuildinfo` files, and does not notice every effect of an
 * install. It can therefore keep reporting a missing package after that package has been installed.
 *
 * `bootstrap.mjs` imports this file, so the same restrictions on modules and syntax apply.
 * @module
 */
import { existsSync, readdirSync, readFileSync, statSync, unlinkSync } from "node:fs";
import { join } from "node:path";

/** Each stored diagnostic has this key. */
const STORED_ERROR = '"messageKey":';

/**
 * Removes each `.tsbuildinfo` file of the workspaces that holds an error, or is older than the last
 * install.
 * @param {string} root
 */
export function discardStaleBuildInfo(root) {
  // npm writes this file last, after every kind of installation. pnpm does not write it.
  const stamp = join(root, "node_modules", ".package-lock.json");
  const installedAt = existsSync(stamp) ? statSync(stamp).mtimeMs : 0;
  for (const folder of outputFolders(root).filter((one) => existsSync(one))) {
    for (const name of readdirSync(folder).filter((one) => one.endsWith(".tsbuildinfo"))) {
      const file = join(folder, name);
      const isOld = statSync(file).mtimeMs < installedAt;
      if (isOld || readFileSync(file).includes(STORED_ERROR)) unlinkSync(file);
    }
  }
}

/**
 * The folders into which the builds of the workspaces write.
 * @param {string} root
 * @returns {string[]}
 */
export function outputFolders(root) {
  /** @type {{ workspaces: string[] }} */
  const { workspaces } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  return workspaces
    .filter((pattern) => !pattern.startsWith("!"))
    .flatMap((folder) => [join(root, folder, "build"), join(root, folder, "dist")]);
}
