/** What remains of a process that the simulator kills. */
import { expect, test, vi } from "vitest";
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import { runTrial } from "../campaign/trial.ts";
import { Timeline } from "../time/timeline.ts";
import { VirtualCluster } from "./virtual-cluster.ts";
import { VirtualDisk } from "./virtual-disk.ts";
import type { VirtualPlatform } from "./virtual-platform.ts";

test("a write that is under way leaves the old file, and no open promise", async () => {
  const timeline = new Timeline();
  const disk = new VirtualDisk(timeline, new Sfc32(1));
  const user = { isEnded: false, take: (task: () => void) => void (user.isEnded || task()) };
  const before = new Map([["data/m", Uint8Array.of(1)]]);
  disk.replace(before);
  const written = disk.directory("data", user).write("m", [Uint8Array.of(2)]);
  user.isEnded = true;
  disk.release(user);
  await expect(written).resolves.toBeUndefined();
  expect(timeline.step()).toBe(true);
  expect(disk.copy()).toEqual(before);
});

test("its timers never ring, and can still be cancelled", async () => {
  const cluster = new VirtualCluster();
  const platforms: VirtualPlatform[] = [];
  await cluster.launch({ name: "a" }, (_, platform) => platforms.push(platform));
  const platform = platforms[0] as VirtualPlatform;
  const ring = vi.fn<() => void>();
  const cancels = [platform.setTimeout(ring, 10)];
  await cluster.kill("a");
  cancels.push(platform.setTimeout(ring, 10));
  await cluster.sleep("1s");
  for (const cancel of cancels) cancel();
  expect(ring).not.toHaveBeenCalled();
});

test("an error of its node's `stop` fails the test", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  vi.spyOn(node, "stop").mockRejectedValue(new Error("cannot stop"));
  const run = cluster.run(async () => {
    await cluster.kill(node);
    await cluster.sleep("1s");
  });
  await expect(run).rejects.toThrow("cannot stop");
});

test("a trial passes although a node is killed while it leaves", async () => {
  const faults = ["cluster a b c seed=1", "pause c", "leave c", "run 100ms", "kill c"];
  const report = await runTrial({}, faults.join("\n"));
  expect([report.phase, report.error]).toEqual(["check", undefined]);
});
