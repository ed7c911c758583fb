/**
 * Which processes of a machine belong together.
 * @module
 */
import fs from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import type { Variables } from "./platforms.ts";

/** How this process was started. */
export interface Launch {
  readonly env: Variables;
  readonly script: string | undefined;
  readonly cwd: string;
}

/**
 * The nearest folder with a `package.json` above the main script, or else the script's own folder. A script in `node_modules` is a
 * tool such as `next`, and then the working directory counts.
 */
export function applicationFolder({ env, script, cwd }: Launch): string {
  // PM2 starts its own script, which loads the program's.
  const main = env["pm_exec_path"] || script;
  const isOwn = main !== undefined && !main.split(sep).includes("node_modules") && isScript(main);
  const start = isOwn ? folderOf(resolve(cwd, main)) : cwd;
  for (let folder = start; folder !== dirname(folder); folder = dirname(folder)) {
    if (fs.existsSync(join(folder, "package.json"))) return folder;
  }
  return start;
}

/**
 * Other paths of an application's folder, through a link that each deployment moves to its release.
 * After `cd current`, the system reports the working directory with the link resolved. A shell
 * keeps the link in `PWD`; systemd does not, so a link named `current` is also looked for.
 *
 * Windows ignores case, and reports a path as the terminal spelled it, so the lower-case paths are added there.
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

/** `node .` names a folder. Links in the script's path stay, so that all releases behind one link are one application. */
function folderOf(main: string): string {
  return fs.existsSync(join(main, "package.json")) ? main : dirname(main);
}

/** `pm2 start npm` names a program, and `node -e CODE ARGUMENT` no file at all. */
function isScript(path: string): boolean {
  return !/^(?:npm|npx|pnpm|yarn|bash|sh)$/u.test(basename(path)) && /[\\/]/u.test(path);
}
