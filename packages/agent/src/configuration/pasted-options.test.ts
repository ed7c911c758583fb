/** Flags and variables that were copied from a web page. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, it } from "vitest";
// Loaded before the time of a test runs.
import "../agent/check.ts";
import { runCommand } from "../cli.ts";

const KEY = "EREREREREREREREREREREQ==";

it.each([
  [["--name\u00A0a"], {}, "argument 3 has a non-breaking space (U+00A0)"],
  [["--name", `a\u00A0--encrypt\u00A0${KEY}`], {}, "argument 4 has a non-breaking space (U+00A0)"],
  [["--preset", "lan\u200B"], {}, "argument 4 has a zero-width space (U+200B)"],
  [[], { HEARSAY_PRESET: "lan\u200B" }, "The value has a zero-width space (U+200B)"],
  [[], { HEARSAY_ENCRYPT: `\u200B${KEY}` }, "The value has a zero-width space (U+200B)"],
])("the error for %j and %j names the invisible character", async (flags, env, cause) => {
  const terminal = new MemoryTerminal(env);
  expect(await runCommand(["agent", "--check", ...flags], terminal)).toBe(2);
  expect(terminal.stderr.text).toContain(cause);
  expect(terminal.stderr.text).not.toContain(KEY);
});

it("warns of a flag that a non-breaking space has made part of a valid value", async () => {
  const terminal = new MemoryTerminal();
  expect(await runCommand(["agent", "--check", "-node=a\u00A0-bind=127.0.0.1"], terminal)).toBe(0);
  expect(terminal.stderr.text).toContain("argument 3 has a non-breaking space (U+00A0)");
});
