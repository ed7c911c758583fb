import { once } from "node:events";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { startProgram } from "./shell-parent.ts";

const start = (command: string[], env: NodeJS.ProcessEnv = process.env) =>
  startProgram(command, "pipe", { env, detached: true });

describe.runIf(process.platform === "linux")("a program under a shell", () => {
  test.each([
    ["exit 0", 0],
    ["exit 7", 7],
    ["kill -TERM $$", 143],
    ["kill -35 $$", 163],
    ["kill -64 0", 192],
    ["trap 'exit 7' TERM; kill -TERM 0", 7],
  ])("`%s` has the status %i", async (script, status) => {
    expect(await once(start(["sh", "-c", script]).child, "exit")).toEqual([status, null]);
  });

  test("keeps the variables that a shell would drop or replace", async () => {
    const env = { PATH: process.env.PATH, "log.level": "debug", SHELLOPTS: "errexit" };
    const lines = (await text(start(["env"], env).child.stdout as Readable)).split("\n");
    expect(lines).toEqual(expect.arrayContaining(["log.level=debug", "SHELLOPTS=errexit"]));
  });

  test.each([
    ["-dash", {}],
    ["-dash", { SHELLOPTS: "errexit" }],
    ["a=b", { SHELLOPTS: "errexit" }],
  ])("can have the name %s (%o)", async (name, env) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), "hearsay-program-"));
    writeFileSync(join(folder.path, name), "#!/bin/sh\nexit 7\n", { mode: 0o755 });
    const { child } = start([name], { ...env, PATH: folder.path });
    expect(await once(child, "exit")).toEqual([7, null]);
  });

  test("fails as in `spawn` if it cannot be executed", async () => {
    const [error] = await once(start(["no-such-program"]).child, "error");
    expect(error).toMatchObject({ code: "ENOENT" });
  });

  test("gets the signal of `terminate`", async () => {
    const started = start(["sh", "-c", "echo ready; exec cat"]);
    await once(started.child.stdout as Readable, "data");
    started.terminate();
    expect(await once(started.child, "exit")).toEqual([143, null]);
  });
});
