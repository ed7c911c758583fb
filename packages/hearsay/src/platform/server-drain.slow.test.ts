/** The shared node of a program that drains its HTTP server at a signal. */
import { spawn } from "node:child_process";
import { channel } from "node:diagnostics_channel";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test, vi } from "vitest";
import { ServerDrain } from "./server-drain.ts";

const PROGRAM = join(import.meta.dirname, "test/drains-at-signal.mjs");

test.skipIf(process.platform === "win32").each(["exits", "returns"])(
  "a request in flight finishes and then the node closes, if the callback of server.close() %s",
  async (trait) => {
    const folder = mkdtempSync(join(tmpdir(), "hearsay-drain-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const child = spawn(process.execPath, [PROGRAM, trait], {
      env: { ...process.env, TMPDIR: folder, HEARSAY_DISCOVERY: "local" },
      stdio: ["ignore", "pipe", "inherit"],
      timeout: 120_000,
      killSignal: "SIGKILL",
    });
    const lines: string[] = [];
    createInterface(child.stdout).on("line", (line) => {
      lines.push(line);
      if (line === "ready") child.kill("SIGTERM");
    });
    expect(await once(child, "close")).toEqual([0, null]);
    expect(lines).toEqual(["ready", "answered", "closed"]);
  },
);

function waitingFor(servers: readonly Server[]) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  const drain = new ServerDrain(8000);
  onTestFinished(() => {
    drain.end();
    vi.useRealTimers();
  });
  for (const server of servers) channel("http.server.request.start").publish({ server });
  const done = vi.fn<() => void>();
  return { drain, done, isWaiting: drain.wait(done) };
}

test("without a server, the node closes at once and has all its time", () => {
  const { drain, isWaiting } = waitingFor([]);
  expect([isWaiting, drain.leftMs]).toEqual([false, 8000]);
});

test("the wait ends with the last server, and counts against the time of close()", () => {
  const [first, last] = [new Server(), new Server()];
  const { drain, done } = waitingFor([first, last]);
  first.emit("close");
  vi.advanceTimersByTime(1000);
  expect(done).not.toHaveBeenCalled();
  last.emit("close");
  expect([done.mock.calls.length, drain.leftMs]).toEqual([1, 7000]);
});

test("a server that never closes leaves the node 3 of its 8 seconds", () => {
  const { drain, done } = waitingFor([new Server()]);
  vi.advanceTimersByTime(4999);
  expect(done).not.toHaveBeenCalled();
  vi.advanceTimersByTime(2000);
  expect([done.mock.calls.length, drain.leftMs]).toEqual([1, 3000]);
});

test.each([
  ["terminates", false],
  ["handles the signal", true],
])("after the hooks of a process that %s, servers listen: %s", async (how, isListening) => {
  const drain = new ServerDrain(8000);
  onTestFinished(() => drain.end());
  const [busy, idle] = [new Server(), new Server()];
  for (const server of [busy, idle]) {
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
  }
  const response = { shouldKeepAlive: true };
  channel("http.server.request.start").publish({ server: busy, response });
  if (how === "terminates") drain.expectTermination();
  expect(busy.listening).toBe(true);
  drain.afterHooks();
  channel("http.server.request.start").publish({ server: idle, response });
  expect([busy.listening, idle.listening, response.shouldKeepAlive]).toEqual(
    Array(3).fill(isListening),
  );
});

test("during the wait, a server that was closed keeps no connection alive", async () => {
  const [closed, open] = [new Server(), new Server()];
  await once(open.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void open.close());
  waitingFor([closed, open]);
  const keepsAlive = [closed, open].map((server) => {
    const response = { shouldKeepAlive: true };
    channel("http.server.request.start").publish({ server, response });
    return response.shouldKeepAlive;
  });
  expect(keepsAlive).toEqual([false, true]);
});
