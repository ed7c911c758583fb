/** This file runs in the pool for tests in real time. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../../scripts/free-port.mjs";
import { ownNetwork } from "../../scripts/own-network.mjs";

const [program = "", ...args] = ownNetwork();

describe.skipIf(program === "")("a network of its own", () => {
  test("hides the machine's interfaces from a test file", () => {
    const all = Object.values(networkInterfaces()).flatMap((some = []) => some);
    expect(all.filter(({ internal }) => !internal)).toMatchObject([{ address: "10.76.0.1" }]);
  });

  test("lets a command listen on a port that its parent uses", async () => {
    const port = await freePort();
    const server = createServer().listen(port, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const source = `net.createServer().listen(${port}, "127.0.0.1", () => console.log("up")).unref()`;
    const line = [...args, process.execPath, "--eval", source];
    expect(execFileSync(program, line, { encoding: "utf8" })).toBe("up\n");
  });
});
