import { createSocket, Socket } from "node:dgram";
import { once } from "node:events";
import os from "node:os";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import type { Address } from "../../core/kernel/index.ts";
import { hostNetworks } from "./networks.ts";

afterEach(() => void vi.restoreAllMocks());

/** Asks a host with two networks for its route to a socket on loopback. */
async function sourceForLoopback(): Promise<Address | undefined> {
  const peer = createSocket("udp4");
  onTestFinished(() => void peer.close());
  await once(peer.bind(0, "127.0.0.1"), "listening");
  const interfaces = { eth0: [{ address: "10.0.1.2" }], eth1: [{ address: "10.0.2.2" }] };
  vi.spyOn(os, "networkInterfaces").mockReturnValue(interfaces as never);
  const networks = hostNetworks("0.0.0.0", undefined);
  return networks?.sourceFor(`127.0.0.1:${peer.address().port}` as Address);
}

test("the source of a route comes from the kernel, and its lookup sends nothing", async () => {
  const [send, close] = [vi.spyOn(Socket.prototype, "send"), vi.spyOn(Socket.prototype, "close")];
  expect(await sourceForLoopback()).toBe("127.0.0.1:0");
  expect(send).not.toHaveBeenCalled();
  expect(close).toHaveBeenCalledOnce();
});

test("a peer without a route has no source, and leaves no socket open", async () => {
  const close = vi.spyOn(Socket.prototype, "close");
  vi.spyOn(Socket.prototype, "connect").mockImplementation(function (this: Socket) {
    this.emit("error", Object.assign(new Error("no route"), { code: "ENETUNREACH" }));
  });
  expect(await sourceForLoopback()).toBeUndefined();
  expect(close).toHaveBeenCalledOnce();
});
