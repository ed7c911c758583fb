/** `hearsay replay` and `hearsay sim run` with large files. */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { headOf, lineOf } from "hearsay/internal";
import type { StateRecord } from "hearsay/recording";
import { afterAll, expect, test } from "vitest";
import { runCommand } from "../index.ts";

const MIB = 1 << 20;
const HEAD = lineOf(headOf("world", { seed: 1 }));
const folder = mkdtempSync(join(tmpdir(), "hearsay-large-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** Fills the file with zeros up to `size`. */
async function run(command: string, content: string | Buffer, size?: number) {
  const file = join(folder, "input");
  writeFileSync(file, content);
  if (size !== undefined) truncateSync(file, size);
  const terminal = new MemoryTerminal();
  const status = await runCommand([...command.split(" "), file], terminal);
  return { status, stderr: terminal.stderr.text };
}

test.each([
  ["replay", ":1: expected a recording's head", ""],
  ["replay", ":1: expected an eight-digit checksum", "a log\n"],
  ["replay", ":2: the line has more than", HEAD],
  ["sim run", ":1: the line has more than", ""],
  ["sim run", ":2: begin with a cluster", "# a comment\na log\n"],
  ["sim run", ":2: the line has more than", "cluster a\n"],
])("%s refuses a wrong file with %j", async (command, message, start) => {
  expect(await run(command, start, 9 * MIB)).toEqual({
    status: 2,
    stderr: expect.stringContaining(message),
  });
});

test("a recording with a large state opens", async () => {
  const state = { record: "state", at: 0, shape: "", node: "x".repeat(5 * MIB) };
  const text = HEAD + lineOf(state as unknown as StateRecord);
  expect(await run("replay", text)).toEqual({ status: 0, stderr: "" });
});

test("a large scenario opens in UTF-8, and is refused in UTF-16", async () => {
  const text = `\uFEFFcluster a\r\n${`#${"é".repeat(MIB)}\r\n`.repeat(3)}`;
  expect(await run("sim run", text)).toEqual({ status: 0, stderr: "" });
  expect(await run("sim run", Buffer.from(text, "utf16le"))).toEqual({
    status: 2,
    stderr: expect.stringContaining("input:1: expected text in UTF-8"),
  });
});
