/** Nodes on platforms that refuse a system call or lack an algorithm. */
import crypto from "node:crypto";
import fs from "node:fs";
import disk from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import os from "node:os";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { createNode } from "../../entry/index.ts";
import { SnapshotFiles } from "../../cluster/maps/platform/snapshot-files.ts";

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function refuse(): never {
  throw Object.assign(new Error("refused"), { code: "ERR_ACCESS_DENIED" });
}

const lack = (words: RegExp) => ({ code: "ERR_PLATFORM", message: expect.stringMatching(words) });

async function start(options: Parameters<typeof createNode>[0]): Promise<string> {
  const node = createNode(options);
  onTestFinished(() => node.stop());
  await node.start();
  return node.describe();
}

function newDirectory(): string {
  const directory = fs.mkdtempSync(join(os.tmpdir(), "hearsay-"));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  return directory;
}

test("a node on loopback starts although every probe is refused", async () => {
  vi.stubEnv("NODE_ENV", "production");
  vi.spyOn(os, "networkInterfaces").mockImplementation(refuse);
  vi.spyOn(os, "hostname").mockImplementation(refuse);
  vi.spyOn(fs, "existsSync").mockImplementation(refuse);
  expect(await start({ discovery: "local" })).toMatch(/^node-\w+ is at 127\.0\.0\.1/u);
});

test("a refused folder of local discovery names the permission flags", async () => {
  vi.spyOn(fs, "mkdirSync").mockImplementation(refuse);
  expect(() => createNode({ discovery: "local" })).toThrow("--allow-fs-write");
  const node = createNode({ discovery: "local", secret: false });
  onTestFinished(() => node.stop());
  const trouble = new Promise((resolve) =>
    node.on("trouble", ({ error }) => resolve(error.message)),
  );
  await node.start();
  expect(await trouble).toContain("--allow-fs-write");
});

test("without the list of interfaces, a node on a wildcard needs the option advertise", async () => {
  vi.spyOn(os, "networkInterfaces").mockImplementation(refuse);
  const options = { name: "a", bind: "0.0.0.0:0", secret: false as const };
  await expect(start(options)).rejects.toMatchObject(lack(/interfaces.*refused.*advertise/u));
  expect(await start({ ...options, advertise: "127.0.0.2" })).toContain("127.0.0.2");
});

test.each([
  ["generateKeyPairSync", /X25519.*refused.*FIPS/u],
  ["diffieHellman", /X25519/u],
  ["createHmac", /HMAC/u],
  ["createCipheriv", /AES-GCM/u],
  ["hkdfSync", /HKDF/u],
] as const)("if %s fails, only a node without encryption starts", async (method, words) => {
  vi.spyOn(crypto, method).mockImplementation(refuse);
  const options = { name: "a", bind: "127.0.0.1:0" };
  const secret = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
  await expect(start({ ...options, secret })).rejects.toMatchObject(lack(words));
  expect(await start({ ...options, secret: false })).toContain("does not encrypt");
});

test("a disabled fsync causes one warning, and a failed fsync fails the write", async () => {
  const store = new SnapshotFiles(newDirectory());
  onTestFinished(() => store.close());
  const handle = await disk.open(import.meta.filename);
  await handle.close();
  const handles = Object.getPrototypeOf(handle) as FileHandle;
  const sync = vi.spyOn(handles, "sync").mockImplementation(refuse);
  vi.spyOn(handles, "datasync").mockImplementation(refuse);
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await store.write("m", [Uint8Array.of(1)]);
  await store.appendSegment("m", 1, [Uint8Array.of(2)]);
  expect(await store.read("m")).toEqual(Buffer.of(1, 2));
  expect(warn.mock.calls).toEqual([[expect.stringContaining("--permission"), expect.anything()]]);
  sync.mockRejectedValue(new Error("EIO"));
  await expect(store.write("m", [Uint8Array.of(3)])).rejects.toThrow("EIO");
});
