/** The recipes of docs/deploy.md for node:cluster and systemd. */
import { spawnSync } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { freePort } from "../scripts/free-port.mjs";
import { lacksProgram } from "../scripts/gate.mjs";
import { CHAT_ENV, DEPLOYMENT, START_MS } from "./test/chat.ts";
import { blockOf, callsOf, slowChat, temporaryFolder, variablesOf } from "./test/deploy-pages.ts";
import { until } from "./test/until.ts";
import { underLoad } from "./test/visitors.ts";
import type { Balancer } from "./test/visitors.ts";

/** Starts commands without a shell, as systemd does, and collects their output. */
function useProcesses() {
  const TMPDIR = temporaryFolder();
  const started: TestProcess[] = [];
  const run = (command: string, cwd: string, variables: Record<string, string>): ChildProcess => {
    const env = { PATH: process.env["PATH"], TMPDIR, ...CHAT_ENV, ...variables };
    // Workers of node:cluster exit with their primary, and share its output.
    started.push(new TestProcess(command.split(" "), { cwd, env }).killedBy(onTestFinished));
    return started.at(-1)!.child;
  };
  return { run, output: () => started.map(({ output }) => output).join("") };
}

test("node:cluster replaces its workers under load", DEPLOYMENT, async () => {
  const [app, door] = [slowChat(), { port: await freePort() }];
  const { run, output } = useProcesses();
  writeFileSync(join(app, "primary.mjs"), blockOf("deploy", "primary.mjs"));
  const primary = run("node primary.mjs", app, { PORT: `${door.port}` });
  await until(output, START_MS, () => /^started$/mu.test(output()));
  const workers = (): string[] =>
    spawnSync("ps", ["-o", "pid=", "--ppid", `${primary.pid}`], { encoding: "utf8" }).stdout.match(
      /\d+/gu,
    ) ?? [];
  const old = workers();
  expect(old).toHaveLength(2);
  await underLoad(
    (send) => send(door),
    output,
    async () => {
      primary.kill("SIGHUP");
      await until(output, START_MS, () => workers().every((pid) => !old.includes(pid)));
    },
  );
});

test.skipIf(lacksProgram("systemd-analyze", "systemd") || lacksProgram("curl"))(
  "the commands of the systemd unit deploy a release behind a link, under load",
  DEPLOYMENT,
  async () => {
    const top = temporaryFolder();
    const { run, output } = useProcesses();
    const moved = (block: string): string => block.replaceAll("/srv/chat", top);
    const unit = moved(blockOf("deploy", "/etc/systemd/system/chat@.service"));
    writeFileSync(join(top, "chat@.service"), unit);
    const verify = ["verify", join(top, "chat@.service")];
    expect(spawnSync("systemd-analyze", verify, { encoding: "utf8" })).toMatchObject({
      status: 0,
      stderr: expect.not.stringContaining("chat@"),
    });

    const services = new Map<string, { port: number; main: ChildProcess }>();
    const restart = async (name: string): Promise<void> => {
      const old = services.get(name);
      if (old !== undefined) {
        old.main.kill("SIGTERM");
        expect(await once(old.main, "exit"), output()).toEqual([0, null]);
      }
      // The page's ports may be taken on this machine.
      const port = old?.port ?? (await freePort());
      const setting = (key: string): string =>
        new RegExp(`^${key}=(.*)$`, "mu").exec(unit.replaceAll("%i", `${port}`))?.[1] ?? "";
      const [cwd, env] = [setting("WorkingDirectory"), variablesOf(setting("Environment"))];
      services.set(name, { port, main: run(setting("ExecStart"), cwd, env) });
      const [status] = await once(run(setting("ExecStartPost"), cwd, env), "exit");
      expect(status, output()).toBe(0);
    };
    const release = (name: string): string[] => {
      slowChat(join(top, "releases", name));
      const script = `RELEASE=${name}\n${moved(blockOf("deploy", "Deploy with systemd"))}`;
      const calls = callsOf("systemctl", script);
      for (const call of calls) expect(call).toMatch(/^restart chat@\d+$/u);
      return calls;
    };

    let requests = 0;
    const proxy: Balancer = (send) => {
      const doors = Array.from(services.values(), ({ port }) => ({ port }));
      const first = requests++;
      return send(doors[first % doors.length]!).catch(() =>
        send(doors[(first + 1) % doors.length]!),
      );
    };
    // At boot, the services start together.
    await Promise.all(release("1").map(restart));
    await underLoad(proxy, output, async () => {
      for (const name of release("2")) await restart(name);
    });
  },
);
