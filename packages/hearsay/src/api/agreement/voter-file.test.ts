import { expect, test, vi } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import type { SnapshotStore } from "../../protocols/maps/replication/index.ts";
import type { Clock } from "../host/clock.ts";
import { VoterFile } from "./voter-file.ts";

test("an unreadable file is reported once, and read again every second until it works", async () => {
  let stored: Uint8Array | undefined;
  const read = vi.fn<SnapshotStore["read"]>(async () => stored);
  const write: SnapshotStore["write"] = async (_, pieces) => {
    stored = Uint8Array.from(Array.from(pieces).flatMap((piece) => Array.from(piece)));
  };
  let now = 0 as Instant;
  const wake: Clock["wake"] = (at, callback) => {
    now = at;
    queueMicrotask(callback);
    return () => {};
  };
  const troubles: string[] = [];
  const open = (): VoterFile =>
    new VoterFile(
      "jobs",
      { read, write } as unknown as SnapshotStore,
      { now: () => now, wake } as Clock,
      ({ message }) => troubles.push(message),
    );
  const state = Uint8Array.of(1, 2, 3);
  await new Promise<void>((saved, failed) => open().write(state, { saved, failed, found: failed }));

  read.mockRejectedValueOnce(new Error("EIO")).mockRejectedValueOnce(new Error("EIO"));
  expect([await open().readPatiently(), now]).toEqual([state, 2000]);
  expect(troubles).toEqual([expect.stringContaining("ring jobs cannot be read (EIO)")]);
});
