/** Updates of maps with a policy, between agents that are processes of their own. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { PROCESS_TEST_MS, until } from "@hearsay/terminal/test/processes";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, it } from "vitest";
import { freePort } from "../../../../scripts/free-port.mjs";
import { runCommand } from "../cli.ts";
import { sees, startAgent } from "../test/agent-process.ts";
import type { Ready } from "../test/agent-process.ts";

async function kv({ http }: Ready, line: string): Promise<string> {
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: http });
  await runCommand(["kv", ...line.split(" ")], terminal);
  return (terminal.stdout.text + terminal.stderr.text).trimEnd();
}

async function rings({ http }: Ready): Promise<{ policy: string; voters: string[] }[]> {
  const answer = await fetch(`http://${http}/v1/rings`);
  return ((await answer.json()) as { rings: [] }).rings;
}

/** The state of a process, which begins with "T" while the process is stopped. */
function stateOf(pid: number | undefined): string {
  if (process.platform === "linux") {
    return /^State:\s*(.*)$/mu.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? "";
  }
  return execFileSync("ps", ["-o", "state=", "-p", String(pid)], { encoding: "utf8" }).trim();
}

it.each([
  ["of the map", [], "open ids --policy quorum:2"],
  ["of the agent", ["--map-policy", "quorum:2"], "open ids"],
])(
  "with a policy %s, an agent that is alone gives no number",
  { timeout: PROCESS_TEST_MS },
  async (_, flags, open) => {
    const { ready: a } = await startAgent("a", ...flags);
    await kv(a, open);
    const { ready: b, agent } = await startAgent("b", "--join", a.address, ...flags);
    await sees(a, "b", "alive");
    expect(await kv(b, open)).toBe("map ids is open");
    await until(async () => expect(await kv(a, "add ids warm-up")).toMatch(/^\d+$/u));
    expect([await kv(a, "add ids n"), await kv(b, "add ids n")]).toEqual(["1", "2"]);
    expect((await rings(a))[0]).toMatchObject({
      policy: expect.stringContaining("2"),
      voters: ["a", "b"],
    });
    agent.child.kill("SIGSTOP");
    // The signal takes effect later, and until then the agent can still vote.
    await until(() => expect(stateOf(agent.child.pid)).toMatch(/^T/u));
    const before = await rings(a);
    const answers = [await kv(a, "add ids n"), await kv(a, "get ids n")];
    const state = JSON.stringify({ before, after: await rings(a) });
    expect(answers, `the rings of a: ${state}`).toEqual([
      expect.stringMatching(/^hearsay: /u),
      "2",
    ]);
  },
);

it(
  "a request brings its policy along, unless it does not ask the owner",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const { ready } = await startAgent("a");
    expect(await kv(ready, "add ids n --policy majority")).toBe("1");
    for (const line of [
      "add ids n",
      "set ids m 1 --if-absent",
      "get ids n --latest",
      "delete ids n --if-match 0",
    ]) {
      expect(await kv(ready, `${line} --policy oldest`), line).toContain("expected majority");
    }
    for (const line of ["set ids n 1", "get ids n", "delete ids n"]) {
      expect(await kv(ready, `${line} --policy majority`), line).toContain(
        "does not go to the map's owner",
      );
    }
    expect(await kv(ready, "get ids n --latest --policy majority")).toBe("1");
  },
);

it(
  "an agent without --join gives running members 5 s to find it before it starts a ring",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const startedAt = performance.now();
    // On port 0, no member could know the agent's address, so it would not wait.
    const { ready } = await startAgent("a", "--bind", `127.0.0.1:${await freePort()}`);
    await kv(ready, "open ids --policy majority");
    await until(async () => expect(await kv(ready, "add ids n")).toMatch(/^\d+$/u));
    expect(performance.now() - startedAt).toBeGreaterThan(5000);
  },
);
