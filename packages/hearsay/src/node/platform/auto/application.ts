/**
 * Determines which processes on a machine belong to the same application.
 * @module
 */
import fs from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import type { Variables } from "../../../runtime/platform/probes.ts";

/** How this process was started. */
export interface Launch {
  readonly env: Variables;
  readonly script: string | undefined;
  readonly cwd: string;
}

/**
 * Returns the nearest folder above the main script that has a `package.json`, or else the script's
 * own folder. A script in `node_modules` is a tool such as `next`, so in that case the search
 * starts from the working directory.
 */
export function applicationFolder({ env, script, cwd }: Launch): string {
  // PM2 starts its own script, which then loads the program's script.
  const main = env["pm_exec_path"] || script;
  const isOwn = main !== undefined && !main.split(sep).includes("node_modules") && isScript(main);
  const start = isOwn ? folderOf(resolve(cwd, main)) : cwd;
  for (let folder = start; folder !== dirname(folder); folder = dirname(folder)) {
    if (fs.existsSync(join(folder, "package.json"))) return folder;
  }
  return start;
}

/**
 * Returns the other paths that lead to an application's folder through a symbolic link, which each
 * deployment points at its new release. After `cd current`, the system reports the working
 * directory with the link resolved. A shell keeps the link in `PWD`, but systemd does not, so this
 * function also looks for a link named `current`.
 *
 * Windows ignores case, and reports a path as the terminal spelled it, so the lower-case paths are
 * added there.
 */
export function linksTo(folder: string, { env }: Launch): string[] {
  const links = foldersAbove(folder).map((above) => join(above, "current"));
  const shell = env["PWD"];
  if (shell) links.push(shell, ...foldersAbove(shell));
  const paths = links.flatMap((link) => {
    const target = realPathOf(link);
    const leadsHere = target !== undefined && `${folder}${sep}`.startsWith(`${target}${sep}`);
    return leadsHere ? join(link, relative(target, folder)) : [];
  });
  if (process.platform === "win32") {
    paths.push(...[folder, ...paths].map((path) => path.toLowerCase()));
  }
  return [...new Set(paths)].filter((path) => path !== folder);
}

function foldersAbove(path: string): string[] {
  const above = dirname(path);
  return above === path ? [] : [above, ...foldersAbove(above)];
}

function realPathOf(path: string): string | undefined {
  try {
    return fs.realpathSync(path);
  } catch {
    return undefined;
  }
}

/**
 * Returns the folder of `main`, which is itself a folder after `node .`. Symbolic links are not
 * resolved, so that all releases behind one link count as one application.
 */
function folderOf(main: string): string {
  return fs.existsSync(join(main, "package.json")) ? main : dirname(main);
}

/**
 * Returns whether the path names a script. With `pm2 start npm` it names an executable, and with
 * `node -e CODE ARGUMENT` it names no file at all.
 */
function isScript(path: string): boolean {
  return !/^(?:npm|npx|pnpm|yarn|bash|sh)$/u.test(basename(path)) && /[\\/]/u.test(path);
}
