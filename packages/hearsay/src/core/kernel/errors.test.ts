import { expect, test } from "vitest";
import { assertNever } from "./errors.ts";

test("a variant that no case handles is reported as a bug, with its value", () => {
  expect(() => assertNever({ type: "new" } as never)).toThrow(
    'BUG: unhandled variant {"type":"new"}',
  );
});
