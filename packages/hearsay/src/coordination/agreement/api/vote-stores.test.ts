/** Which stores keep votes, and how files are found, amended and deleted. */
import { expect, test, vi } from "vitest";
import { HearsayError } from "../../../core/kernel/index.ts";
import { ReplicaStorage } from "../../../cluster/maps/api/replica-storage.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { votesIn, VoteStore } from "../../test/vote-store.ts";
import { VoterFiles } from "./voter-file.ts";

const TAKEN = new HearsayError("ERR_SNAPSHOT", "locked", { received: "taken" });

async function setUp() {
  const [store, clock] = [new VoteStore(), new SteppedClock()];
  await store.seed("r");
  const log: string[] = [];
  const note = (line: string) => () => log.push(line);
  const files = new VoterFiles(new ReplicaStorage(store as never, clock), ({ message }) =>
    log.push(message),
  );
  const readAll = () => (files.readAll((ring) => log.push(ring), note("known")), clock.advance());
  const outcomes = { saved: note("saved"), failed: note("failed"), found: note("found") };
  return { store, clock, log, files, file: files.open("r")!, readAll, outcomes };
}

test.for([
  [true, 0],
  [false, 0],
  [undefined, 1],
] as const)(
  "only an exclusive store keeps votes: isExclusive %s causes %d reports",
  async ([isExclusive, reports]) => {
    const { store, files, clock, log } = await setUp();
    store.isExclusive = isExclusive;
    const uses = [files.areUsed, !!files.open("r"), !!files.open("s")];
    await clock.advance();
    expect([new Set(uses), log.length]).toEqual([new Set([isExclusive === true]), reports]);
  },
);

test("a damaged file is reported at the start, and the other files count", async () => {
  const { store, log, readAll } = await setUp();
  store.files.set("~ring~damaged", votesIn("s"));
  await readAll();
  expect(log).toEqual(["r", expect.stringContaining("is damaged"), "known"]);
});

test("no read waits for a directory that another process has locked", async () => {
  const { store, log, file, readAll } = await setUp();
  store.failure = TAKEN;
  await readAll();
  expect(log).toEqual(["known"]);
  expect(await file.readPatiently()).toBeUndefined();
});

test("votes are unknown while the listing fails, and end stops the retries", async () => {
  const { store, clock, log, files, readAll } = await setUp();
  store.failure = new Error("EIO");
  await readAll();
  files.end();
  store.failure = undefined;
  await clock.advance(5000);
  expect(log).toEqual([]);
});

test("a missing file is not read again", async () => {
  expect(await (await setUp()).files.open("s")?.readPatiently()).toBeUndefined();
});

test("reads, writes, amendments and deletions take effect in order", async () => {
  const { store, clock, file, outcomes } = await setUp();
  const reads = [file.read()];
  file.write(Uint8Array.of(1), outcomes);
  reads.push(file.read());
  file.amend((state) => Uint8Array.of(...state, 2));
  file.amend(() => undefined);
  reads.push(file.read());
  file.delete();
  await clock.advance();
  expect([await Promise.all(reads), store.files.size]).toEqual([
    [votesIn("r"), Uint8Array.of(1), Uint8Array.of(1, 2)],
    0,
  ]);
});

test("an amendment does not entitle a process to replace votes that it has not read", async () => {
  const { clock, file, log, outcomes } = await setUp();
  file.amend(() => Uint8Array.of(1));
  file.write(Uint8Array.of(2), outcomes);
  await clock.advance();
  expect(log).toEqual(["found"]);
});

test("an amendment that fails after taking effect does not block later writes", async () => {
  const { store, clock, file, log, outcomes } = await setUp();
  await file.read();
  vi.spyOn(store, "write").mockImplementationOnce((name, pieces) =>
    store.write(name, pieces).then(() => Promise.reject(new Error("EIO"))),
  );
  file.amend(() => Uint8Array.of(1));
  file.write(Uint8Array.of(2), outcomes);
  await clock.advance();
  expect(log).toEqual([expect.stringContaining("cannot be updated"), "saved"]);
});

test("a failed deletion is reported", async () => {
  const { store, file, log } = await setUp();
  vi.spyOn(store, "delete").mockRejectedValue(new Error("EIO"));
  file.delete();
  expect([await file.deleteIf(() => true), log.length]).toEqual([false, 2]);
});
