/** The built library with the real zod, Valibot, ArkType and Yup: its types, and what it does at run time. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { makeProject } from "./frameworks/sets.mjs";
import { describe, run } from "../gate/programs.mjs";
import { root } from "../rules/sources.mjs";

let project: string;
let compiled: Awaited<ReturnType<typeof run>>;
let results: Record<string, unknown>;

beforeAll(async () => {
  project = await makeProject("schemas", join(root, "checks/packages/frameworks/schemas"));
  const options = { cwd: project, timeoutMs: 300_000 };
  compiled = await run(process.execPath, [join(root, "node_modules/typescript/bin/tsc")], options);
  const outcome = await run(process.execPath, ["libraries.js"], options);
  if (outcome.code !== 0) throw new Error(describe(outcome));
  results = JSON.parse(outcome.stdout);
}, 900_000);
afterAll(() => rmSync(project, { recursive: true, force: true }));

test("writes take a schema's input, reads return its output, and programs of 0.3 compile", () => {
  expect(compiled.code, describe(compiled)).toBe(0);
});

const ASYNCHRONOUS = expect.stringMatching(/^map "map" has an asynchronous schema.*latest/u);

test.each([
  ["zod", 2030],
  ["zod 3", 2030],
  ["Valibot", 2030],
  ["ArkType", 2030],
  ["Yup", ASYNCHRONOUS],
  ["asynchronous zod", ASYNCHRONOUS],
  ["asynchronous Valibot", ASYNCHRONOUS],
])("%s revives dates, and all readers get the same default", (name, get) => {
  expect(results[name]).toEqual({
    refusal: "ERR_INVALID value.items[1]",
    years: Array.from({ length: 8 }, () => 2030),
    ids: [1, 1],
    answer: [2030],
    get,
  });
});
