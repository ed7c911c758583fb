/**
 * Makes `docs/fixed-limits.md` of the constants `MAX_…` of the library and the agent, and of their documentation.
 * `npx vitest run reference -u` writes it anew.
 * @module
 */
import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { cell, readSource, shown, textOf } from "./test/source-docs.ts";

const packages = new URL("../../../", import.meta.url);

const LEFT_OUT = /\.test\.ts$|(^|\/)test\//;

interface Limit {
  readonly name: string;
  readonly path: string;
  readonly value: string;
  readonly meaning: string;
}

function limitsOf(folder: string): Limit[] {
  const files = readdirSync(new URL(folder, packages), { recursive: true, encoding: "utf8" });
  const sources = files
    .map((file) => file.replaceAll("\\", "/"))
    .filter((file) => file.endsWith(".ts") && !LEFT_OUT.test(file))
    .toSorted();
  return sources.flatMap((file) => {
    const path = `${folder}${file}`;
    const constants = readSource(path).matchAll(
      /(?:^\/\*\*(?<comment>(?:(?!\*\/)[^])*)\*\/\n)?^(?:export )?const (?<name>MAX_\w+)(?:: number)? = (?<code>[^;]+);/gm,
    );
    return Array.from(constants, ({ groups: { comment = "", name = "", code = "" } = {} }) => {
      const meaning = textOf(comment);
      const wanted = `${name} in ${path} needs a comment: what it limits, and what happens beyond it`;
      expect(meaning, wanted).not.toBe("");
      return { name, path, value: valueOf(code, meaning), meaning };
    });
  });
}

/** `16 * 1024` of bytes is `16 KiB`. What is no plain number stays code. */
function valueOf(code: string, meaning: string): string {
  const number = (digits: string): number => Number(digits.replaceAll("_", ""));
  const [left = "", right] = code.split(" << ");
  const value =
    right === undefined
      ? code.split(" * ").reduce((product, factor) => product * number(factor), 1)
      : number(left) * 2 ** number(right);
  return Number.isNaN(value) ? `\`${code}\`` : shown(value, meaning);
}

function tableOf(limits: readonly Limit[]): string {
  const rows = limits.map(
    ({ name, path, value, meaning }) =>
      `| [\`${name}\`](../packages/${path}) | ${value} | ${cell(meaning)} |`,
  );
  return ["| limit | value | meaning |", "| --- | --- | --- |", ...rows].join("\n");
}

test("docs/fixed-limits.md is made from the constants", async () => {
  const library = [...limitsOf("hearsay/src/"), ...limitsOf("simulator/src/research/")];
  const agent = limitsOf("agent/src/");
  expect(library.length).toBeGreaterThan(100);
  const page = `# Fixed limits

No option changes these limits. Configurable limits are listed with the [options](options.md). A name such as \`tooMany\` is a counter in \`stats().drops\`. This page is generated: \`npx vitest run reference -u\`.

## Library

${tableOf(library)}

## Agent

${tableOf(agent)}
`;
  await expect(page).toMatchFileSnapshot(
    fileURLToPath(new URL("../docs/fixed-limits.md", packages)),
  );
});
