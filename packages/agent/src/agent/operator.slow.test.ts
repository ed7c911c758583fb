import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import { Command, PROCESS_TEST_MS, until } from "@hearsay/terminal/test/processes";
import { sized } from "../../../../scripts/gate.mjs";

const TOKEN = "0123456789abcdef";

let folder: string;
const commands: Command[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-operator-"));
});

afterEach(async () => {
  for (const command of commands.splice(0)) {
    command.child.kill("SIGKILL");
    await command.ended;
  }
  rmSync(folder, { recursive: true });
});

async function run(args: readonly string[], env = {}) {
  const command = new Command(args, env);
  const { status } = await command.ended;
  return { status, stdout: command.stdout, stderr: command.stderr };
}

it(
  "an agent with a file and a token: SIGHUP reloads it, commands need the token",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const [config, token] = [join(folder, "hearsay.json"), join(folder, "token")];
    const write = (more: object): void => {
      const base = { name: "a", bind: "127.0.0.1:0", http: "0.0.0.0:0", preset: "local" };
      writeFileSync(config, JSON.stringify({ ...base, httpTokenFile: token, ...more }));
    };
    writeFileSync(token, `${TOKEN}\n`, { mode: 0o600 });
    write({ tag: { role: "web" } });
    const agent = new Command(["agent", "--config", config, "--ready-json"]);
    commands.push(agent);
    await agent.shows(/\n/u);
    const { http } = JSON.parse(agent.stdout) as { http: string };
    const at = `127.0.0.1:${http.split(":").at(-1)}`;

    const without = await run(["tags", "--http", at]);
    expect([without.status, without.stdout]).toEqual([1, ""]);
    expect(without.stderr).toContain("requires a valid token; pass it with --http-token-file");
    const tags = () => run(["tags", "--http", at], { HEARSAY_HTTP_TOKEN: TOKEN });
    expect(await tags()).toEqual({ status: 0, stdout: "role=web\n", stderr: "" });

    write({ tag: { role: "db" }, logLevel: "debug" });
    agent.child.kill("SIGHUP");
    await until(async () => expect((await tags()).stdout).toBe("role=db\n"));
    write({ logLevel: "loud" });
    agent.child.kill("SIGHUP");
    await until(() => expect(agent.stderr).toContain("options were not reloaded"));
    expect((await tags()).stdout).toBe("role=db\n");

    agent.child.kill("SIGTERM");
    expect(await agent.ended).toEqual({ status: 0, signal: null });
    const logged = agent.stderr.trimEnd().split("\n");
    for (const line of logged) expect(JSON.parse(line)).toMatchObject({ node: "a" });
    expect(agent.stderr).not.toContain(TOKEN);
  },
);

const QUIET = ["--name", "a", "--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-json"];

/** Whether a process has a handler for a signal with this number. */
function handles(pid: number, signal: number): boolean {
  const caught = /^SigCgt:\s*(\w+)$/mu.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  return (BigInt(`0x${caught}`) & (1n << BigInt(signal - 1))) !== 0n;
}

it.runIf(existsSync("/proc/self/status"))(
  "SIGHUP never ends a service, not even while it starts",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const agent = new Command(["agent", ...QUIET]);
    commands.push(agent);
    const pid = agent.child.pid as number;
    await until(() => expect(handles(pid, 1)).toBe(true));
    const storm = setInterval(() => agent.child.kill("SIGHUP"), 5);
    try {
      await agent.shows(/\n/u);
      await until(() =>
        expect(agent.stderr).toContain("the agent has no --config or --serf-config"),
      );
    } finally {
      clearInterval(storm);
    }
    agent.child.kill("SIGTERM");
    expect(await agent.ended).toEqual({ status: 0, signal: null });
  },
);

it.runIf(existsSync("/proc/self/status"))(
  "SIGTERM ends an agent in order, at whatever moment of its start it comes",
  { timeout: PROCESS_TEST_MS },
  async () => {
    for (const waitMs of sized([0, 150, 400], [0, 50, 100, 150, 200, 300, 400])) {
      const agent = new Command(["agent", ...QUIET]);
      commands.push(agent);
      // Node itself always has a handler for SIGTERM. The agent's is there before that for SIGHUP.
      await until(() => expect(handles(agent.child.pid as number, 1)).toBe(true));
      // Real time: the claim holds at any moment.
      await setTimeout(waitMs);
      agent.child.kill("SIGTERM");
      expect(await agent.ended, `after ${waitMs} ms`).toEqual({ status: 0, signal: null });
    }
  },
);

it(
  "SIGUSR1 does not open the debugger, and systemd learns when the agent is ready",
  { timeout: PROCESS_TEST_MS },
  async () => {
    // What systemd-notify was given, in place of systemd.
    const notified = join(folder, "notified");
    const program = `#!/bin/sh\necho "$NOTIFY_SOCKET" "$@" >> ${notified}\n`;
    writeFileSync(join(folder, "systemd-notify"), program, { mode: 0o755 });
    const PATH = `${folder}:${process.env["PATH"]}`;
    const agent = new Command(["agent", ...QUIET], { PATH, NOTIFY_SOCKET: "/run/x" });
    commands.push(agent);
    await agent.shows(/\n/u);
    await until(() => expect(readFileSync(notified, "utf8")).toContain("\n"));
    const { address } = JSON.parse(agent.stdout) as { address: string };
    expect(readFileSync(notified, "utf8")).toBe(`/run/x --ready --status=a is up at ${address}\n`);
    agent.child.kill("SIGUSR1");
    agent.child.kill("SIGTERM");
    expect(await agent.ended).toEqual({ status: 0, signal: null });
    expect(agent.stderr).not.toContain("Debugger listening");
  },
);

it.for([[], ["--ready-json"]])(
  "the first line escapes the control characters of a name: %s",
  { timeout: PROCESS_TEST_MS },
  async (flags) => {
    const at = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0"];
    const agent = new Command(["agent", "--name", "a\u009B2Jb", ...at, ...flags]);
    commands.push(agent);
    await agent.shows(/\n/u);
    expect(agent.stdout).toMatch(/a\\u(?:\{9b\}|009b)2Jb/u);
  },
);
