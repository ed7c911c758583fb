/** A documented command is a tested command. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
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

test("a test uses each block of docs/deploy.md", () => {
  expect(untestedIn("deploy", readFileSync(join(PAGES, "deploy.md"), "utf8"))).toEqual([]);
});

test("a block that no test uses is found", () => {
  const markdown = '```sh title="fly.toml"\na\n```\n```sh title="New"\nb\n```\n```sh\nc\n```\n';
  expect(untestedIn("deploy", markdown)).toEqual(["b\n", "c\n"]);
});
