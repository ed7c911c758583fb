/** What the holder of a lock sees when it loses the lock. The test plays the ring. */
import { expect, test, vi } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import type { Group } from "../../agreement/api/group.ts";
import { Locks } from "./locks.ts";
import { STOP_WITHIN_MS } from "./single-options.ts";
import type { SingleRun } from "./single-options.ts";

const LOST = { code: "ERR_LEASE_LOST" };

/** A call that has just been granted its lock. Its function takes this long. */
function granted(takesMs: number) {
  const clock = new SteppedClock();
  const log: string[] = [];
  const group = {
    hasLease: true,
    claim: vi.fn<Group["claim"]>(() => ({ release: () => log.push("release") }) as never),
  };
  const host = { trouble: () => log.push("trouble") };
  const locks = new Locks({
    clock,
    host,
    groups: {},
    find() {},
    acquire: () => ({ group }),
  } as never);
  const runs: SingleRun[] = [];
  const hold = (run: SingleRun): Promise<void> => {
    runs.push(run);
    return new Promise((end) => clock.after(takesMs, end));
  };
  const call = clock.timed(locks.run("x", hold, { policy: "majority" }));
  const claim = group.claim.mock.calls[0]![0];
  claim.granted(7);
  const finish = () =>
    clock.advance(2 * STOP_WITHIN_MS).then(() => Promise.race([call, "pending"]));
  return { clock, log, group, locks, runs, claim, finish };
}

test.for(["before", "after"])(
  "a signal that is first read %s the loss is aborted with the first reason",
  async (when) => {
    const { clock, log, locks, runs, claim, finish } = granted(100);
    await clock.advance();
    const early = when === "before" ? runs[0]?.signal : undefined;
    claim.ended("moved");
    locks.endAll();
    expect([(early ?? runs[0]?.signal)?.reason, locks.isHeld, log]).toMatchObject([LOST, true, []]);
    expect([await finish(), locks.isHeld, log]).toMatchObject([[100, LOST], false, ["release"]]);
  },
);

test("a function is not called if the lock is lost right after its grant", async () => {
  const { runs, claim, finish } = granted(100);
  claim.ended("moved");
  expect([await finish(), runs]).toMatchObject([[0, LOST], []]);
});

test("a call fails if the lease has ended before any event has said so", async () => {
  const { group, finish } = granted(100);
  group.hasLease = false;
  expect(await finish()).toMatchObject([100, LOST]);
});

test("a closing node takes no new lock, and abandons a function that ignores its signal", async () => {
  const { clock, log, locks, finish } = granted(Infinity);
  await clock.advance();
  expect(locks.endAll()).toMatchObject([{ name: 'lock "x"' }]);
  expect([await finish(), log]).toMatchObject([
    [STOP_WITHIN_MS, LOST],
    ["trouble", "release"],
  ]);
  await expect(locks.run("y", () => {}, {})).rejects.toThrow("shutting down");
});
