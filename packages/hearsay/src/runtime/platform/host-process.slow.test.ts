/** Evidence of exits, with real processes. */
import { once } from "node:events";
import fs, { readFileSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { TestProcess } from "../../../../terminal/src/test/test-process.ts";
import type { NodeOptions } from "../../node/options/node-options.ts";
import type { Address } from "../../core/kernel/index.ts";
import { createNode } from "../../entry/index.ts";
import { beforeProcessExit } from "./exit-hook.ts";
import { hasExited, hostProcess } from "./host-process.ts";

const HERE = "127.0.0.1:7946" as Address;
/** Above the highest process id of Linux. */
const UNUSED_PID = 4_194_305;

afterEach(() => void vi.restoreAllMocks());

async function start(...words: string[]) {
  const started = new TestProcess(words);
  // A grandchild can keep the output open, so the test does not wait for its end.
  onTestFinished(() => started.kill());
  return { child: started.child, line: await started.firstLine() };
}

describe.runIf(process.platform === "linux")("the kernel", () => {
  const own = hostProcess(HERE, HERE);
  const [scope, , started] = (own.kernel as string).split(".");

  test("confirms the exit of a process whose id is free or reused, and not of a running process", () => {
    const descriptions = [`${UNUSED_PID}.1`, `${process.pid}.1`, `${process.pid}.${started}`];
    const answers = descriptions.map((one) => own.hasExited?.(`${scope}.${one}`));
    expect(answers).toEqual([true, true, false]);
  });

  test("confirms the exit of a zombie, and not of a paused process", async () => {
    const { line } = await start("sh", "-c", "sleep 600 & echo $!; exec sleep 600");
    const pid = Number(line);
    const stat = () => readFileSync(`/proc/${pid}/stat`, "utf8");
    process.kill(pid, "SIGSTOP");
    await expect.poll(stat).toContain(") T ");
    const whilePaused = hasExited(pid);
    await expect
      .poll(() => readFileSync(`/proc/${stat().split(" ")[3]}/comm`, "utf8"))
      .toBe("sleep\n");
    process.kill(pid, "SIGKILL");
    await expect.poll(stat).toContain(") Z ");
    expect([whilePaused, hasExited(pid)]).toEqual([false, true]);
  });

  test("confirms the exit of a thread, unless the thread runs or /proc hides its process", () => {
    const isGone = (thread: number) =>
      own.hasExited?.(`${scope}.${process.pid}.${started}.${thread}`);
    expect([isGone(UNUSED_PID), isGone(process.pid)]).toEqual([true, false]);
    vi.spyOn(process, "kill").mockReturnValue(true);
    expect(own.hasExited?.(`${scope}.${UNUSED_PID}.1.${UNUSED_PID + 1}`)).toBe(false);
  });

  test("frees the lock of a terminated worker thread that was the ring's oldest voter", async () => {
    const options = {
      cluster: `threads-${process.pid}`,
      discovery: "auto",
      closeOnSignals: false,
    } as const;
    const program = join(import.meta.dirname, "test/holds-lock-in-thread.mjs");
    const worker = new Worker(program, { workerData: options, execArgv: [] });
    onTestFinished(async () => void (await worker.terminate()));
    await once(worker, "message");
    const node = createNode(options);
    onTestFinished(() => node.stop());
    node.on("trouble", () => {});
    await node.start();
    await node.lock("other", () => {}, { policy: "majority" });
    await expect(node.acquireLock("report", { timeoutMs: 0 })).rejects.toThrow("is held by");
    await worker.terminate();
    expect(await node.lock("report", () => "granted")).toBe("granted");
  });

  test("does not judge a process that /proc hides and that it may not signal", () => {
    vi.spyOn(process, "kill").mockImplementation(() => {
      throw Object.assign(new Error("not permitted"), { code: "EPERM" });
    });
    expect(hasExited(UNUSED_PID, "1")).toBe(false);
  });

  test("does not read start times from the /proc of another PID namespace", () => {
    const stat = readFileSync("/proc/self/stat", "utf8").replace(/^\d+/u, `${UNUSED_PID}`);
    vi.spyOn(fs, "readFileSync").mockReturnValue(stat);
    expect(hasExited(process.pid, "1")).toBe(false);
  });

  test("does not judge the processes of another namespace, boot or clone", () => {
    const clone = hostProcess("192.0.2.1:7946" as Address, HERE);
    vi.spyOn(fs, "readlinkSync").mockReturnValue("other:[1]");
    const contained = hostProcess(HERE, HERE);
    vi.restoreAllMocks();
    vi.spyOn(fs, "readFileSync").mockReturnValueOnce("another boot");
    for (const other of [clone, contained, hostProcess(HERE, HERE)]) {
      expect(other.hasExited?.(`${scope}.${UNUSED_PID}.1`)).toBe(false);
      expect(other.socket).not.toBe(own.socket);
    }
  });

  test.each(["darwin", "win32"] as const)("of %s judges only members on loopback", (platform) => {
    vi.spyOn(process, "platform", "get").mockReturnValue(platform);
    const local = hostProcess(HERE, HERE);
    const [itsScope] = (local.kernel as string).split(".");
    expect(local.hasExited?.(local.kernel as string)).toBe(false);
    expect(local.hasExited?.(`${itsScope}.${UNUSED_PID}.`)).toBe(true);
    expect(hostProcess("192.0.2.1:7946" as Address, HERE)).toEqual({});
  });

  test("says nothing about the socket of a program's own transport", () => {
    expect(hostProcess(HERE, undefined).socket).toBe("");
  });
});

describe.skipIf(process.platform === "win32")("a member", () => {
  /** The failure detector would take over a minute. */
  const options = { bind: "127.0.0.1:0", membership: { suspicionMult: 64 } };
  const program = join(import.meta.dirname, "test/exiting.mjs");

  async function pair(how: string, more: Partial<NodeOptions>) {
    const node = createNode({ ...options, closeOnSignals: false, ...more, name: "parent" });
    onTestFinished(() => node.stop());
    const reasons: string[] = [];
    node.on("fail", ({ member, reason }) => reasons.push(`${member.name} ${reason.type}`));
    node.on("trouble", () => {});
    await node.start();
    const launch = async (name: string, bind = options.bind) => {
      const its = { ...options, tcpOnly: more.tcpOnly, name, bind, seeds: [node.address] };
      const started = await start(process.execPath, program, how, JSON.stringify(its));
      const members = () =>
        node
          .presence("room")
          .list()
          .map(({ key }) => key);
      await expect.poll(members).toContain(name);
      return started;
    };
    return { ...(await launch("child")), launch, reasons };
  }

  test.each([
    ["exit", false],
    ["throw", false],
    ["exit", true],
    ["stop", true],
  ])("announces its own end by %s (TCP only: %s)", async (how, tcpOnly) => {
    const { child, reasons } = await pair(how, { tcpOnly });
    child.stdin!.write("now\n");
    await expect.poll(() => reasons).toEqual(["child exited"]);
  });

  test("on this machine is dead after kill -9, with any discovery", async () => {
    const { child, reasons } = await pair("", { discovery: [] });
    child.kill("SIGKILL");
    await expect.poll(() => reasons).toEqual(["child exited"]);
  });

  test("is dead when a new process has its address, also with seeds", async () => {
    // A verdict of witnesses would come before the successor's evidence.
    const unwatched = { membership: { watches: false } };
    const { child, line: address, launch, reasons } = await pair("", unwatched);
    child.kill("SIGKILL");
    await once(child, "exit");
    expect(reasons).toEqual([]);
    await launch("successor", address);
    await expect.poll(() => reasons).toEqual(["child exited"]);
  });
});

test("the exit hook runs after the program's listeners, or not at all", async () => {
  const calls: string[] = [];
  const before = new Set(process.listeners("exit"));
  const exit = (): void => {
    for (const listener of process.listeners("exit")) if (!before.has(listener)) listener(0);
  };
  const own = (): void => void calls.push("program");
  const remove = beforeProcessExit(() => calls.push("hook"));
  process.on("exit", own);
  exit();
  await new Promise((resolve) => process.nextTick(resolve));
  exit();
  process.off("exit", own);
  remove();
  expect(calls).toEqual(["program", "program", "hook"]);
  expect(process.listeners("exit")).toEqual([...before]);
});
