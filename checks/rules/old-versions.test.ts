/** The manual describes today's product, so only the changelogs name versions before 0.5. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const read = (page: string): string =>
  readFileSync(new URL(`../../docs/${page}`, import.meta.url), "utf8");

const CODE_AND_COMMENTS = /```[^]*?```|`[^`\n]*`|<!--[^]*?-->/gu;
const OLD_NUMBER = /(?<![\d.])0\.[1-4](?:\.\d+)?(?!\.*\d)/gu;
/** A number is a quantity if one of these units follows it. */
const UNIT = /^\s?(?:%|(?:[mµ]?s|seconds|[KMG]i?B|times)\b)/u;
/** A version is another product's if it follows that product's name in the same clause. */
const OTHER_PRODUCT = /\b(?:memberlist|Serf)(?:(?!hearsay)[a-z ])*$/u;

/** The lines of prose that name a version of hearsay before 0.5. */
function oldVersionLines(markdown: string): string[] {
  return markdown
    .replaceAll(CODE_AND_COMMENTS, "")
    .split("\n")
    .filter((line) =>
      Array.from(line.matchAll(OLD_NUMBER)).some(
        ({ 0: number, index }) =>
          !UNIT.test(line.slice(index + number.length)) &&
          !OTHER_PRODUCT.test(line.slice(0, index)),
      ),
    );
}

test("the manual names no version before 0.5", () => {
  const [contents = ""] = read("README.md").split("## The project");
  const manual = Array.from(contents.matchAll(/\(([\w/-]+\.md)\)/gu), ([, page = ""]) => page);
  expect(manual).toContain("options.md");
  const pages = new Set([...manual, "../README.md", "../SECURITY.md"]);
  const found = [...pages].flatMap((page) =>
    oldVersionLines(read(page)).map((line) => `${page}: ${line}`),
  );
  expect(found).toEqual([]);
});

test.each(["Nodes of 0.4.1 send it.", "It runs 0.3.", "Serf, memberlist and hearsay 0.3 lack it."])(
  "%j names an old version",
  (line) => expect(oldVersionLines(line)).toEqual([line]),
);

test.each(["Nodes of 0.5", "0.1 s", "0.34", "0.1..1000", "10.0.0.1", "`0.1`", "memberlist 0.2.2"])(
  "%j names no old version",
  (line) => expect(oldVersionLines(line)).toEqual([]),
);
