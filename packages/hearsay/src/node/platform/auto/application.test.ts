/** Releases behind a symbolic link, as the registry of one machine lists them. */
import { randomBytes } from "node:crypto";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Discovery } from "../../../core/kernel/index.ts";
import type { Launch } from "./application.ts";
import { choose } from "./choose.ts";

let top: string;
beforeEach(() => {
  top = realpathSync(mkdtempSync(join(tmpdir(), "hearsay-releases-")));
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, top);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(top, { recursive: true });
});

/** Creates a release, and moves the link to it. Returns the application's folder. */
function deploy(release: number, link?: string, inside = ""): string {
  const folder = join(top, "releases", `${release}`);
  mkdirSync(join(folder, inside), { recursive: true });
  writeFileSync(join(folder, inside, "package.json"), "{}");
  if (link !== undefined) {
    rmSync(join(top, link), { force: true, recursive: true });
    // On Windows, a junction needs no privilege. Other systems ignore the type.
    symlinkSync(folder, join(top, link), "junction");
  }
  return join(folder, inside);
}

/** Registers a process under a port, and returns the ports that it finds. */
async function find(port: number, cwd: string, env: Launch["env"] = {}): Promise<string[]> {
  const discovery = choose({}, { env, script: join(cwd, "server.mjs"), cwd }).options.discovery;
  const { signal } = new AbortController();
  const query = { name: "a", address: `127.0.0.1:${port}`, cluster: undefined, signal };
  const found = await (discovery as Discovery).find({ ...query, ttlMs: 3_600_000 });
  return found.map((address) => address.slice(-1)).toSorted();
}

test.each(["", "apps/web"])("releases that run in current/%s find each other", async (inside) => {
  await find(1, deploy(1, "current", inside));
  expect(await find(2, deploy(2, "current", inside))).toEqual(["1", "2"]);
});

test("a link with another name counts if the shell has entered it", async () => {
  const env = { PWD: join(top, "live") };
  await find(1, deploy(1, "live"), env);
  expect(await find(2, deploy(2, "live"), env)).toEqual(["1", "2"]);
});

test("a release finds one that was started by the link's path, or before the link existed", async () => {
  await find(1, deploy(1));
  await find(2, join(top, "current"));
  expect(await find(3, deploy(1, "current"))).toEqual(["1", "2", "3"]);
});

test("releases behind one link warn if their secrets differ", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await find(1, deploy(1, "current"), { HEARSAY_SECRET: "false" });
  // A process does not warn of its own nodes, so the first release becomes the parent's.
  const registry = join(top, ...readdirSync(top).filter((name) => name.startsWith("hearsay")));
  for (const file of readdirSync(registry)) {
    renameSync(join(registry, file), join(registry, file.replace(/_\d+_/u, `_${process.ppid}_`)));
  }
  const secret = randomBytes(32).toString("base64");
  expect(await find(2, deploy(2, "current"), { HEARSAY_SECRET: secret })).toEqual(["2"]);
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("separate clusters"), {
    type: "HearsayWarning",
    code: "ERR_KEY",
  });
});

test("a release that the link does not lead to stays apart", async () => {
  await find(1, deploy(1, "current"));
  expect(await find(2, deploy(10), { PWD: join(top, "current") })).toEqual(["2"]);
});

test.each([
  ["win32", ["1", "2"]],
  ["linux", ["2"]],
] as const)("on %s, a path that differs only in case finds %j", async (platform, found) => {
  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  await find(1, deploy(1, undefined, "Shop"));
  expect(await find(2, deploy(1, undefined, "SHOP"))).toEqual(found);
});
