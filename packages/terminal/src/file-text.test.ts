import { expect, test } from "vitest";
import { fileText, NOT_UTF8 } from "./file-text.ts";
import { readLines } from "./lines.ts";

const text = "zoë\nann\n";
const utf16 = (content: string): Buffer => Buffer.from(content, "utf16le");

/** Reads the bytes one by one, so that characters are split between pieces. */
async function linesOf(bytes: Buffer): Promise<(string | undefined)[]> {
  const pieces = async function* () {
    for (const byte of bytes) yield Uint8Array.of(byte);
  };
  const lines: (string | undefined)[] = [];
  for await (const line of readLines("standard input", pieces(), 100)) lines.push(line);
  return lines;
}

test.each([
  ["UTF-8", text],
  ["UTF-8 with a byte-order mark", `\uFEFF${text}`],
  ["Windows line endings", "zoë\r\nann\r\n"],
])("reads %s", async (_, content) => {
  expect(fileText("names", Buffer.from(content))).toBe(text);
  expect(await linesOf(Buffer.from(content))).toEqual(["zoë", "ann"]);
});

test("a carriage return alone ends a line of a file", () => {
  expect(fileText("names", Buffer.from("zoë\rann\r"))).toBe(text);
});

test("reads an empty file", () => {
  expect(fileText("names", Buffer.alloc(0))).toBe("");
});

test.each([
  ["UTF-16", 1, utf16("\uFEFFann\n")],
  ["UTF-16 without a byte-order mark", 1, utf16("ann\n")],
  ["big-endian UTF-16", 1, utf16("\uFEFFann\n").swap16()],
  ["big-endian UTF-16 without a byte-order mark", 1, utf16("ann\n").swap16()],
  ["a line of UTF-16 that was appended to UTF-8", 2, Buffer.from("ann\nb\0o\0b\0")],
  ["Latin-1", 3, Buffer.from("ann\nbob\nzoë\n", "latin1")],
  ["Latin-1 in the last byte", 1, Buffer.from("zoë", "latin1")],
])("refuses %s", async (_, line, bytes) => {
  expect(() => fileText("names", bytes)).toThrow(`names:${line}: ${NOT_UTF8}`);
  await expect(linesOf(bytes)).rejects.toThrow(`standard input: ${NOT_UTF8}`);
});
