/** Holds the scenarios of the tests to what a reader needs. */
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

test("every scenario begins with a comment that says what it shows", () => {
  const folder = new URL("../test/scenarios/", import.meta.url);
  const files = readdirSync(folder);
  expect(files.length).toBeGreaterThan(40);
  const silent = files.filter(
    (file) => !/^# \S.{20}/.test(readFileSync(new URL(file, folder), "utf8")),
  );
  expect(silent).toEqual([]);
});
