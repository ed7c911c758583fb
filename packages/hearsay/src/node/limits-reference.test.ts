/**
 * Generates `docs/internals/fixed-limits.md` from the constants `MAX_…` of the library and the agent,
 * and from their comments. `npx vitest run reference -u` regenerates the page.
 *
 * Also compares the hand-written table in `docs/fixed-limits.md` with the constants. Each row names
 * its constant after the value, as `<!-- MAX_NAME -->`, or as `<!-- MAX_NAME folder -->` if several
 * constants have that name.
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
  readonly code: string;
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
      return { name, path, code, meaning };
    });
  });
}

/** Evaluates a product or a shift of plain numbers. Returns `NaN` for any other code. */
function numberOf(code: string): number {
  const number = (digits: string): number => Number(digits.replaceAll("_", ""));
  const [left = "", right] = code.split(" << ");
  return right === undefined
    ? code.split(" * ").reduce((product, factor) => product * number(factor), 1)
    : number(left) * 2 ** number(right);
}

/** `16 * 1024` of bytes is `16 KiB`. What is no plain number stays code. */
function valueOf({ code, meaning }: Limit): string {
  const value = numberOf(code);
  return Number.isNaN(value) ? `\`${code}\`` : shown(value, meaning);
}

function tableOf(limits: readonly Limit[]): string {
  const rows = limits.map(
    (limit) =>
      `| [\`${limit.name}\`](../../packages/${limit.path}) | ${valueOf(limit)} | ${cell(limit.meaning)} |`,
  );
  return ["| limit | value | meaning |", "| --- | --- | --- |", ...rows].join("\n");
}

test("docs/internals/fixed-limits.md is made from the constants", async () => {
  const library = [...limitsOf("hearsay/src/"), ...limitsOf("simulator/src/research/")];
  const agent = limitsOf("agent/src/");
  expect(library.length).toBeGreaterThan(100);
  const page = `# All fixed limits

No option changes these limits. The manual lists [the twenty that users meet most](../fixed-limits.md), and configurable limits are listed with the [options](../options.md). A name such as \`tooMany\` is a counter in \`stats().drops\`. This page is generated: \`npx vitest run reference -u\`.

## Library

${tableOf(library)}

## Agent

${tableOf(agent)}
`;
  await expect(page).toMatchFileSnapshot(
    fileURLToPath(new URL("../docs/internals/fixed-limits.md", packages)),
  );
});

const DAY_MS = 86_400_000;
const UNITS: Record<string, number> = { bytes: 1, characters: 1, MiB: 1 << 20, days: DAY_MS };

/** Whether a row of the manual's table names exactly one constant, and shows its value. */
function isCurrent(row: string, limits: readonly Limit[]): boolean {
  const {
    digits = "",
    unit,
    name,
    folder = "",
  } = /\| (?<digits>[\d,]+)(?: (?<unit>\w+))? <!-- (?<name>MAX_\w+)(?: (?<folder>\S+))? -->/.exec(
    row,
  )?.groups ?? {};
  const [limit, ...others] = limits.filter((one) => one.name === name && one.path.includes(folder));
  if (limit === undefined || others.length > 0) return false;
  const factor = unit === undefined ? 1 : (UNITS[unit] ?? Number.NaN);
  const value = Number(digits.replaceAll(",", "")) * factor;
  return value === numberOf(limit.code.replace("DAY_MS", String(DAY_MS)));
}

test("each of the twenty values in docs/fixed-limits.md equals its constant", () => {
  const limits = limitsOf("hearsay/src/");
  const lines = readSource("../docs/fixed-limits.md").split("\n");
  const rows = lines.filter((line) => line.startsWith("|")).slice(2);
  expect(rows).toHaveLength(20);
  expect(rows.filter((row) => !isCurrent(row, limits))).toEqual([]);
});

test.each([
  ["| 1 MiB <!-- MAX_A one -->", true],
  ["| 2 MiB <!-- MAX_A one -->", false],
  ["| 1 MB <!-- MAX_A one -->", false],
  ["| 1 MiB <!-- MAX_A -->", false],
  ["| 1 MiB <!-- MAX_B -->", false],
  ["| 1 MiB |", false],
])("the row %j is current: %s", (row, expected) => {
  const limits = ["one", "two"].map((path) => ({
    name: "MAX_A",
    path,
    code: "1 << 20",
    meaning: "",
  }));
  expect(isCurrent(row, limits)).toBe(expected);
});
