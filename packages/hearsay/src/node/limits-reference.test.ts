/**
 * Compares the table in `docs/fixed-limits.md` with the constants. Each row names its constant after
 * the value, as `<!-- MAX_NAME -->`, or as `<!-- MAX_NAME folder -->` if several constants have that
 * name.
 * @module
 */
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { readSource } from "./test/source-docs.ts";

const packages = new URL("../../../", import.meta.url);

const LEFT_OUT = /\.test\.ts$|(^|\/)test\//;

interface Limit {
  readonly name: string;
  readonly path: string;
  readonly code: string;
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
      /^(?:export )?const (?<name>MAX_\w+)(?:: number)? = (?<code>[^;]+);/gm,
    );
    return Array.from(constants, ({ groups: { name = "", code = "" } = {} }) => ({
      name,
      path,
      code,
    }));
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
  }));
  expect(isCurrent(row, limits)).toBe(expected);
});
