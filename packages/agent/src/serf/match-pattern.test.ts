import { expect, test } from "vitest";
import { matchPattern, wholePattern } from "./match-pattern.ts";

test.each([
  ["^we", "web", true],
  ["b$", "web", true],
  ["(?i)WEB", "web", true],
  ["\\pL+-\\d{2}", "web-07", true],
  ["web|db", "cache", false],
  ["(a|b|ab)*c", "ab".repeat(250), false],
  // Of Perl, and not of RE2.
  ["(a)\\1", "aa", undefined],
  ["(?=a)", "a", undefined],
  ["(", "(", undefined],
  ["((a{1000}){1000})", "a", undefined],
  ["(a?){1000}", "a", undefined],
])("%s in %s: %s", (pattern, text, isFound) => {
  expect(matchPattern(pattern, text)).toBe(isFound);
  expect(matchPattern(pattern, text)).toBe(isFound);
});

test("whole texts are matched as Serf's agent does it", () => {
  const found = (pattern: string) =>
    ["web", "db", "web1", "1db", "1web1"].filter(wholePattern(pattern));
  expect(found("web")).toEqual(["web"]);
  expect(found("(web|db)")).toEqual(["web", "db"]);
  expect(found("web|db")).toEqual(["web", "db", "web1", "1db"]);
  expect(() => wholePattern("(")).toThrow(/RE2/u);
  expect(() => wholePattern("(a?){1000}")).toThrow(/RE2/u);
});
