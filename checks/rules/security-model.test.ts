/** Each claim of SECURITY.md links to a test file, with a part of the test's title as the link's text. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const read = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

test("every claim of the security model names a test that exists", () => {
  const claims = read("SECURITY.md")
    .split("\n")
    .filter((line) => /^\| [A-Z]/u.test(line));
  expect(claims.length).toBeGreaterThan(20);
  const unproven = claims.filter((claim) => {
    const [, title, path] = /\| \[([^\]]+)\]\((\S+\.test\.ts)\) +\|$/u.exec(claim) ?? [];
    return title === undefined || path === undefined || !read(path).includes(title);
  });
  expect(unproven).toEqual([]);
});
