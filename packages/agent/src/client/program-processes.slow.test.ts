/** Searches among real processes, and the reuse of ids in a table that the test writes. */
import { spawn } from "node:child_process";
import { isRunning, until } from "@hearsay/terminal/test/processes";
import { describe, expect, onTestFinished, test } from "vitest";
import { lacksProgram } from "../../../../scripts/gate.mjs";
import { processTable, tableFromPs } from "./process-table.ts";
import type { ProcessEntry } from "./process-table.ts";
import { ProgramProcesses } from "./program-processes.ts";

/** Starts a script in a session of its own, and waits until it has printed so many process ids. */
async function start(script: string, count: number): Promise<{ pid: number; printed: number[] }> {
  const child = spawn("sh", ["-c", script], {
    detached: true,
    stdio: ["ignore", "pipe", "ignore"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let text = "";
  child.stdout.on("data", (chunk: Buffer) => (text += chunk.toString()));
  await until(() => expect(text.match(/\n/gu)).toHaveLength(count));
  return { pid: child.pid!, printed: text.trim().split("\n").map(Number) };
}

const STEP = `sh -c 'echo $$; exec sleep 600'`;

describe.skipIf(["ps", "setsid", "timeout"].some((name) => lacksProgram(name)))(
  "real processes",
  () => {
    test.each([
      ["/proc", processTable],
      ["ps", tableFromPs],
    ])(
      "with %s, descendants in other groups and sessions are killed, and no other process",
      async (_, table) => {
        const unrelated = await start("echo $$; exec sleep 600", 1);
        const { pid, printed } = await start(`timeout 600 ${STEP} & setsid ${STEP} & wait`, 2);
        const program = ProgramProcesses.of(pid, table);
        expect(program.liveProcesses().map((one) => one.pid)).toEqual(
          expect.arrayContaining([pid, ...printed]),
        );
        expect(program.liveProcesses()).toHaveLength(4);
        program.kill();
        await until(() => expect(program.liveProcesses()).toEqual([]));
        expect([pid, ...printed].filter(isRunning)).toEqual([]);
        expect(isRunning(unrelated.pid)).toBe(true);
      },
    );

    test("without a process table, the program's own group is killed", async () => {
      const { pid, printed } = await start(`${STEP} & wait`, 1);
      ProgramProcesses.of(pid, () => undefined).kill();
      await until(() => expect([pid, ...printed].filter(isRunning)).toEqual([]));
    });
  },
);

function entry(pid: number, parent: number, session: number, started = "1"): ProcessEntry {
  return { pid, parent, group: pid, session, started, isAlive: true };
}

test("a session whose id was reused is not taken for the program's", () => {
  let table = [entry(10, 2, 10), entry(11, 10, 11), entry(12, 10, 12), entry(20, 1, 20)];
  const program = ProgramProcesses.of(10, () => table);
  const liveProcesses = () => program.liveProcesses().map(({ pid }) => pid);
  expect(liveProcesses()).toEqual([10, 11, 12]);
  // Session 10 has only an orphan left, session 11 has a new leader, and session 12 is empty.
  table = [entry(13, 1, 10), entry(11, 1, 11, "2"), entry(14, 11, 11, "2")];
  expect(liveProcesses()).toEqual([13]);
  table = [entry(15, 1, 12, "3"), { ...entry(13, 1, 10), isAlive: false }];
  expect(liveProcesses()).toEqual([]);
});
