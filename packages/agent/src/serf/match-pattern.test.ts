import { expect, test } from "vitest";
import { checkPatterns, compileInSteps, compilePattern } from "./match-pattern.ts";
import { matchPattern, wholePattern } from "./match-pattern.ts";
import { classesOf } from "./pattern-cost.ts";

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
  ["*a", "a", undefined],
  ["a)(b", "ab", undefined],
  ["((a{1000}){1000})", "a", undefined],
  ["(a?){1000}", "a", undefined],
])("%s in %s: %s", (pattern, text, isFound) => {
  expect(matchPattern(pattern, text)).toBe(isFound);
  expect(matchPattern(pattern, text)).toBe(isFound);
});

test("whole texts are matched as Serf's agent does it", () => {
  const found = (pattern: string) =>
    ["web", "db", "web1", "1db", "1web1"].filter(compilePattern(wholePattern(pattern)));
  expect(found("web")).toEqual(["web"]);
  expect(found("(web|db)")).toEqual(["web", "db"]);
  expect(found("web|db")).toEqual(["web", "db", "web1", "1db"]);
  expect(() => compilePattern("(")).toThrow(/expected a regular expression of RE2, got "\("/u);
});

test.each([
  ["a".repeat(1025), "1024 bytes, got 1025"],
  ["(?:abcdefghi){1000}", "repetitions expanded, got 10000"],
  ["((abcdefghi){30}){30}", "repetitions expanded"],
  ["(abcd[)]efgh)(?i)\\Q\\E{1,1000}", "repetitions expanded"],
  ["\\pL".repeat(9), "8 Unicode classes, got 9"],
  ["(?i)[b-\\x{1e900}]", "case-insensitive ranges"],
  ["(?si:[a-bc-\u{1e900}])", "case-insensitive ranges"],
])("the expression number %# is refused before it is compiled", (pattern, expected) => {
  expect(() => checkPatterns([pattern])).toThrow(expected);
  expect(matchPattern(pattern, "a")).toBeUndefined();
});

test.each([
  ["^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$", "123e4567-e89b-12d3-a456-426614174000"],
  ["^([a-z0-9-]{1,63}\\.){1,3}example$", "web-1.eu.example"],
  ["(?i)^[а-я]+$", "Сервер"],
  ["^[b-\\x{1e900}]\\pL{1,64}$", "Ärger"],
  ["^.*b$", `${"a".repeat(500)}b`],
])("%s is not too costly", (pattern, text) => {
  expect(matchPattern(pattern, text)).toBe(true);
});

test("limits hold for the expressions of a request together, and for the length of a text", () => {
  expect(() => checkPatterns(["a{600}", "b{600}"])).toThrow("got 1200");
  const large = compilePattern("(?:a*a*){150}");
  expect(large("a".repeat(40))).toBe(true);
  expect(() => large("a".repeat(500))).toThrow(
    "at most 60 instructions for a string of 500 characters",
  );
});

test("an expression that is compiled in steps has its classes prepared first, and the same meaning", async () => {
  const pattern = String.raw`^\pL\P{Greek}(?i)[b-ü][b-ü]\[$`;
  expect(classesOf(pattern)).toEqual([String.raw`(?i)\pL`, String.raw`(?i)\P{Greek}`, "(?i)[b-ü]"]);
  const matches = await compileInSteps(pattern);
  expect(["αaCÄ[", "ααCÄ["].map(matches)).toEqual([true, false]);
  await expect(compileInSteps("a[z-b]")).rejects.toThrow('got "a[z-b]"');
});
