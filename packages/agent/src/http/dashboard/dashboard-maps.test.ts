/** The routes behind the dashboard's browser for maps, in a program's handler. */
import { createNode } from "hearsay";
import { afterAll, beforeAll, expect, it } from "vitest";
import { LOOPBACK, PATIENCE_MS } from "../../../../../scripts/gate.mjs";
import { createHandler } from "../../handler/handler.ts";

const node = createNode({ ...LOOPBACK, name: "a" });
const other = createNode({ ...LOOPBACK, name: "b" });
const handlers = [false, true].map((showValues) => createHandler(node, { showValues }));

async function ask(path: string, showValues = true): Promise<unknown> {
  const request = new Request(`http://app.example/v1/dashboard/${path}`);
  return (await handlers[Number(showValues)]?.fetch(request))?.json();
}

beforeAll(async () => {
  await Promise.all([node.start(), other.start()]);
  await other.join(node.address);
  await other.map("theirs").set("k", 1);
  for (let i = 10; i < 40; i++) await node.map("flags").set(`k${i}`, i);
  await node.map("flags").set("long", "x".repeat(10_000));
  await node.set("online").add("ann");
  await node.counter("visits").add(3);
});

afterAll(() => Promise.all([node.stop(), other.stop()]));

it("gives a page at a time, by prefix, with the beginning of long values", async () => {
  const entry = (i: number): object => ({ key: `k${i}`, texts: [`${i}`] });
  const entries = Array.from({ length: 12 }, (_, i) => entry(10 + i));
  expect(await ask("maps/flags")).toEqual({ entries, next: "k21" });
  expect(await ask("maps/flags?prefix=k2&after=k27")).toEqual({ entries: [entry(28), entry(29)] });
  expect(JSON.stringify(await ask("maps/flags?prefix=l")).length).toBeLessThan(4100);
  expect(await ask("maps/online")).toEqual({ entries: [{ key: "ann", texts: [] }] });
  expect(await ask("maps/visits")).toEqual({ entries: [{ key: "visits", texts: ["3"] }] });
});

it("does not open a map that only another member holds", async () => {
  await expect.poll(() => node.hasMap("theirs")).toBe(true);
  expect(await ask("maps/theirs")).toMatchObject({ error: { code: "ERR_NOT_FOUND" } });
  expect(node.maps().map(({ name }) => name)).toEqual(["flags", "online", "visits"]);
});

it("lists the spares that other members keep, and those that this node keeps", async () => {
  const spared = { copies: 2, spares: 1, isSpare: false, others: [{ name: "b", isSpare: true }] };
  const kept = { copies: 2, spares: 1, isSpare: true, others: [{ name: "b", isSpare: false }] };
  await expect
    .poll(() => ask("maps"), { timeout: PATIENCE_MS })
    .toMatchObject({
      maps: [
        { name: "flags", kind: "map", keys: 31, ...spared },
        { name: "online", kind: "set", ...spared },
        { name: "visits", kind: "counter", ...spared },
        { name: "theirs", kind: "map", keys: 1, ...kept },
      ],
    });
  expect(await ask("maps/theirs")).toMatchObject({ error: { code: "ERR_NOT_FOUND" } });
});

it("shows no key without showValues", async () => {
  expect(await ask("maps/flags", false)).toEqual({
    error: { code: "ERR_NOT_FOUND", message: expect.stringContaining("showValues") },
  });
});
