import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { connect, Server } from "node:net";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { queryOf } from "../test/discovery-query.ts";
import { localDiscovery } from "./local.ts";

let top: string;
beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), "hearsay-local-"));
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, top);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(top, { recursive: true });
});

const local = (secret: string) => localDiscovery([secret], "this machine", ["shop"]);
const OWN = queryOf({ address: "127.0.0.1:1" });
const OTHER = queryOf({ address: "127.0.0.1:2" });

/** Leaves the entries that a node in the parent process would. */
async function registerInParent(secret: string): Promise<void> {
  await local(secret).find(OTHER);
  const folder = join(top, ...readdirSync(top));
  for (const file of readdirSync(folder)) {
    renameSync(join(folder, file), join(folder, file.replace(/_\d+_/u, `_${process.ppid}_`)));
  }
}

test("a process of the application with another secret is not listed, and causes one warning", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await registerInParent("red");
  const provider = local("blue");
  for (let i = 0; i < 2; i++) expect(await provider.find(OWN)).toEqual([OWN.address]);
  expect(warn).toHaveBeenCalledExactlyOnceWith(
    expect.stringContaining(`process ${process.ppid} runs this application at ${OTHER.address}`),
    { type: "HearsayWarning", code: "ERR_KEY" },
  );
});

test.each(["red", "green", "blue", "grey"])(
  "a process with the secret %s that crashes during a lookup causes no warning",
  async (secret) => {
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    await registerInParent(secret);
    // The secret decides which of the process's two files is read first.
    vi.spyOn(process, "kill").mockImplementation((pid) => {
      if (pid !== process.ppid || ++checks === 1) return true;
      throw Object.assign(new Error("no such process"), { code: "ESRCH" });
    });
    let checks = 0;
    await local(secret).find(OWN);
    expect(checks).toBeGreaterThan(1);
    expect(warn).not.toHaveBeenCalled();
  },
);

test("a process with the same secret is listed without a warning", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await registerInParent("red");
  expect(await local("red").find(OWN)).toContain(OTHER.address);
  expect(warn).not.toHaveBeenCalled();
});

test("an expired entry stays listed while only its UDP port is taken", async () => {
  const socket = createSocket("udp4");
  onTestFinished(() => void socket.close());
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${socket.address().port}`;
  expect(await local("red").find(queryOf({ address, ttlMs: -60_000 }))).toEqual([address]);
});

test("a client that connects during the probe of a port does not block the lookup", async () => {
  const close = vi.spyOn(Server.prototype, "close");
  // The probe listens only for a moment, so this extends the moment until a client has connected.
  close.mockImplementationOnce(function (this: Server, done) {
    const client = connect((this.address() as AddressInfo).port, "127.0.0.1");
    onTestFinished(() => void client.destroy());
    return this.once("connection", () => this.close(done));
  });
  // The port 0 is always free.
  expect(await local("red").find(queryOf({ address: "127.0.0.1:0", ttlMs: -60_000 }))).toEqual([]);
  expect(close).toHaveBeenCalledTimes(2);
});
