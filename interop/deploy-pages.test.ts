/** A documented command is a tested command. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { blocksIn, PAGES } from "./test/deploy-pages.ts";

const tests = readdirSync(import.meta.dirname)
  .filter((file) => file.endsWith(".test.ts"))
  .map((file) => readFileSync(join(import.meta.dirname, file), "utf8"))
  .join("\n");

function untestedIn(page: string, markdown: string): string[] {
  return blocksIn(markdown).flatMap(({ title, text }) => {
    return tests.includes(`blockOf("${page}", "${title}")`) ? [] : text;
  });
}

test.each(readdirSync(PAGES))("a test uses each block of docs/deploy/%s", (file) => {
  expect(untestedIn(basename(file, ".md"), readFileSync(join(PAGES, file), "utf8"))).toEqual([]);
});

test("a block that no test uses is found", () => {
  const markdown = '```sh title="Deploy"\na\n```\n```sh title="New"\nb\n```\n```sh\nc\n```\n';
  expect(untestedIn("fly", markdown)).toEqual(["b\n", "c\n"]);
});
