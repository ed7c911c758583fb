/** How a real process ends when its nodes close. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { TestProcess } from "../../../../terminal/src/test/test-process.ts";

type Send = (signal: NodeJS.Signals) => void;

/** Runs the program, and calls back for each line that it prints. Resolves with the lines, and its status or signal. */
async function run(
  traits: readonly string[],
  onLine: (line: string, send: Send) => void,
  file = "signalled.mjs",
): Promise<{ lines: string[]; end: unknown }> {
  const program = join(import.meta.dirname, "test", file);
  const options = { showsErrors: true, timeout: 120_000, killSignal: "SIGKILL" } as const;
  const child = new TestProcess([process.execPath, program, ...traits], options);
  await child.onLine((line) => onLine(line, (signal) => child.kill(signal))).ended;
  return { lines: child.lines, end: child.status };
}

const whenReady = (signal: NodeJS.Signals) => (line: string, send: Send) => {
  if (line === "ready") send(signal);
};
const CLOSED = ["ready", "a closes", "b closes", "a has ended its part"];

describe.skipIf(process.platform === "win32").concurrent("closeOnSignals", () => {
  test.each(["SIGTERM", "SIGINT"] as const)("closes all nodes at %s", async (signal) => {
    expect(await run([], whenReady(signal))).toEqual({ lines: CLOSED, end: 0 });
  });

  test.each([[["server"]], [["server", "observer"]]])(
    "lets the signal end a process with %j, after its last node",
    async (traits) => {
      expect(await run(traits, whenReady("SIGTERM"))).toEqual({ lines: CLOSED, end: "SIGTERM" });
    },
  );

  test("leaves the end to a program that listens itself", async () => {
    expect(await run(["server", "listener"], whenReady("SIGTERM"))).toEqual({
      lines: [...CLOSED, "the program ends"],
      end: 0,
    });
  });

  test("ends the process at a second signal", async () => {
    let again: NodeJS.Timeout | undefined;
    const { lines, end } = await run(["stuck"], (line, send) => {
      if (line === "ready") again = setInterval(send, 100, "SIGINT");
    });
    clearInterval(again);
    expect({ lines, end }).toEqual({ lines: ["ready", "a closes", "b closes"], end: "SIGINT" });
  });

  test("leaves no listener, and a stuck job or handler no timer", async () => {
    const { lines, end } = await run(["no-signal"], () => {});
    expect(lines).toContain("listeners: 0");
    expect(end).toBe(0);
  });
});

describe.skipIf(process.platform === "win32")("a node with default options", () => {
  const program = "signalled-by-default.mjs";
  const BY_PROGRAM = ["the node has 1 member", "a closed"];

  test.each<[claim: string, traits: string, lines: string[], end: unknown]>([
    ["closes, and the signal terminates the process", "", ["a closed"], "SIGTERM"],
    ["closes also without discovery", "no-discovery", ["a closed"], "SIGTERM"],
    ["stays open with closeOnSignals: false", "off", [], "SIGTERM"],
    [
      "closes together with the node of a second copy",
      "two-copies",
      ["a closed", "b closed"],
      "SIGTERM",
    ],
    ["closes in the main thread beside one in a worker", "worker", ["a closed"], "SIGTERM"],
    ["keeps the status when ready() rejects unhandled", "not-ready", ["a closed"], "SIGTERM"],
    [
      "keeps the status when the program exits for that",
      "not-ready exits",
      ["a closed"],
      "SIGTERM",
    ],
    ["exits although a listener is added meanwhile", "late-listener", ["a closed"], 143],
    ["leaves the signal to a listener", "on", BY_PROGRAM, 7],
    ["leaves the signal to a once listener", "once", BY_PROGRAM, 7],
    ["leaves the signal to a once listener that runs first", "prependOnceListener", BY_PROGRAM, 7],
    ["closes when a listener raises the signal again", "raises-once", ["a closed"], "SIGTERM"],
    [
      "closes beside a library that acts only as the sole listener",
      "only-listener",
      ["a closed"],
      "SIGTERM",
    ],
    ...[
      "",
      "awaits-close",
      "explicit",
      "explicit slow",
      "explicit slow late",
      "explicit awaits-close",
    ].map((traits): [string, string, string[], unknown] => {
      return [
        "closes when a framework raises the signal again",
        `framework ${traits}`,
        ["a closed"],
        "SIGTERM",
      ];
    }),
  ])("%s (%s)", async (_, traits, lines, end) => {
    expect(await run(traits.split(" "), whenReady("SIGTERM"), program)).toEqual({
      lines: ["ready", ...lines],
      end,
    });
  });

  test("closes at SIGINT although the program listens for SIGTERM", async () => {
    expect(await run(["on"], whenReady("SIGINT"), program)).toEqual({
      lines: ["ready", "a closed"],
      end: "SIGINT",
    });
  });

  test("is terminated by a second signal while it closes", async () => {
    let again: NodeJS.Timeout | undefined;
    const onLine = (line: string, send: Send): void => {
      if (line === "ready") again = setInterval(send, 100, "SIGTERM");
    };
    const result = await run(["stuck"], onLine, program);
    clearInterval(again);
    expect(result).toEqual({ lines: ["ready", "stuck"], end: "SIGTERM" });
  });
});
