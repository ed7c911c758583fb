import { expect, test } from "vitest";
import { checkLockFile, checkMachinePaths } from "./local-paths.mjs";

test("a lock file may say where a workspace is and not where a package came from", () => {
  const entry = (resolved: string) => `{\n  "resolved": "${resolved}"\n}`;
  expect(checkLockFile("lock.json", entry("packages/hearsay"))).toEqual([]);
  for (const address of ["https://example.org/a.tgz", "http://localhost/a.tgz", "git+ssh://x/y"]) {
    expect(checkLockFile("lock.json", entry(address)), address).toMatchObject([{ line: 2 }]);
  }
});

test("a path of one machine is a finding", () => {
  const paths = (text: string) => checkMachinePaths(new Map([["a.md", text]]), ["/srv/my (own)"]);
  // Put together here, so that this file does not hold what it forbids.
  for (const folder of ["/home/ann", "/Users/ann", "/root", "C:\\Users", "/srv/my (own)"]) {
    expect(paths(`\nsee ${folder}${folder.includes("\\") ? "\\" : "/"}x`), folder).toMatchObject([
      { file: "a.md", line: 2, rule: "machine-path" },
    ]);
  }
  expect(paths("~/root/x, docs/home/ann/x, https://example.org/home/ann/x, /etc/hosts")).toEqual(
    [],
  );
});
