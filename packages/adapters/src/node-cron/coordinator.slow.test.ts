/** A task each second on three processes: one is killed, one stands still for a while, one is restarted. */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { createSocket } from "node:dgram";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterAll, expect, test } from "vitest";

const program = fileURLToPath(new URL("test/instance.mjs", import.meta.url));
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Who ran the task at each second. */
const runs = new Map<number, string[]>();
const processes = new Map<string, ChildProcess>();
const ports = new Map<string, number>();

async function freePort(): Promise<number> {
  const socket = createSocket("udp4");
  await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
  const { port } = socket.address();
  await new Promise<void>((resolve) => socket.close(() => resolve()));
  return port;
}

function start(name: string): void {
  const seeds = [...ports.values()].map((port) => `127.0.0.1:${port}`).join();
  const child = spawn(process.execPath, [program, name, `${ports.get(name)}`, seeds], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  processes.set(name, child);
  createInterface({ input: child.stdout }).on("line", (line) => {
    const [who = "", second = ""] = line.split(" ");
    runs.set(Number(second), [...(runs.get(Number(second)) ?? []), who]);
  });
}

afterAll(() => {
  for (const child of processes.values()) child.kill("SIGKILL");
});

test("each second has one run, whoever dies, stands still or comes back", async () => {
  const names = ["ann", "bob", "cem"];
  for (const name of names) ports.set(name, await freePort());
  for (const name of names) start(name);
  await expect.poll(() => runs.size, { timeout: 60_000 }).toBeGreaterThan(3);
  await sleep(3000);
  const first = Math.max(...runs.keys());
  processes.get("ann")?.kill("SIGKILL");
  await sleep(10_000);
  processes.get("bob")?.kill("SIGSTOP");
  await sleep(12_000);
  processes.get("bob")?.kill("SIGCONT");
  await sleep(5000);
  const returned = Math.max(...runs.keys());
  start("ann");
  // Whose turn it is depends on the time of day.
  const isBack = (): boolean => {
    return [...runs].some(([second, who]) => second > returned && who.includes("ann"));
  };
  await expect.poll(isBack, { timeout: 60_000 }).toBe(true);
  await sleep(8000);
  const last = Math.max(...runs.keys()) - 4;
  const seconds = Array.from({ length: last - first }, (_, i) => first + i);
  const wrong = seconds.filter((second) => runs.get(second)?.length !== 1);
  const story = wrong.map((second) => `${second - first}: ${runs.get(second)?.join() ?? "none"}`);
  expect(seconds.length).toBeGreaterThan(30);
  expect(story).toEqual([]);
  const ran = new Set(seconds.flatMap((second) => runs.get(second) ?? []));
  expect([...ran].sort()).toEqual(names);
}, 180_000);
