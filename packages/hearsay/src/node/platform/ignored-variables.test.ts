/** No node starts, so no test opens a socket. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createNode } from "../../entry/index.ts";

const SECRET = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
const CODE = { type: "HearsayWarning", code: "HEARSAY_VARIABLES_UNUSED" };

let warnings: unknown[][];

beforeEach(() => {
  warnings = [];
  for (const name of Object.keys(process.env)) {
    if (name.startsWith("HEARSAY_")) vi.stubEnv(name, undefined);
  }
  vi.spyOn(process, "emitWarning").mockImplementation((...args) => {
    if (!String(args[0]).includes("listens only on")) warnings.push(args);
  });
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

test("one warning names all variables that a named node ignores, and no value", () => {
  vi.stubEnv("HEARSAY_SECRET", SECRET);
  vi.stubEnv("HEARSAY_JOIN", "127.0.0.1:1");
  vi.stubEnv("HEARSAY_CLUSTER", "shop");
  createNode({ name: "a" });
  createNode({ name: "b" });
  const problem = '"a" ignores HEARSAY_JOIN, HEARSAY_SECRET, HEARSAY_CLUSTER,';
  expect(warnings).toEqual([[expect.stringContaining(problem), CODE]]);
  expect(warnings[0]?.[0]).toContain("set HEARSAY_NAME");
  for (const value of [SECRET, "127.0.0.1", "shop"]) expect(warnings[0]?.[0]).not.toContain(value);
});

test("variables that options override, or that change nothing, get no warning", () => {
  vi.stubEnv("HEARSAY_NAME", "a");
  vi.stubEnv("HEARSAY_SECRET", SECRET);
  vi.stubEnv("HEARSAY_JOIN", "127.0.0.1:1");
  vi.stubEnv("HEARSAY_CLUSTER", "");
  vi.stubEnv("HEARSAY_TCP_ONLY", "false");
  createNode({ name: "a", bind: "127.0.0.1:0", secret: SECRET, seeds: [] });
  expect(warnings).toEqual([]);
});

test("an ignored secret alone is reported here only if the node stays on loopback", () => {
  vi.stubEnv("HEARSAY_SECRET_FILE", "secret.txt");
  createNode({ name: "a" });
  expect(warnings).toEqual([]);
  createNode({ name: "a", bind: "127.0.0.1:0" });
  expect(warnings).toEqual([[expect.stringContaining("ignores HEARSAY_SECRET_FILE,"), CODE]]);
});

test("a named node beside the default node, which reads the variables, gets no warning", async () => {
  vi.stubEnv("HEARSAY_PRESET", "local");
  const first = createNode({ discovery: "local", bind: "127.0.0.1:0" });
  createNode({ name: "second" });
  await first.close();
  expect(warnings).toEqual([]);
});
