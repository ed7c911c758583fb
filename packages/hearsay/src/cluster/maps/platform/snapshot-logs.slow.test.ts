/** The log of a large map in real files. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createNode } from "../../../entry/index.ts";
import { SnapshotFiles } from "./snapshot-files.ts";

const bytes = (...all: number[]): Uint8Array => Uint8Array.from(all);

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "hearsay-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function* failing(): Iterable<Uint8Array> {
  yield new Uint8Array(1 << 19);
  throw new Error("no room");
}

test("a segment is appended only to a file of the expected length, and a failed one is removed", async () => {
  const files = new SnapshotFiles(newDirectory());
  expect(await files.appendSegment("m", 0, [bytes(9)])).toBe(false);
  expect(await files.maps()).toEqual([]);
  await files.write("m", [bytes(1, 2)]);
  expect(await files.appendSegment("m", 1, [bytes(9)])).toBe(false);
  await expect(files.appendSegment("m", 2, failing())).rejects.toThrow("no room");
  expect(await files.appendSegment("m", 2, [bytes(3), bytes(4)])).toBe(true);
  expect([...((await files.read("m")) ?? [])]).toEqual([1, 2, 3, 4]);
  await files.close();
});

test("a subclass that overrides write gets every byte through it", async () => {
  class Inverted extends SnapshotFiles {
    override write(map: string, pieces: Iterable<Uint8Array>): Promise<void> {
      return super.write(
        map,
        Array.from(pieces, (piece) => piece.map((byte) => ~byte)),
      );
    }
  }
  const files = new Inverted(newDirectory());
  await files.write("m", [bytes(1)]);
  expect(await files.appendSegment("m", 1, [bytes(2)])).toBe(false);
  await files.close();
});

test("a node starts from a file whose log is cut off at any byte", async () => {
  const snapshots = newDirectory();
  const path = join(snapshots, "m.map");
  const troubles: unknown[] = [];
  const start = async () => {
    const node = createNode({ name: "a", bind: "127.0.0.1:0", maps: { snapshots } });
    node.on("trouble", ({ error }) => troubles.push(error));
    await node.start();
    const map = node.map<string>("m");
    await map.ready();
    return { node, map };
  };
  const first = await start();
  await Promise.all(
    Array.from({ length: 10 }, (_, i) => first.map.set(`${i}`, "x".repeat(60_000))),
  );
  await expect.poll(() => first.node.stats().snapshots.written).toBe(1);
  const base = readFileSync(path);
  await first.map.set("0", "new");
  await first.node.stop();
  const whole = readFileSync(path);
  expect(whole.subarray(0, base.length).equals(base)).toBe(true);
  for (let end = base.length; end <= whole.length; end++) {
    writeFileSync(path, whole.subarray(0, end));
    const { node, map } = await start();
    expect([map.size, map.get("0")?.length]).toEqual([10, end < whole.length ? 60_000 : 3]);
    await node.stop();
  }
  expect(troubles).toEqual([]);
});
