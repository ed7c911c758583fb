/** `examples/README.md` lists every example, each with a sentence. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const FOLDER = new URL("../../examples/", import.meta.url);
const index = readFileSync(new URL("README.md", FOLDER), "utf8");

/** The files of the entries that have the form `- [name](file): A sentence.` */
function describedIn(markdown: string): string[] {
  const entries = markdown.matchAll(/^- \[[^\]]+\]\((?<file>[^)]+)\): \S+(?: \S+){2,}\.$/gmu);
  return Array.from(entries, ({ groups }) => groups?.["file"] ?? "");
}

test("the index has one entry with a sentence for each program and each folder", () => {
  const examples = readdirSync(FOLDER, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() || /\.(?:mjs|ts)$/u.test(entry.name))
    .map(({ name }) => name)
    .filter((name) => name !== "node_modules");
  // The entry of a folder links to its main program.
  const listed = describedIn(index).map((file) => file.replace(/\/.*/u, ""));
  expect(listed.toSorted()).toEqual(examples.toSorted());
});

test("each entry links to a file that exists", () => {
  expect(describedIn(index).filter((file) => !existsSync(new URL(file, FOLDER)))).toEqual([]);
});

test.each(["- [a](a.ts)", "- [a](a.ts): Rumors.", "- [a](a.ts): A rumor among nodes"])(
  "%s has no sentence",
  (entry) => {
    expect(describedIn(entry)).toEqual([]);
  },
);
