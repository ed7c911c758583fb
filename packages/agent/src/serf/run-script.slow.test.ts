import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { runScript } from "./run-script.ts";

/** Starts a daemon, which shares the output and lives as long as its connection to the test. */
const SCRIPT = `
  const daemon = ["-e", "net.connect(process.env.PORT, '127.0.0.1').resume()"];
  child_process.spawn(process.execPath, daemon, { detached: true, stdio: "inherit" }).unref();`;

test("the time limit holds for a script that ignores SIGTERM, and whose daemon keeps the output open", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const PORT = String((server.address() as AddressInfo).port);
  const environment = { ...process.env, NODE: process.execPath, SCRIPT, PORT };

  // The limit passes when the daemon runs, however long it takes to start.
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const result = runScript(`trap '' TERM; "$NODE" -e "$SCRIPT"; sleep 60`, {
    environment,
    input: "",
    limitMs: 3000,
  });
  const [daemon] = (await once(server, "connection")) as [Socket];
  onTestFinished(() => void daemon.destroy());
  vi.runAllTimers();
  expect((await result).failure).toBe("killed after 3 s");
});

const CALL = { environment: process.env, input: "", limitMs: 60_000 };

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-script-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test("a script has pipes that it can open by name, and any bytes pass as they are", async () => {
  const input = Buffer.from("\xff\x00$(exit 9)`exit 9`'\"%s\\n", "latin1");
  const script = "[ -p /dev/stdin ] && cat /dev/stdin > /dev/stdout && echo ! > /dev/stderr";
  const { lastOutput, exitCode } = await runScript(script, { ...CALL, input });
  expect([exitCode, await lastOutput]).toEqual([0, Buffer.concat([input, Buffer.from("!\n")])]);
});

test.each([
  ["exit 3", 3, ""],
  ["kill -TERM $$", 143, expect.any(String)],
  ["trap '' TERM; kill 0; printf on", 0, "on"],
  ["exec >&- 2>&-; exit 4", 4, ""],
  ["head -c 100000 /dev/zero | tr '\\0' a; printf z", 0, `${"a".repeat(8191)}z`],
])(
  "the status and the end of the output are the script's own: %s",
  async (script, status, text) => {
    // It reads none of its input, which is larger than the pipes.
    const { output, exitCode } = await runScript(script, { ...CALL, input: Buffer.alloc(1 << 20) });
    expect([exitCode, String(output)]).toEqual([status, text]);
  },
);

test("a child in the background holds up nothing, and can go on writing", async () => {
  const folder = newFolder();
  const [go, done] = [join(folder, "go"), join(folder, "done")];
  const wait = `while [ -d ${folder} ] && [ ! -e ${go} ]; do sleep 0.05; done`;
  const child = `${wait}; head -c 1000000 /dev/zero && : > ${done}`;
  const { lastOutput, failure } = await runScript(`(${child}) & echo started`, CALL);
  expect([failure, String(await lastOutput)]).toEqual([undefined, "started\n"]);
  writeFileSync(go, "");
  await vi.waitUntil(() => existsSync(done));
});

test("on Windows, cmd /C runs the script", async () => {
  const folder = newFolder();
  writeFileSync(join(folder, "cmd"), `#!/bin/sh\nprintf '%s|' "$@"; cat; exit 5\n`, {
    mode: 0o755,
  });
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  const environment = { PATH: `${folder}:${process.env["PATH"]}` };
  const running = runScript('"C:\\a b\\x.bat" 1', { ...CALL, environment, input: "in" });
  platform.mockRestore();
  const { exitCode, lastOutput } = await running;
  expect([exitCode, String(await lastOutput)]).toEqual([5, '/C|""C:\\a b\\x.bat" 1"|in']);
});
