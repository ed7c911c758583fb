/** When a voter may replace its file. */
import { expect, test } from "vitest";
import { ReplicaStorage } from "../../../cluster/maps/api/replica-storage.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { VoterFile } from "./voter-file.ts";
import { lastingReports } from "../../../node/test/lasting-reports.ts";

class Disk {
  readonly clock = new SteppedClock();
  readonly log: string[] = [];
  readonly troubles: string[] = [];
  bytes: Uint8Array | undefined;
  previous: Uint8Array | undefined;
  fails: "before" | "after" | undefined;

  readonly read = async () => this.bytes;
  readonly readPrevious = async () => this.previous;

  async write(_: string, pieces: Uint8Array[]): Promise<void> {
    if (this.fails !== "before") this.bytes = Uint8Array.from(Buffer.concat(pieces));
    if (this.fails !== undefined) throw new Error("EIO");
  }

  /** Opens the file as a new process does. */
  open(): VoterFile {
    const report = lastingReports(({ message }) => this.troubles.push(message), this.clock);
    return new VoterFile("r", new ReplicaStorage(this as never, this.clock), report);
  }

  vote(file: VoterFile, state: number): Promise<void> {
    file.write(Uint8Array.of(state), {
      saved: () => this.log.push(`saved ${state}`),
      failed: () => this.log.push(`failed ${state}`),
      found: ([found]) => this.log.push(`found ${found}`),
    });
    return this.clock.advance();
  }
}

test("a process replaces only a state that it has read or written", async () => {
  const disk = new Disk();
  const [first, second] = [disk.open(), disk.open()];
  for (const [state, file] of [first, second, second, first].entries())
    await disk.vote(file, state);
  expect([disk.log, disk.bytes?.[0]]).toEqual([["saved 0", "found 0", "saved 2", "failed 3"], 2]);
});

test.for(["before", "after"] as const)(
  "of writes that fail %s they take effect, the latest is retried",
  async (when) => {
    const disk = new Disk();
    const file = disk.open();
    await disk.vote(file, 1);
    disk.fails = when;
    await disk.vote(file, 2);
    disk.fails = "before";
    await Promise.all([disk.vote(file, 3), disk.vote(file, 4)]);
    disk.fails = undefined;
    await disk.clock.advance(5000);
    expect([disk.log, disk.troubles.length]).toEqual([
      ["saved 1", "failed 2", "failed 4", "saved 4"],
      1,
    ]);
    await disk.clock.advance(60_000);
    disk.fails = when;
    await disk.vote(file, 5);
    await disk.clock.advance(1000);
    expect(disk.troubles).toHaveLength(2);
  },
);

test("a voter that has ended writes nothing", async () => {
  const disk = new Disk();
  const file = disk.open();
  const vote = disk.vote(file, 1);
  file.end();
  await vote;
  expect([disk.log, disk.bytes]).toEqual([[], undefined]);
});

test("the previous file replaces a missing file, but not a damaged file", async () => {
  const disk = new Disk();
  await disk.vote(disk.open(), 1);
  [disk.previous, disk.bytes] = [disk.bytes, undefined];
  expect(await disk.open().read()).toEqual(Uint8Array.of(1));
  disk.bytes = disk.previous?.with(0, 2);
  expect([await disk.open().read(), disk.troubles]).toEqual([
    undefined,
    [expect.stringContaining("damaged")],
  ]);
});
