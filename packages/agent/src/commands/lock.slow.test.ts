/** How `hearsay lock` ends a program and reports its status, with real agents and real programs. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command, isRunning, PROCESS_TEST_MS, until } from "@hearsay/terminal/test/processes";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { lacksProgram } from "../../../../scripts/gate.mjs";
import { sees, startAgent } from "../test/agent-process.ts";
import type { Ready } from "../test/agent-process.ts";
import { GUARD_PID } from "../test/guard-pid.ts";

const folder = mkdtempSync(join(tmpdir(), "hearsay-lock-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** Its leases outlast the stalls of a busy machine. */
const PATIENT = ["--preset", "wan"];
const STEP = `sh -c 'trap "" TERM; echo "step $$"; exec sleep 600 >/dev/null 2>&1'`;
/** Steps that ignore SIGTERM: in a group of its own, in such a group whose parent has exited, and in a session of its own. */
const STEPS = `exec 2>/dev/null; echo "guard ${GUARD_PID} $$"; timeout 600 ${STEP} & (timeout 600 ${STEP} &); setsid ${STEP} &`;
/** The kernel keeps a lock on a file until the last process that has inherited it exits. */
const FILE_LOCK = `exec 9>"$0"; flock -n 9 || echo overlap`;

function lock({ http }: Ready, ...args: string[]): Command {
  const command = new Command(["lock", "x", "--grace", "0.2", ...args], { HEARSAY_HTTP: http });
  onTestFinished(async () => {
    command.child.kill("SIGKILL");
    await command.ended;
  });
  return command;
}

async function holdWithSteps(ready: Ready, steps = STEPS, count = 3) {
  const file = join(mkdtempSync(join(folder, "run-")), "lock");
  const script = `trap "exit 7" USR2; ${FILE_LOCK}; ${steps} wait`;
  const command = lock(ready, "--", "sh", "-c", script, file);
  await command.shows(new RegExp(`(?:step \\d+\\n){${count}}`, "u"));
  const [guard = 0, main = 0, ...pids] = command.stdout.match(/\d+/gu)!.map(Number);
  const next = () => lock(ready, "--", "sh", "-c", `${FILE_LOCK}; echo next`, file);
  const running = () => pids.filter(isRunning);
  onTestFinished(() => running().forEach((pid) => process.kill(pid, "SIGKILL")));
  // `command.ended` also waits for the steps, which share the command's output.
  const exited = new Promise((resolve) =>
    command.child.on("exit", (status) => resolve({ status })),
  );
  return { command, guard, main, next, running, exited };
}

type Held = Awaited<ReturnType<typeof holdWithSteps>>;

describe.skipIf(["flock", "setsid", "timeout"].some((name) => lacksProgram(name)))(
  "the whole program ends",
  { timeout: PROCESS_TEST_MS },
  () => {
    test.each<[string, (held: Held) => void, number | null]>([
      ["the command gets SIGTERM", ({ command }) => command.child.kill("SIGTERM"), 143],
      ["the command is killed", ({ command }) => command.child.kill("SIGKILL"), null],
      [
        "the command and its guard are killed",
        ({ command, guard }) => {
          command.child.kill("SIGSTOP");
          process.kill(guard, "SIGKILL");
          command.child.kill("SIGKILL");
        },
        null,
      ],
    ])("before the next caller has the lock, when %s", async (_, end, status) => {
      const { ready } = await startAgent("a", ...PATIENT);
      const held = await holdWithSteps(ready);
      const next = held.next();
      end(held);
      expect(await next.ended, next.stderr).toMatchObject({ status: 0 });
      expect(next.stdout).toBe("next\n");
      expect(held.running()).toEqual([]);
      expect(await held.exited).toMatchObject({ status });
    });

    test("before the next caller has the lock, when the main process exits and leaves children", async () => {
      const { ready } = await startAgent("a", ...PATIENT);
      const held = await holdWithSteps(ready, STEPS.replace(`setsid ${STEP} &`, ""), 2);
      const next = held.next();
      process.kill(held.main, "SIGUSR2");
      expect(await held.exited).toMatchObject({ status: 7 });
      expect(held.running()).toEqual([]);
      await next.ended;
      expect(next.stdout).toBe("next\n");
    });

    test("when the lease is lost", async () => {
      const { agent, ready } = await startAgent("a", ...PATIENT);
      const held = await holdWithSteps(ready);
      agent.child.kill("SIGKILL");
      expect(await held.exited).toMatchObject({ status: 1 });
      expect(held.running()).toEqual([]);
    });
  },
);

describe("hearsay lock", { timeout: PROCESS_TEST_MS }, () => {
  test("exits with the status that a shell reports", async () => {
    const { ready } = await startAgent("a", ...PATIENT);
    const file = join(folder, "plain");
    writeFileSync(file, "");
    const unusable = [
      ["", 127],
      ["no-such-program", 127],
      [file, 126],
      [folder, 126],
      [`${file}/run`, 126],
    ] as const;
    for (const [program, status] of unusable) {
      const command = lock(ready, "--", program);
      expect(await command.ended, program).toMatchObject({ status });
      expect(command.stderr).toMatch(/^hearsay: cannot run ".*": .+ \(E[A-Z]+\)\n$/u);
    }
    expect(await lock(ready, "--", "sh", "-c", "kill -9 $$").ended).toMatchObject({ status: 137 });
    const realTime = lock(ready, "--", "sh", "-c", "kill -35 $$");
    if (process.platform === "linux") expect(await realTime.ended).toMatchObject({ status: 163 });
  });

  test("with --timeout 0 takes a free lock, and does not wait for a held one", async () => {
    const { ready } = await startAgent("a", ...PATIENT);
    const holder = lock(ready, "--timeout", "0", "--", "sh", "-c", "echo held; exec sleep 600");
    await holder.shows(/held/u);
    const refused = lock(ready, "--timeout", "0", "--", "echo", "ran");
    expect(await refused.ended).toMatchObject({ status: 1 });
    expect(refused.stdout + refused.stderr).toMatch(/^hearsay: lock x .*\n$/u);
    holder.child.kill("SIGTERM");
    await holder.ended;
    const next = lock(ready, "--timeout", "0", "--", "echo", "ran");
    expect(await next.ended, next.stderr).toMatchObject({ status: 0 });
    expect(next.stdout).toBe("ran\n");
  });

  test("survives the crash of its only user's agent, because other agents vote as standbys", async () => {
    const a = await startAgent("a");
    const seed = ["--join", a.ready.address];
    const others = [await startAgent("b", ...seed), await startAgent("c", ...seed)];
    for (const name of ["b", "c"]) await sees(a.ready, name, "alive");
    const print = ["--", "sh", "-c", "echo $HEARSAY_FENCING_TOKEN; exec sleep 600"];
    const first = lock(a.ready, ...print);
    await first.shows(/\d\n/u);
    await until(async () => {
      const answer = await fetch(`http://${a.ready.http}/v1/rings`);
      const { rings } = (await answer.json()) as { rings: { voters: string[] }[] };
      expect(rings[0]?.voters.toSorted()).toEqual(["a", "b", "c"]);
    });
    a.agent.child.kill("SIGKILL");
    const second = lock(others[0]!.ready, ...print);
    await second.shows(/\d\n/u);
    expect(Number(second.stdout)).toBeGreaterThan(Number(first.stdout));
  });
});

test.for(["0", "0.1"])(
  "--timeout %s holds although the agent is paused",
  { timeout: PROCESS_TEST_MS },
  async (seconds) => {
    const { agent, ready } = await startAgent("a");
    agent.child.kill("SIGSTOP");
    onTestFinished(() => void agent.child.kill("SIGCONT"));
    const command = lock(ready, "--timeout", seconds, "--", "true");
    expect(await command.ended).toMatchObject({ status: 1 });
    expect(command.stderr).toMatch(/lock x was not granted within \d+ ms: .* may be paused/u);
  },
);
