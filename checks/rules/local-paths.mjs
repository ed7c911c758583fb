/**
 * Finds what only holds on one machine: absolute paths, and download addresses in lock files. Run it:
 * `node checks/rules/local-paths.mjs`.
 * @module
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { reportFindings, runsAs } from "../gate/report.mjs";
import { root } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */

/**
 * Download addresses in a lock file: it names what was downloaded, never from where.
 * @param {string} file
 * @param {string} text
 * @returns {Finding[]}
 */
export function checkLockFile(file, text) {
  // Links to workspaces are "resolved" to their folders and stay.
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
 * Absolute paths that only exist on one machine.
 * @param {Tree} tree
 * @param {readonly string[]} here Folders of this very machine.
 * @returns {Finding[]}
 */
export function checkMachinePaths(tree, here) {
  const own = here.map((path) => path.replaceAll(/[\\^$.*+?()[\]{}|]/gu, "\\$&"));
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
 * Every text file that git knows or would take.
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
    // Submodules and files removed but not yet committed are on the list too.
    if (path === "" || !existsSync(full) || !statSync(full).isFile()) continue;
    const text = readFileSync(full, "utf8");
    if (!text.includes("\0")) tree.set(path, text);
  }
  return tree;
}

if (runsAs(import.meta.url)) {
  const tree = readRepository();
  const locks = [...tree.keys()].filter((file) => file.endsWith("package-lock.json"));
  // A clone right under / or in the temporary folder has a parent that says nothing.
  const here = [root, dirname(root), homedir()].filter((path) => path.split("/").length > 2);
  reportFindings("local paths", tree.size, [
    ...locks.flatMap((lock) => checkLockFile(lock, tree.get(lock) ?? "")),
    ...checkMachinePaths(tree, here),
  ]);
}
