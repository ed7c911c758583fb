import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { createNode } from "../../../entry/index.ts";
import { choose } from "./choose.ts";
import { watchSettings } from "./platform-settings.ts";
import type { Variables } from "../../../runtime/platform/probes.ts";
import { followFakeTime } from "../test/fake-time.ts";

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "hearsay-settings-"))));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

/** Returns the list to which reports are added. */
function watch(env: Variables, closeTimeoutMs = 8000, isNetworked = true): string[] {
  followFakeTime();
  vi.useFakeTimers();
  const reports: string[] = [];
  watchSettings({ env, folder, isNetworked }, closeTimeoutMs, ({ message }) => {
    reports.push(message);
  });
  return reports;
}

const saying = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern)];

describe("PM2", () => {
  const FORK = { pm_id: "0", pm_exec_path: "/app/server.mjs", exec_mode: "fork_mode" };
  const CLUSTER = { ...FORK, exec_mode: "cluster_mode" };
  const PATIENT = { ...CLUSTER, kill_timeout: "10000", listen_timeout: "20000" };

  beforeEach(() => void vi.spyOn(process, "platform", "get").mockReturnValue("linux"));

  test("both default timeouts are reported once, in one error", () => {
    const reports = watch(CLUSTER);
    vi.advanceTimersByTime(5000);
    expect(reports).toEqual(saying(/1600 ms.*--kill-timeout 10000.*--listen-timeout 60000/u));
  });

  test("the kill timeout is compared with closeTimeoutMs", () => {
    expect(watch(FORK, 1500)).toEqual([]);
    expect(watch({ ...FORK, PM2_KILL_TIMEOUT: "9000" })).toEqual([]);
    expect(watch(PATIENT, 20_500)).toEqual(saying(/--kill-timeout 23000/u));
  });

  test.each([
    [19, []],
    [45, saying(/about 45000 ms to listen, but PM2 waits only 20000 .*--listen-timeout 90000/u)],
  ])("a worker that listens after %i s is compared with the listen timeout", (seconds, said) => {
    const worker = { state: "online" };
    vi.spyOn(process, "getBuiltinModule").mockReturnValue({ worker });
    const uptime = vi.spyOn(process, "uptime").mockReturnValue(seconds);
    const reports = watch(PATIENT);
    expect(reports).toEqual([]);
    worker.state = "listening";
    vi.advanceTimersByTime(1000);
    uptime.mockReturnValue(100);
    vi.advanceTimersByTime(1000);
    expect(reports).toEqual(said);
  });

  test("on Windows, it must stop a worker by a message", () => {
    vi.spyOn(process, "platform", "get").mockReturnValue("win32");
    expect(watch(PATIENT)).toEqual(saying(/--shutdown-with-message.*pm2 restart/u));
    expect(watch({ ...PATIENT, shutdown_with_message: "true" })).toEqual([]);
  });
});

describe("Railway", () => {
  const RAILWAY = { RAILWAY_PRIVATE_DOMAIN: "shop.railway.internal" };
  const draining = (seconds: string) => ({
    ...RAILWAY,
    RAILWAY_DEPLOYMENT_DRAINING_SECONDS: seconds,
  });

  test.each([RAILWAY, draining("0"), draining("3"), draining("ten")])("%j is too short", (env) => {
    expect(watch(env)).toEqual(saying(/RAILWAY_DEPLOYMENT_DRAINING_SECONDS=10$/u));
  });

  test("the remedy ends the report, and a node that stays on its machine needs none", () => {
    expect(watch(draining("10"))).toEqual([]);
    expect(watch(RAILWAY, 8000, false)).toEqual([]);
  });

  test("a start by npm is reported", () => {
    const env = { ...draining("10"), npm_lifecycle_event: "start" };
    expect(watch(env)).toEqual(saying(/run node directly/u));
  });
});

describe("Fly.io", () => {
  const FLY = { FLY_APP_NAME: "shop" };

  test("close() fits into the default kill_timeout, unless the program sets its timeout", () => {
    const timeoutOf = (asked: object) =>
      choose({ secret: false, ...asked }, { env: FLY, script: undefined, cwd: folder }).options
        .closeTimeoutMs;
    expect([timeoutOf({}), timeoutOf({ closeTimeoutMs: 20_000 })]).toEqual([4500, 20_000]);
  });

  test.each([
    ['app = "shop"', saying(/5000 ms.*kill_timeout = 10 /u)],
    ["app = 'shop'\nkill_timeout = '6s'", saying(/6000 ms/u)],
    ['app = "shop"\nkill_timeout = 10\n# auto_stop_machines = "suspend"', []],
    ['app = "shop"\nkill_timeout = "1m"\n  auto_stop_machines = "suspend"', saying(/^fly.toml/u)],
    ['app = "staging"\nauto_stop_machines = "suspend"', []],
  ])("reads a fly.toml in the image: %j", (toml, said) => {
    writeFileSync(join(folder, "fly.toml"), toml);
    expect(watch(FLY)).toEqual(said);
  });

  test("a resume is reported, but not a blocked event loop", () => {
    const cpu = vi.spyOn(process, "cpuUsage").mockReturnValue({ user: 0, system: 0 });
    const reports = watch(FLY);
    vi.advanceTimersByTime(60_000);
    vi.setSystemTime(Date.now() + 30_000);
    cpu.mockReturnValue({ user: 30e6, system: 0 });
    vi.advanceTimersByTime(1000);
    expect(reports).toEqual([]);
    vi.setSystemTime(Date.now() + 299_000);
    vi.advanceTimersByTime(1000);
    expect(reports).toEqual(saying(/did not run for 300 s.*auto_stop_machines = "stop"/u));
  });
});

test("a node reports a setting as a trouble event when it starts, and stops checking when it closes", async () => {
  vi.stubEnv("pm_id", "0").stubEnv("pm_exec_path", join(folder, "server.mjs"));
  const [set, clear] = [vi.spyOn(globalThis, "setInterval"), vi.spyOn(globalThis, "clearInterval")];
  const node = createNode({ discovery: "local", closeOnSignals: false });
  onTestFinished(() => node.stop());
  const codes: string[] = [];
  node.on("trouble", ({ error }) => void codes.push(error.code));
  await node.start();
  await expect.poll(() => codes).toEqual(["ERR_PLATFORM"]);
  await node.close();
  for (const { value } of set.mock.results) expect(clear).toHaveBeenCalledWith(value);
});
