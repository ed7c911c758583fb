import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { root } from "../rules/sources.mjs";
import { NIGHT_ONLY } from "./night-only.mjs";

test("each file that the gate omits exists", () => {
  expect(NIGHT_ONLY.filter((file) => !existsSync(join(root, file)))).toEqual([]);
});
