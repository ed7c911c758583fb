/** What an application sees of packed rows and of the prefix index. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { bytesEncoding } from "../../../runtime/encoding/topic-encoding.ts";

const KEYS = Array.from({ length: 300 }, (_, i) => `user:${i % 30}:${i}`);
const withPrefix = (prefix: string): string[] => KEYS.filter((key) => key.startsWith(prefix));

test.each(["last-writer-wins", "observed-remove"] as const)(
  "a listing by prefix keeps the order of insertion, and sees changes made during the loop (%s)",
  async (conflict) => {
    const cluster = new VirtualCluster();
    const map = (await cluster.launch({ name: "a" })).map("users", { conflict });
    await cluster.run(() => Promise.all(KEYS.map((key) => map.set(key, 1))));
    expect([...map.keys({ prefix: "user:2" })]).toEqual(withPrefix("user:2"));
    const [first, deleted, ...rest] = withPrefix("user:7:") as [string, string, ...string[]];
    const keys = map.keys({ prefix: "user:7:" });
    expect(keys.next().value).toBe(first);
    await cluster.run(() => Promise.all([map.delete(deleted), map.set("user:7:new", 1)]));
    expect([...keys]).toEqual([...rest, "user:7:new"]);
    expect([...map.keys({ prefix: "user:7:" })]).toEqual([first, ...rest, "user:7:new"]);
  },
);

test.each([
  ["last-writer-wins", 3],
  ["last-writer-wins", 600],
  ["observed-remove", 3],
  ["observed-remove", 600],
] as const)("a loop sees a deleted key that is set again (%s, %i keys)", async (conflict, size) => {
  const cluster = new VirtualCluster();
  const map = (await cluster.launch({ name: "a" })).map("users", { conflict });
  const all = Array.from({ length: size }, (_, i) => `${i < 3 ? "a" : "b"}${i}`);
  await cluster.run(() => Promise.all(all.map((key) => map.set(key, 1))));
  await cluster.run(() => map.delete("a0"));
  const [some, every] = [map.keys({ prefix: "a" }), map.keys()];
  expect([some.next().value, every.next().value]).toEqual(["a1", "a1"]);
  await cluster.run(() => map.set("a0", 2));
  expect([[...some], [...every]]).toEqual([
    ["a2", "a0"],
    [...all.slice(2), "a0"],
  ]);
});

test("bytes that an application reads or watches have a buffer of their own", async () => {
  const cluster = new VirtualCluster();
  const map = (await cluster.launch({ name: "a" })).map("blobs", { encoding: bytesEncoding });
  const seen: (Uint8Array | undefined)[] = [];
  map.watch(({ value }) => seen.push(value));
  // More than the read cache holds.
  const value = new Uint8Array(1000);
  await cluster.run(() =>
    Promise.all(Array.from({ length: 4000 }, (_, i) => map.set(`${i}`, value))),
  );
  const sizes = [...seen, ...map.values()].map((bytes) => bytes?.buffer.byteLength);
  expect([sizes.length, new Set(sizes)]).toEqual([8000, new Set([1000])]);
});

test.each([10, 1025, 65_536])(
  "a program cannot change a stored value of %i bytes",
  async (size) => {
    const cluster = new VirtualCluster();
    const nodes = await cluster.form(["a", "b"]);
    const maps = nodes.map((node) => node.map("blobs", { encoding: bytesEncoding }));
    for (const map of maps) map.watch(({ value }) => value?.fill(7));
    await cluster.run(async () => {
      const written = new Uint8Array(size).fill(1);
      await Promise.all(maps.map((map) => map.ready()));
      await maps[0]?.set("k", written, { copies: "all" });
      written.fill(8);
    });
    for (const map of maps) map.get("k")?.fill(9);
    const stored = maps.map((map) => Array.from(new Set(map.get("k"))));
    expect(stored).toEqual([[1], [1]]);
  },
);
