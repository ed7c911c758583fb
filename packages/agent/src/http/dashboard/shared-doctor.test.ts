import type { NodeReport, ReportedHalt } from "hearsay";
import { expect, test } from "vitest";
import { SharedDoctor } from "./shared-doctor.ts";

const EXAMINATION_S = 2;

/** A node of a cluster of 300 members, and ten dashboards that poll it every second. */
function watched() {
  const events = new Map<string, number>();
  const report = { members: Array.from({ length: 300 }) } as unknown as NodeReport;
  const seen = { starts: [] as number[], surveys: 0, halts: [] as ReportedHalt[] };
  let second = 0;
  let running = Promise.withResolvers<NodeReport>();
  const node = {
    examine: () => {
      seen.starts.push(second);
      return (running = Promise.withResolvers()).promise;
    },
    halts: async () => (seen.surveys++, seen.halts),
  };
  const doctor = new SharedDoctor(node, events, () => 1000 * second);
  const raise = (type: string): void => void events.set(type, (events.get(type) ?? 0) + 1);
  const until = async (end: number, each = (): void => {}): Promise<void> => {
    for (; second < end; second++) {
      if (second === (seen.starts.at(-1) ?? NaN) + EXAMINATION_S) running.resolve(report);
      await new Promise((resolve) => setImmediate(resolve));
      each();
      for (let i = 0; i < 10; i++) {
        doctor.poll(false);
        await doctor.halts();
      }
    }
  };
  const skipTo = (end: number): void => void (second = end);
  return { doctor, seen, raise, until, skipTo, fail: (error: Error) => running.reject(error) };
}

test("ten dashboards cause one examination per pause, and one survey of halts in 2 s", async () => {
  const { seen, until } = watched();
  await until(100);
  expect(seen).toMatchObject({ starts: [0, 32, 64, 96], surveys: 50 });
});

test.each(["suspect", "fail", "trouble"])("a %s event starts an examination", async (type) => {
  const { doctor, seen, raise, until } = watched();
  await until(10);
  expect(doctor.poll(false)).toMatchObject({ isOutdated: false, isRunning: false });
  raise(type);
  expect(doctor.poll(false)).toMatchObject({ isOutdated: true, isRunning: true });
  await until(20);
  expect([seen.starts, doctor.poll(false).isOutdated]).toEqual([[0, 10], false]);
});

test("a halt starts an examination, also if it comes during the previous one", async () => {
  const { seen, until } = watched();
  seen.halts = [{ kind: "ring", name: "r" } as ReportedHalt];
  await until(20);
  expect(seen.starts).toEqual([0, 3]);
});

test("constant changes cause three early examinations, and then one per pause", async () => {
  const { doctor, seen, raise, until } = watched();
  await until(100, () => raise("suspect"));
  expect(seen.starts).toEqual([0, 3, 6, 9, 33, 63, 93]);
  expect(doctor.poll(false)).toMatchObject({ isOutdated: true, isRunning: false });
});

test("the dashboards get the report of a command, and examine later for it", async () => {
  const { doctor, seen, until } = watched();
  await until(10);
  void doctor.examine();
  await until(45);
  expect(seen.starts).toEqual([0, 10, 42]);
});

test("a failure is shown and retried, and the report of an earlier visit is dropped", async () => {
  const { doctor, seen, until, skipTo, fail } = watched();
  await until(5);
  skipTo(100);
  expect(doctor.poll(false)).toMatchObject({ latest: undefined, isRunning: true });
  fail(new Error("no streams"));
  await until(101);
  expect(doctor.poll(false).failure).toBe("no streams");
  await until(110);
  expect([seen.starts, doctor.poll(false).failure]).toEqual([[0, 100, 103], undefined]);
});
