import { once } from "node:events";
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { discoveryConformance } from "../../../../../simulator/src/conformance/index.ts";
import type { Discovery } from "../../../core/kernel/index.ts";
import { fileDiscovery } from "./file.ts";
import { localDiscovery } from "./local.ts";

let top: string;
beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), "hearsay-providers-"));
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, top);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(top, { recursive: true });
});

const ask = async (provider: Discovery, address = "127.0.0.1:1") => {
  const { signal } = new AbortController();
  return provider.find({ name: address, address, cluster: undefined, ttlMs: 60_000, signal });
};

describe("a file", () => {
  const cases = discoveryConformance({
    make: () => {
      const path = join(top, "members");
      writeFileSync(path, "# nobody yet\n");
      return {
        connect: () => fileDiscovery(path),
        show: (addresses) => writeFileSync(path, addresses.join(" # one\r\n")),
        fail: () => rmSync(path),
      };
    },
  });
  test.each(cases)("$name", ({ run }) => run());

  test("a folder is no list", async () => {
    await expect(ask(fileDiscovery(top))).rejects.toThrow("got no regular file");
  });
});

describe.skipIf(process.getuid === undefined)("the processes of a machine", () => {
  const folder = () => join(top, `hearsay-${process.getuid?.()}`);
  const local = (...identities: string[]) => localDiscovery(identities, "this machine");
  const cases = discoveryConformance({
    make: () => ({ connect: () => local("shop"), fail: () => writeFileSync(folder(), "") }),
  });
  test.each(cases)("$name", ({ run }) => run());

  test("are listed to those with an identity in common", async () => {
    await ask(local("old"), "127.0.0.1:1");
    expect(await ask(local("other"), "127.0.0.1:2")).toEqual(["127.0.0.1:2"]);
    expect(await ask(local("new", "old"), "127.0.0.1:3")).toContain("127.0.0.1:1");
  });

  test("are forgotten when they have ended", async () => {
    await ask(local("shop"), "127.0.0.1:1");
    const [file = ""] = readdirSync(folder());
    // Above the highest id of Linux.
    renameSync(join(folder(), file), join(folder(), file.replace(/_\d+_/u, "_4194305_")));
    expect(await ask(local("shop"), "127.0.0.1:2")).toEqual(["127.0.0.1:2"]);
    expect(readdirSync(folder())).toHaveLength(1);
  });

  test("stay listed after their entry has expired, until their port is free", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const paused = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    await ask(local("shop"), paused);
    for (const file of readdirSync(folder())) utimesSync(join(folder(), file), 1, 1);
    const whilePaused = await ask(local("shop"));
    await once(server.close(), "close");
    expect(whilePaused).toContain(paused);
    expect(await ask(local("shop"))).not.toContain(paused);
  });

  test("are not read from a folder that others can write to", async () => {
    await ask(local("shop"));
    chmodSync(folder(), 0o777);
    await expect(ask(local("shop"))).rejects.toThrow("open only to this user");
  });
});

test("the suite finds a provider that hides its failure", async () => {
  const hiding = discoveryConformance({
    make: () => ({ connect: () => ({ name: "none", find: () => [] }), show() {}, fail() {} }),
  });
  const outcomes = await Promise.allSettled(hiding.map(({ run }) => run()));
  expect(outcomes.filter(({ status }) => status === "rejected")).toHaveLength(3);
});
