/** How a real process ends when its nodes close. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describe, expect, test } from "vitest";

type Send = (signal: NodeJS.Signals) => void;

/** Runs the program, and calls back for each line that it prints. Resolves with the lines, and its status or signal. */
async function run(
  traits: readonly string[],
  onLine: (line: string, send: Send) => void,
): Promise<{ lines: string[]; end: unknown }> {
  const program = join(import.meta.dirname, "test", "signalled.mjs");
  const child = spawn(process.execPath, [program, ...traits], {
    stdio: ["ignore", "pipe", "inherit"],
    timeout: 120_000,
    killSignal: "SIGKILL",
  });
  const lines: string[] = [];
  createInterface(child.stdout).on("line", (line) => {
    lines.push(line);
    onLine(line, (signal) => child.kill(signal));
  });
  const [status, signal] = (await once(child, "close")) as unknown[];
  return { lines, end: status ?? signal };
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
