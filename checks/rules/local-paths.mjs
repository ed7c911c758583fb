/**
 * Finds content that is valid on only one machine: absolute paths, and download URLs in lock files.
 * Usage: `node checks/rules/local-paths.mjs`.
 * @module
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { reportFindings } from "../gate/report.mjs";
import { root } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */

/**
 * Finds download URLs in a lock file, which should record what was downloaded but not from where.
 * @param {string} file
 * @param {string} text
 * @returns {Finding[]}
 */
export function checkLockFile(file, text) {
  // Match only URLs, because a workspace link is "resolved" to its folder, which is allowed.
  const address = /"resolved": *"[a-z+]+:\/\//u;
  return text
    .split("\n")
    .map((line, index) => ({ hit: address.test(line), line: index + 1 }))
    .filter(({ hit }) => hit)
    .map(({ line }) => ({
      file,
      line,
      rule: "lock-file",
      message:
        "holds a download address; .npmrc has omit-lockfile-registry-resolved=true, so run npm install again with it",
    }));
}

/**
 * Finds absolute paths that exist on only one machine.
 * @param {Tree} tree
 * @param {readonly string[]} here Folders that are specific to the machine that runs the check.
 * @returns {Finding[]}
 */
export function checkMachinePaths(tree, here) {
  const own = here.map((path) => RegExp.escape(path));
  const path = new RegExp(
    `(?<![\\w.~/-])(?:/home/\\w+|/Users/\\w+|/root|[A-Z]:\\\\+Users${own.map((p) => `|${p}`).join("")})(?:[/\\\\])`,
    "u",
  );
  return [...tree].flatMap(([file, text]) =>
    text.split("\n").flatMap((line, index) => {
      const hit = path.exec(line)?.[0];
      if (hit === undefined) return [];
      const message = `names ${hit}..., a path of one machine; make it relative`;
      return [{ file, line: index + 1, rule: "machine-path", message }];
    }),
  );
}

/**
 * Reads every text file that git tracks, or that is untracked and not ignored.
 * @returns {Tree}
 */
function readRepository() {
  const list = execFileSync("git", ["ls-files", "-z", "-co", "--exclude-standard"], {
    cwd: root,
    encoding: "utf8",
    maxBuffer: 64 << 20,
  });
  /** @type {Tree} */
  const tree = new Map();
  for (const path of new Set(list.split("\0"))) {
    const full = join(root, path);
    // The list also contains submodules, and files whose deletion is not committed yet.
    if (path === "" || !existsSync(full) || !statSync(full).isFile()) continue;
    const text = readFileSync(full, "utf8");
    if (!text.includes("\0")) tree.set(path, text);
  }
  return tree;
}

if (import.meta.main) {
  const tree = readRepository();
  const locks = [...tree.keys()].filter((file) => file.endsWith("package-lock.json"));
  // Skip `/` and top-level folders such as the temporary folder, which exist on every machine.
  const here = [root, dirname(root), homedir()].filter((path) => path.split("/").length > 2);
  reportFindings("local paths", tree.size, [
    ...locks.flatMap((lock) => checkLockFile(lock, tree.get(lock) ?? "")),
    ...checkMachinePaths(tree, here),
  ]);
}
