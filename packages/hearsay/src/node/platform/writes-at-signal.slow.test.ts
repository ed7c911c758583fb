/** What reaches another node when a real process with either kind of node gets SIGTERM. */
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { TestProcess } from "../../../../terminal/src/test/test-process.ts";
import { createGossip } from "../../entry/gossip.ts";
import { createNode } from "../../entry/index.ts";

const PROGRAM = join(import.meta.dirname, "test/writes-at-signal.mjs");
const ALL = { keys: 51, messages: 50 };

async function start(kind: string, ...traits: string[]) {
  const options = {
    name: "reader",
    bind: "127.0.0.1:0",
    secret: false,
    closeOnSignals: false,
  } as const;
  const reader = kind === "createGossip" ? createGossip(options) : createNode(options);
  onTestFinished(() => reader.stop());
  await reader.start();
  let messages = 0;
  reader.topic("news").subscribe(() => void messages++);
  const notes = reader.map("notes");
  await notes.ready();
  const line = [process.execPath, PROGRAM, reader.address, kind, ...traits];
  const writer = new TestProcess(line).killedBy(onTestFinished);
  return { writer, notes, received: () => ({ keys: notes.size, messages }) };
}

describe.skipIf(process.platform === "win32").each(["createNode", "createGossip"])("%s", (kind) => {
  test("without a listener, the node closes and loses nothing", async () => {
    const { writer, received } = await start(kind);
    expect(await writer.ended).toEqual({ status: null, signal: "SIGTERM" });
    await expect.poll(received).toEqual(ALL);
  });

  test("process.exit() sends the writes and messages of its own iteration", async () => {
    const { writer, received } = await start(kind, "listener");
    expect(await writer.ended).toEqual({ status: 0, signal: null });
    await expect.poll(received).toEqual(ALL);
  });

  test("a node whose program ignores the signal keeps writing and confirming", async () => {
    const { writer, notes, received } = await start(kind, "listener", "stays");
    await writer.shows("signalled");
    writer.child.stdin?.write("work\n");
    await expect.poll(received).toEqual(ALL);
    await notes.set("confirmed", 0, { copies: 1, timeoutMs: 30_000 });
  });

  test("with closeOnSignals: true, the node closes although the program has a listener", async () => {
    const { writer } = await start(kind, "listener", "explicit");
    // An open node would keep the process alive.
    expect(await writer.ended).toEqual({ status: 0, signal: null });
  });
});
