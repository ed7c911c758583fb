/** Errors that only the system makes, played on real sockets and files. */
import crypto from "node:crypto";
import dgram, { Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import disk from "node:fs/promises";
import net, { connect, createServer, Socket } from "node:net";
import type { Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { DEAF_LISTENER } from "../host/transport.ts";
import { DirectoryLock } from "../../cluster/maps/platform/directory-lock.ts";
import { hasExited } from "./host-process.ts";
import { PipeLock } from "../../cluster/maps/platform/pipe-lock.ts";
import { SnapshotFiles } from "../../cluster/maps/platform/snapshot-files.ts";
import { nodeAead } from "./aead.ts";
import { TcpStreams } from "./tcp.ts";
import { UdpDatagrams } from "./udp.ts";

afterEach(() => void vi.restoreAllMocks());

const bind = "127.0.0.1:0";
const systemError = (code: string) => Object.assign(new Error(`failed with ${code}`), { code });
const socketTrouble = (words: string) => {
  return { code: "ERR_SOCKET", message: expect.stringContaining(words) };
};

async function bound(transport: TcpStreams | UdpDatagrams) {
  onTestFinished(() => transport.close());
  const troubles: Error[] = [];
  const trouble = (error: Error) => void troubles.push(error);
  const address = await transport.bind({ trouble, datagram() {}, accept: () => DEAF_LISTENER });
  return { troubles, address };
}

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "hearsay-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

test("an error from another `vm` context, as under a test runner, proves an exit too", () => {
  vi.spyOn(process, "kill").mockImplementation(() => {
    throw Object.assign(runInNewContext("new Error()"), { code: "ESRCH" });
  });
  expect(hasExited(process.pid)).toBe(true);
});

test("a key whose cipher the runtime lacks, as on Deno, is refused", () => {
  vi.spyOn(crypto, "createCipheriv").mockImplementation(() => {
    throw new Error("Unknown cipher");
  });
  expect(() => nodeAead.importKey(new Uint8Array(24))).toThrow(
    expect.objectContaining({ code: "ERR_KEY", message: expect.stringContaining("aes-192-gcm") }),
  );
});

describe("sockets", () => {
  test("the ICMP error of an earlier datagram, as on Bun, costs no datagram and no report", async () => {
    const made = vi.spyOn(dgram, "createSocket");
    const udp = new UdpDatagrams({ bind, receiveBufferBytes: 1 << 16 });
    const { troubles, address } = await bound(udp);
    const socket = made.mock.results[0]?.value as UdpSocket;
    const send = vi.spyOn(socket, "send");
    const failWith =
      (code: string) =>
      (...args: unknown[]) =>
        queueMicrotask(() => (args.at(-1) as (error: Error) => void)(systemError(code)));
    socket.emit("error", systemError("ECONNREFUSED"));
    send
      .mockImplementationOnce(failWith("ECONNREFUSED"))
      .mockImplementationOnce(failWith("EHOSTUNREACH"));
    udp.send(address, Uint8Array.of(1, 2));
    expect((await once(socket, "message"))[0]).toEqual(Buffer.of(1, 2));
    expect(troubles).toEqual([]);

    send.mockImplementation(failWith("EHOSTUNREACH"));
    udp.send(address, Uint8Array.of(3));
    await expect.poll(() => troubles).toMatchObject([{ code: "ERR_SEND" }]);
  });

  test("an error of the UDP socket is counted and reported", async () => {
    const made = vi.spyOn(dgram, "createSocket");
    const udp = new UdpDatagrams({ bind, receiveBufferBytes: 1 << 16 });
    const { troubles } = await bound(udp);
    made.mock.results[0]?.value.emit("error", systemError("ENOMEM"));
    await expect.poll(() => troubles).toMatchObject([socketTrouble("reports ENOMEM")]);
    expect(udp.troubles.get("ENOMEM")).toBe(1);
  });

  test("a receive buffer that is refused, as on macOS, is halved until it fits", async () => {
    const set = vi.spyOn(UdpSocket.prototype, "setRecvBufferSize").mockImplementation((size) => {
      if (size > 1 << 20) throw systemError("ENOBUFS");
    });
    const { troubles } = await bound(new UdpDatagrams({ bind }));
    expect(set.mock.calls.flat()).toEqual([4 << 20, 2 << 20, 1 << 20]);
    await expect.poll(() => troubles[0]).toMatchObject(socketTrouble("4194304 bytes was refused"));
  });

  test("a send buffer that is refused is reported with a remedy", async () => {
    vi.spyOn(UdpSocket.prototype, "getSendBufferSize").mockReturnValue(9216);
    vi.spyOn(UdpSocket.prototype, "setSendBufferSize").mockImplementation(() => {
      throw systemError("ENOBUFS");
    });
    const { troubles } = await bound(new UdpDatagrams({ bind, receiveBufferBytes: 1 << 16 }));
    await expect.poll(() => troubles).toMatchObject([socketTrouble("lower packetBytes")]);
  });

  test("an error of the TCP listener is counted and reported", async () => {
    const made = vi.spyOn(net, "createServer");
    const tcp = new TcpStreams({ bind });
    const { troubles } = await bound(tcp);
    made.mock.results[0]?.value.emit("error", systemError("EMFILE"));
    await expect.poll(() => troubles).toMatchObject([socketTrouble("reports failed with EMFILE")]);
    expect(tcp.troubles.get("EMFILE")).toBe(1);
  });

  test.each([
    ["ECONNREFUSED", ["refused", undefined]],
    ["ECONNRESET", ["reset", undefined]],
    ...["EHOSTUNREACH", "ENETUNREACH", "EACCES", "EPERM", "EINVAL", "EADDRNOTAVAIL", "EAGAIN"].map(
      (code): [string, unknown[]] => [code, ["timedOut", code]],
    ),
  ])("a dial that fails with %s is reported as %j", async (code, expected) => {
    const tcp = new TcpStreams({ bind });
    const { address } = await bound(tcp);
    const dials = vi.spyOn(net, "connect");
    const failure = new Promise((resolve) => {
      tcp.open(address, { ...DEAF_LISTENER, failed: (...why) => resolve(why) });
    });
    dials.mock.results[0]?.value.destroy(systemError(code));
    expect(await failure).toEqual(expected);
  });

  test("a process without descriptors blames itself, and not the peer", async () => {
    const tcp = new TcpStreams({ bind });
    const { troubles, address } = await bound(tcp);
    vi.spyOn(net, "connect").mockImplementation(() => new Socket().destroy(systemError("EMFILE")));
    const reason = await new Promise(
      (failed) => void tcp.open(address, { ...DEAF_LISTENER, failed }),
    );
    expect(reason).toBe("overLimit");
    await expect.poll(() => troubles).toMatchObject([socketTrouble("reports failed with EMFILE")]);
  });
});

describe.runIf(process.platform === "linux")("locks", () => {
  test("a process that does not answer is paused, and keeps its directory", async () => {
    const directory = newDirectory();
    const paused = createServer((socket) => socket.resume()).listen(
      join(directory, ".lock-ffffffffffff"),
    );
    onTestFinished(() => void paused.close());
    await once(paused, "listening");
    // The time for an answer is over at once.
    vi.spyOn(Socket.prototype, "setTimeout").mockImplementation(function (this: Socket, _, late) {
      return this.once("connect", late as () => void);
    });
    expect(await new DirectoryLock(directory).acquire()).toBe("taken");
  });

  test("the pipe of a lock hangs up on whoever connects, and stays locked", async () => {
    const directory = newDirectory();
    const made = vi.spyOn(net, "createServer");
    const lock = new PipeLock(directory, "\0");
    onTestFinished(() => lock.release());
    await lock.acquire();
    const pipe = made.mock.results[0]?.value as Server;
    await once(connect(pipe.address() as string).resume(), "close");
    expect(await new PipeLock(directory, "\0").acquire()).toBe("taken");
  });
});

describe("snapshots", () => {
  test("are written where a directory cannot be opened, as on Windows", async () => {
    const files = new SnapshotFiles(newDirectory());
    await files.maps();
    const { open } = disk;
    vi.spyOn(disk, "open").mockImplementation((path, ...rest) => {
      return path === files.directory ? Promise.reject(systemError("EPERM")) : open(path, ...rest);
    });
    await files.write("flags", [Uint8Array.of(7)]);
    expect([...((await files.read("flags")) ?? [])]).toEqual([7]);
    await files.close();
  });

  test("close does not repeat the error of a directory that cannot be made", async () => {
    const path = join(newDirectory(), "file");
    writeFileSync(path, "");
    const files = new SnapshotFiles(path);
    const outcomes = await Promise.allSettled([files.maps(), files.close()]);
    expect(outcomes).toMatchObject([{ reason: { code: "EEXIST" } }, { status: "fulfilled" }]);
  });
});
