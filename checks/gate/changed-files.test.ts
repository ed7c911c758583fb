import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { changedFiles, defaultBase } from "./changed-files.mjs";

const cwd = mkdtempSync(join(tmpdir(), "hearsay-changes-"));
afterAll(() => rmSync(cwd, { recursive: true }));

const SETTINGS = ["user.name=Test", "user.email=test@example.org", "commit.gpgsign=false"];

function git(...args: string[]): void {
  execFileSync("git", [...SETTINGS.flatMap((one) => ["-c", one]), ...args], { cwd, stdio: "pipe" });
}

function commit(...files: string[]): void {
  for (const file of files) writeFileSync(join(cwd, file), file);
  git("add", "--all");
  git("commit", "--message", "Change");
}

test("the changes are the commits of the branch and the working tree, without those of the base", () => {
  git("init", "--initial-branch=main");
  writeFileSync(join(cwd, ".gitignore"), "ignored\n");
  commit("kept", "edited", "old name");
  git("branch", "work");
  commit("only on main");
  git("switch", "work");
  git("mv", "old name", "new name");
  commit("committed");
  for (const file of ["edited", "untracked", "ignored"]) writeFileSync(join(cwd, file), "new");

  const all = ["committed", "edited", "new name", "old name", "untracked"];
  expect(changedFiles(cwd, "main")).toEqual(all);
  expect(changedFiles(cwd, "HEAD")).toEqual(["edited", "untracked"]);
  expect(() => changedFiles(cwd, "no-such-branch")).toThrow("no-such-branch");

  expect(defaultBase(cwd)).toBe("main");
  git("update-ref", "refs/remotes/origin/main", "main");
  expect(defaultBase(cwd)).toBe("origin/main");
});
