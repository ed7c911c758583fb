import { HearsayError } from "hearsay";
import { expect, it } from "vitest";
import { parseLogLine } from "../serf/log-line.ts";
import { createLogger, readable } from "./logs.ts";
import { LogRing } from "../serf/log-ring.ts";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";

it("writes one line of JSON each, from the level on", () => {
  const terminal = new MemoryTerminal();
  const logger = createLogger("a", { level: "warn" }, terminal);
  logger.info({ a: 1 }, "not this");
  logger.warn({ err: new Error("broken"), a: 1 }, "this");
  const lines = terminal.stderr.text.trimEnd().split("\n");
  expect(lines).toHaveLength(1);
  expect(JSON.parse(lines[0] as string)).toMatchObject({ level: 40, msg: "this", a: 1 });
});

it("escapes in JSON what a terminal would obey", () => {
  const terminal = new MemoryTerminal();
  const name = "é\u202E\u009B\u2028";
  createLogger(name, { level: "info" }, terminal).info("up");
  expect(terminal.stderr.text).toContain(String.raw`"é\u202e\u009b\u2028"`);
  expect(JSON.parse(terminal.stderr.text)).toMatchObject({ node: name });
});

it("gives the stack of an error only where no code says what to do", () => {
  const terminal = new MemoryTerminal();
  const logger = createLogger("a", { level: "warn" }, terminal);
  for (const err of [new HearsayError("ERR_JOIN", "no seed answered"), new TypeError("a bug")]) {
    logger.warn({ err }, err.message);
  }
  const lines = terminal.stderr.text.trimEnd().split("\n");
  const [known, unknown] = lines.map((line) => (JSON.parse(line) as { err: object }).err);
  expect(known).toEqual({ type: "HearsayError", message: "no seed answered", code: "ERR_JOIN" });
  expect(unknown).toMatchObject({ type: "TypeError", stack: expect.stringContaining("a bug") });
  expect(readable(parseLogLine(lines[0] as string), false)).toMatch(/WARN  no seed answered\n$/u);
});

it("writes its opening once, before any other line", () => {
  const terminal = new MemoryTerminal();
  const logger = createLogger("a", { level: "info" }, terminal, undefined, "first");
  expect(terminal.stderr.text).toBe("");
  logger.warn({ a: 1 }, "second");
  logger.info("third");
  const lines = terminal.stderr.text.trimEnd().split("\n");
  expect(lines.map((line) => parseLogLine(line).message)).toEqual(["first", "second", "third"]);
});

it("is readable at a terminal", () => {
  const line = JSON.stringify({ level: 40, time: 0, msg: "no seed answered", retryInMs: 1000 });
  expect(readable(parseLogLine(line), false)).toBe(
    "00:00:00.000 WARN  no seed answered  retryInMs=1000\n",
  );
  // A member's name is what its sender chose.
  const name = JSON.stringify({
    level: 30,
    time: 0,
    msg: "\u001b[2Jb joined",
    member: "\u001b[2J",
  });
  expect(readable(parseLogLine(name), false)).not.toContain("\u001b");
});

it("gives followers all lines, whatever is shown", () => {
  const terminal = new MemoryTerminal();
  const logs = new LogRing();
  const lines: string[] = [];
  const logger = createLogger("a", { level: "warn" }, terminal, logs);
  logger.debug({ script: "./deploy.sh", output: "done\n" }, "an event handler has run");
  logs.follow("DEBUG", (line) => void lines.push(line));
  logs.follow("INFO", () => expect.unreachable());
  expect(lines).toEqual([
    expect.stringMatching(
      /^[\d/]+ [\d:]+ \[DEBUG\] agent: an event handler has run \(script=.*done/u,
    ),
  ]);
  expect(terminal.stderr.text).toBe("");
});
