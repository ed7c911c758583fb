import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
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
