/** `hearsay single` and `hearsay lock` with real agents and real programs. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command, isRunning, PROCESS_TEST_MS, until } from "@hearsay/terminal/test/processes";
import { afterAll, afterEach, describe, expect, it } from "vitest";
import { lacksProgram } from "../../../../scripts/gate.mjs";
import { startAgent } from "../test/agent-process.ts";
import type { Ready } from "../test/agent-process.ts";
import { GUARD_PID } from "../test/guard-pid.ts";

const folder = mkdtempSync(join(tmpdir(), "hearsay-single-"));
const commands: Command[] = [];

/** It and its child ignore SIGTERM. The kernel's lock on a file shows whether any process of an earlier run is left. */
const STUBBORN = [
  "sh",
  "-c",
  `exec 9>"$0"; flock -n 9 || echo overlap; trap "" TERM
   sleep 600 & echo "run $HEARSAY_FENCING_TOKEN $! ${GUARD_PID}"; wait`,
  join(folder, "lock"),
];

afterEach(async () => {
  for (const { child } of commands) child.kill("SIGKILL");
  await Promise.all(commands.splice(0).map(({ ended }) => ended));
});

afterAll(() => rmSync(folder, { recursive: true }));

function start({ http }: Ready, ...args: string[]): Command {
  commands.push(new Command(args, { HEARSAY_HTTP: http }));
  return commands.at(-1)!;
}

/** The latest run of the stubborn program, once it has a token above `after`. */
async function runAfter(after: number) {
  const runs = () =>
    commands
      .flatMap((command) =>
        Array.from(command.stdout.matchAll(/^run (\d+) (\d+) (\d+)$/gmu), (found) => {
          const [token, child, guard] = found.slice(1).map(Number) as [number, number, number];
          return { command, token, child, guard };
        }),
      )
      .toSorted((x, y) => y.token - x.token);
  const said = () => commands.map(({ stderr }) => stderr).join("--\n");
  await until(() => expect(runs()[0]?.token ?? 0, said()).toBeGreaterThan(after));
  return runs()[0]!;
}

async function voters({ http }: Ready): Promise<string[] | undefined> {
  const answer = await fetch(`http://${http}/v1/rings`);
  return ((await answer.json()) as { rings: { voters: string[] }[] }).rings[0]?.voters;
}

describe.skipIf(lacksProgram("flock"))(
  "programs under a lease",
  { timeout: PROCESS_TEST_MS },
  () => {
    it("single never runs two, when an agent freezes, or the command is frozen or killed", async () => {
      const first = await startAgent("a");
      const seed = ["--join", first.ready.address];
      const agents = [first, await startAgent("b", ...seed), await startAgent("c", ...seed)];
      const singles = agents.map(({ ready }) =>
        start(ready, "single", "report", "--", ...STUBBORN),
      );
      const allVote = async (): Promise<void> => {
        for (const { ready } of agents) {
          await until(async () => expect(await voters(ready)).toHaveLength(3));
        }
      };
      await allVote();

      let run = await runAfter(0);
      const frozen = agents[singles.indexOf(run.command)]!.agent.child;
      frozen.kill("SIGSTOP");
      const stopped = run.command;
      run = await runAfter(run.token);
      frozen.kill("SIGCONT");
      await until(() => expect(stopped.stderr).toContain("has not renewed the lease in time"));
      await allVote();

      for (const signal of ["SIGSTOP", "SIGKILL"] as const) {
        run = await runAfter(0);
        run.command.child.kill(signal);
        await runAfter(run.token);
        expect(isRunning(run.child)).toBe(false);
      }
      expect(singles.map(({ stdout }) => stdout).join("")).not.toContain("overlap");
    });

    it("single ends its program when the agent dies, and runs it again beside the next agent", async () => {
      const { agent, ready } = await startAgent("a");
      const single = start(ready, "single", "report", "--grace", "0.1", "--", ...STUBBORN);
      const run = await runAfter(0);
      agent.child.kill("SIGKILL");
      await until(() => expect(isRunning(run.child)).toBe(false));
      await startAgent("a", "--http", ready.http);
      await runAfter(run.token);
      single.child.kill("SIGTERM");
      expect(await single.ended).toMatchObject({ status: 0 });
      expect(single.stdout).not.toContain("overlap");
    });

    it("lock passes on the exit status, leaves no process behind, and fails when it is lost", async () => {
      // Its leases outlast the stalls of a busy machine.
      const { agent, ready } = await startAgent("a", "--preset", "wan");
      const lock = (...args: string[]) => start(ready, "lock", "x", "--grace", "0.1", ...args);
      const short = lock("--", "sh", "-c", "sleep 600 & echo $!; exit 7");
      expect(await short.ended, short.stderr).toMatchObject({ status: 7 });
      expect(isRunning(Number(short.stdout))).toBe(false);
      expect(await lock("--", "no-such-program").ended).toMatchObject({ status: 127 });

      const both = lock("--", ...STUBBORN);
      const run = await runAfter(0);
      const late = lock("--timeout", "0.05", "--", "echo", "ran");
      expect(await late.ended).toMatchObject({ status: 1 });
      expect(late.stdout + late.stderr).toMatch(/^hearsay: lock x was not granted .*a has it\n$/u);
      both.child.kill("SIGSTOP");
      process.kill(run.guard, "SIGKILL");
      both.child.kill("SIGKILL");
      await until(() => expect(isRunning(run.child)).toBe(false));

      const lost = lock("--", ...STUBBORN);
      await runAfter(run.token);
      agent.child.kill("SIGTERM");
      expect(await lost.ended).toMatchObject({ status: 1 });
      expect(lost.stderr).toContain("lock x was lost");
      expect(lost.stdout).not.toContain("overlap");
    });
  },
);
