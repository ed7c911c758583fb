import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { createGossip } from "hearsay/gossip";
import { expect, it, onTestFinished } from "vitest";
import { Command, PROCESS_TEST_MS } from "@hearsay/terminal/test/processes";
import { startAgent } from "../test/agent-process.ts";

it("/ready fails until an agent with --join has joined", { timeout: PROCESS_TEST_MS }, async () => {
  const dead = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void dead.close());
  await once(dead, "listening");
  const seed = `127.0.0.1:${(dead.address() as AddressInfo).port}`;
  const [a, b] = await Promise.all([startAgent("a"), startAgent("b", "--join", seed)]);
  const readyOf = ({ ready }: typeof a): Promise<Response> => fetch(`http://${ready.http}/ready`);
  expect((await readyOf(a)).status).toBe(200);
  const refused = await readyOf(b);
  expect([refused.status, await refused.text()]).toEqual([
    503,
    expect.stringContaining("has not joined"),
  ]);
  await new Command(["join", b.ready.address, "--http", a.ready.http]).ended;
  await expect.poll(async () => (await readyOf(b)).status).toBe(200);
});

it(
  "an agent whose seed is a gossip node refuses writes",
  { timeout: PROCESS_TEST_MS },
  async () => {
    const gossip = createGossip({ bind: "127.0.0.1:0", secret: false });
    onTestFinished(() => gossip.stop());
    await gossip.start();
    const [a, b] = await Promise.all([startAgent("a"), startAgent("b", "--join", gossip.address)]);
    const run = async (...args: string[]) => {
      const command = new Command([...args, "--http", b.ready.http]);
      return { ...(await command.ended), stdout: command.stdout, stderr: command.stderr };
    };
    const remedy = "The two kinds of node cannot join each other";
    await expect.poll(async () => (await run("doctor")).stdout).toContain(remedy);
    for (const write of ["kv set m k v", "publish t x"]) {
      const refused = { status: 1, stderr: expect.stringContaining(remedy) };
      expect(await run(...write.split(" "))).toMatchObject(refused);
    }
    await run("join", a.ready.address);
    await expect.poll(async () => (await run("kv", "set", "m", "k", "v")).status).toBe(0);
  },
);
