/** What macOS and Windows need of snapshots and sockets, as far as Linux can imitate it. */
import { Socket } from "node:dgram";
import type { BindOptions } from "node:dgram";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { Server } from "node:net";
import type { ListenOptions } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { parseAddress } from "../../core/kernel/index.ts";
import { DEAF_LISTENER } from "../../runtime/host/transport.ts";
import { DirectoryLock } from "../../cluster/maps/platform/directory-lock.ts";
import { SnapshotFiles } from "../../cluster/maps/platform/snapshot-files.ts";
import { bindError } from "../../runtime/platform/socket-error.ts";
import { udpTcp } from "../../runtime/platform/udp-tcp.ts";

let top: string;
beforeEach(() => void (top = mkdtempSync(join(tmpdir(), "hearsay-systems-"))));
afterEach(() => void vi.restoreAllMocks());
afterEach(() => rmSync(top, { recursive: true }));

test("where case is folded, Flags and flags have files of their own, and an older file is taken over", async () => {
  const older = new SnapshotFiles(top, false);
  for (const byte of [1, 2]) await older.write("Flags/ä", [Uint8Array.of(byte)]);
  await older.close();
  const files = new SnapshotFiles(top, true);
  await files.write("flags/ä", [Uint8Array.of(3)]);
  expect(await files.maps()).toEqual(["Flags/ä", "flags/ä"]);
  const read = [files.readPrevious("Flags/ä"), files.read("Flags/ä"), files.read("flags/ä")];
  expect((await Promise.all(read)).map((bytes) => bytes?.[0])).toEqual([1, 2, 3]);
  await files.close();
  expect(new Set(readdirSync(top).map((file) => file.toLowerCase())).size).toBe(3);
});

// Windows has no socket files, and uses `PipeLock`.
test.skipIf(process.platform === "win32")(
  "without /proc, a directory with a long path has a lock too",
  async () => {
    const directory = join(top, "long".repeat(40));
    mkdirSync(directory);
    const [first, second] = [
      new DirectoryLock(directory, false),
      new DirectoryLock(directory, false),
    ];
    expect([await first.acquire(), await second.acquire()]).toEqual(["held", "taken"]);
    first.release();
    expect(await second.acquire()).toBe("held");
    second.release();
  },
);

function bindFreePort(): Promise<string> {
  const transport = udpTcp({ bind: "127.0.0.1:0" });
  onTestFinished(() => transport.close());
  return transport.bind({ datagram() {}, trouble() {}, accept: () => DEAF_LISTENER });
}

test("port 0 works if Windows has reserved every port that it assigns for TCP", async () => {
  const listen = vi.spyOn(Server.prototype, "listen");
  const { bind } = Socket.prototype;
  const binds = vi.spyOn(Socket.prototype, "bind").mockImplementation(function (
    this: Socket,
    options: BindOptions,
    done,
  ) {
    const asked = listen.mock.lastCall?.[0] as ListenOptions;
    if (asked.port !== 0) return bind.call(this, options, done);
    this.emit("error", Object.assign(new Error("bind EACCES"), { code: "EACCES" }));
    return this;
  });
  expect(await bindFreePort()).toMatch(/^127\.0\.0\.1:/u);
  expect(binds.mock.calls.length).toBeGreaterThan(1);
});

test.each([
  ["macOS is raised for the largest datagram", 9216, [65_536]],
  ["Linux is not lowered", 212_992, []],
])("the send buffer of %s", async (_, size, requested) => {
  vi.spyOn(Socket.prototype, "getSendBufferSize").mockReturnValue(size);
  const set = vi.spyOn(Socket.prototype, "setSendBufferSize");
  await bindFreePort();
  expect(set.mock.calls.flat()).toEqual(requested);
});

test("on Windows, the error for a refused port shows how to list reserved ports", () => {
  vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  const refusal = Object.assign(new Error("bind EACCES"), { code: "EACCES" });
  const { message } = bindError(refusal, "UDP", parseAddress("127.0.0.1:7946"));
  expect(message).toContain("excludedportrange protocol=udp");
});
