/**
 * Asks git which files the working tree has, and which of them have changed.
 * @module
 */
import { spawnSync } from "node:child_process";

/**
 * The files that differ from the last commit that `HEAD` shares with `base`, including untracked
 * files. A renamed file appears under both names.
 * @param {string} repository
 * @param {string} base
 * @returns {string[]}
 */
export function changedFiles(repository, base) {
  const start = git(repository, "merge-base", "--end-of-options", base, "HEAD").trim();
  const tracked = git(repository, "diff", "--name-only", "--no-renames", "-z", start, "--");
  const untracked = git(repository, "ls-files", "--others", "--exclude-standard", "-z");
  return `${tracked}${untracked}`.split("\0").filter(Boolean).toSorted();
}

/**
 * The tracked files, and the untracked files that git does not ignore.
 * @param {string} repository
 * @returns {string[]}
 */
export function treeFiles(repository) {
  const listed = git(repository, "ls-files", "--cached", "--others", "--exclude-standard", "-z");
  return listed.split("\0").filter(Boolean).toSorted();
}

/**
 * Returns the branch to compare with: `origin/main` if it exists, so that commits on `main` count
 * as changes until they are pushed, and otherwise `main`.
 * @param {string} repository
 * @returns {string}
 */
export function defaultBase(repository) {
  const remote = git(repository, "branch", "--remotes", "--list", "origin/main");
  return remote === "" ? "main" : "origin/main";
}

/** @type {(cwd: string, ...args: string[]) => string} */
function git(cwd, ...args) {
  const { status, stdout, stderr, error } = spawnSync("git", args, {
    cwd,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  if (status === 0) return stdout;
  throw new Error(`git ${args.join(" ")} failed: ${error?.message ?? stderr.trim()}`);
}
