/** The manual names the test of each guarantee in a comment: `<!-- test: PATH "a part of the title" -->`. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const ROOT = new URL("../../", import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, ROOT), "utf8");

function namesTest(comment: string): boolean {
  const [, path, title] = /^<!-- test: (\S+) "(.+)" -->$/u.exec(comment) ?? [];
  if (path === undefined || title === undefined) return false;
  return existsSync(new URL(path, ROOT)) && read(path).includes(title);
}

test("each test that the manual or the changelog names exists", () => {
  const comments = readdirSync(new URL("docs", ROOT), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md"))
    .map((file) => `docs/${file}`)
    .concat("packages/hearsay/CHANGELOG.md")
    .flatMap((path) => read(path).split("\n"))
    .map((line) => line.trim())
    .filter((line) => line.startsWith("<!-- test"));
  expect(comments.length).toBeGreaterThan(50);
  expect(comments.filter((comment) => !namesTest(comment))).toEqual([]);
});

test.each([
  '<!-- test: checks/missing.test.ts "a title" -->',
  '<!-- test: checks/gate/gate.test.ts "no such title" -->',
  "<!-- test: checks/gate/gate.test.ts -->",
])("%s names no test", (comment) => {
  expect(namesTest(comment)).toBe(false);
});
