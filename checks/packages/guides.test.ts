import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { checkGuide, guideBlocks, showsLines } from "./guides.mjs";
import { Assertions } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

afterEach(() => {
  vi.restoreAllMocks();
});

/** What the check prints about a page. */
async function verdict(page: string, patienceMs?: number): Promise<string> {
  let printed = "";
  vi.spyOn(process.stdout, "write").mockImplementation((text) => {
    printed += String(text);
    return true;
  });
  const assertions = new Assertions();
  await checkGuide("page.md", page, join(root, "node_modules"), assertions, patienceMs);
  // What it concludes sets the exit code, which here is the test run's own.
  const { exitCode } = process;
  assertions.conclude("guides");
  process.exitCode = exitCode;
  vi.restoreAllMocks();
  return printed;
}

test("each kind of block is recognized, and others are left alone", () => {
  const page = [
    "```js run\na\n```",
    '```js title="b.mjs"\nb\n```',
    "```sh run\nc\n```",
    "```sh terminal\nd\n```",
    "```text output 1\ne\n```",
    "<!-- ctrl-c 1 -->",
    "```sh\nf\n```",
  ].join("\n");
  expect(guideBlocks(page)).toMatchObject([
    { kind: "program", line: 1, text: "a\n" },
    { kind: "file", line: 4, text: "b\n", name: "b.mjs" },
    { kind: "commands", line: 7 },
    { kind: "terminal", line: 10 },
    { kind: "output", line: 13, terminal: 1 },
    { kind: "interrupt", line: 16, terminal: 1 },
  ]);
});

test("output is compared line by line, whatever its numbers and the width of its columns", () => {
  expect(showsLines("NAME  FOR\nann   4s", "log\nNAME     FOR\nbob 1s\nann      12s\n")).toBe(true);
  expect(showsLines("ann\nbob", "bob\nann\n")).toBe(false);
  expect(showsLines("1 (of …)", "23 (of them all)\n")).toBe(true);
});

// The guides are for a POSIX shell, and Ctrl-C is a signal.
const isWindows = process.platform === "win32";

test.skipIf(isWindows)(
  "a page whose programs, commands and terminals do as it shows passes",
  async () => {
    const page = [
      '```js title="wait.mjs"',
      'process.once("SIGINT", () => { console.log("bye"); process.exit(); });',
      'console.log("ready"); setInterval(() => {}, 1000);',
      "```",
      "```sh terminal\nnode wait.mjs\n```\n\n```text output\nready\n```",
      "<!-- ctrl-c 1 -->\n\n```text output 1\nbye\n```",
      "```sh run\necho 7946\n```\n\n```text output\n7946\n```",
    ].join("\n");
    expect(await verdict(page)).toBe("guides: 3 passed, 0 failed\n");
  },
);

test.skipIf(isWindows)(
  "a program that throws and a terminal that prints something else fail",
  async () => {
    const program = await verdict('```js run\nthrow new Error("oh no");\n```\n');
    expect(program).toContain("page.md:1 runs to its end");
    expect(program).toContain("oh no");
    const terminal = await verdict("```sh terminal\necho a\n```\n\n```text output\nb\n```\n", 500);
    expect(terminal).toContain("guides: 0 passed, 1 failed");
  },
);
