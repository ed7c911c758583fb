import { expect, test, vi } from "vitest";
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import { Scene } from "../../../gossip/maps/protocol/test/scene.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";

/** A map that is large enough for a log, after its first save. */
async function setUp(isExclusive = true) {
  const scene = new Scene();
  const node = scene.node("a");
  const write = (key: string, bytes = 1) => scene.write(node, `<${key}>`, bytes);
  for (let i = 0; i < 80; i++) write(`${i}`, 8000);
  let [size, last] = [0, ""];
  const disk = {
    isExclusive,
    write: vi.fn<SnapshotStore["write"]>(async (_, pieces) => {
      [size, last] = [textOf(pieces).length, "rewrite"];
    }),
    appendSegment: vi.fn<NonNullable<SnapshotStore["appendSegment"]>>(async (_, offset, pieces) => {
      expect(offset).toBe(size);
      const text = textOf(pieces);
      size += text.length;
      last = ["append", ...["first", "second"].filter((key) => text.includes(key))].join(" ");
      return true;
    }),
  };
  const writer = new SnapshotWriter(disk as unknown as SnapshotStore, undefined);
  const save = () => writer.write(node.store, 0).then(() => last, String);
  await save();
  return { disk, write, save };
}

function textOf(pieces: Iterable<Uint8Array>): string {
  return Array.from(pieces, (piece) => Buffer.from(piece).toString("latin1")).join("");
}

test.for([true, false])(
  "only an exclusive store gets appends of the changed keys: %s",
  async (isExclusive) => {
    const { write, save } = await setUp(isExclusive);
    for (const key of ["first", "second"]) {
      write(key);
      expect(await save()).toBe(isExclusive ? `append ${key}` : "rewrite");
    }
  },
);

test("the keys of a failed append are saved with those that have changed meanwhile", async () => {
  const { disk, write, save } = await setUp();
  disk.appendSegment.mockRejectedValueOnce("EIO");
  write("first");
  const failed = save();
  write("second");
  expect([await failed, await save()]).toEqual(["EIO", "append first second"]);
});

test("the snapshot is rewritten after many changes, a long log, a refused append or a failed rewrite", async () => {
  const { disk, write, save } = await setUp();
  for (let i = 0; i < 65; i++) write(`small ${i}`);
  expect(await save()).toBe("rewrite");
  for (let i = 0; i < 25; i++) write(`${i}`, 8000);
  expect([await save(), await save()]).toEqual(["append", "rewrite"]);
  disk.appendSegment.mockResolvedValueOnce(false);
  disk.write.mockRejectedValueOnce("EIO");
  expect([await save(), await save()]).toEqual(["EIO", "rewrite"]);
});
