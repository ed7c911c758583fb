import { expect, test } from "vitest";
import { writeMapSnapshot } from "../../../gossip/maps/protocol/index.ts";
import { Scene } from "../../../gossip/maps/protocol/test/scene.ts";
import { ReplicaStorage } from "./replica-storage.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { Snapshots } from "./snapshots.ts";

function snapshotWith(keys: string): Uint8Array {
  const scene = new Scene();
  const node = scene.node("a");
  for (const key of keys) scene.write(node, key);
  return Uint8Array.from(Array.from(writeMapSnapshot(node.store, 0), (piece) => [...piece]).flat());
}

test.for<[string, () => Promise<Uint8Array | undefined>, unknown, number]>([
  ["intact", async () => snapshotWith("xy"), { encoded: { rowCount: 2 } }, 0],
  ["missing", async () => undefined, { encoded: { rowCount: 1 } }, 0],
  ["damaged", async () => new Uint8Array(50), { encoded: { rowCount: 1 } }, 1],
  ["unreadable", () => Promise.reject(new Error("EIO")), "unreadable", 1],
])(
  "the previous snapshot replaces only a missing or damaged one: %s",
  async ([, read, expected, reports]) => {
    const store = { read, readPrevious: async () => snapshotWith("x") };
    const troubles: Error[] = [];
    const snapshots = new Snapshots({
      storage: new ReplicaStorage(store as never, new SteppedClock()),
      trouble: (error) => troubles.push(error),
      wallMs: () => 0,
      crc32: undefined,
      nextTurn: queueMicrotask,
    });
    const contents = await new Promise((done) => snapshots.read(new Scene().node("a").store, done));
    expect([contents, troubles.length]).toMatchObject([expected, reports]);
  },
);
