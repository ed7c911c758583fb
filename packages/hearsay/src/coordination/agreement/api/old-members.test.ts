/** A node beside a member that advertises the capabilities of 0.2. `checks/promises` has real old builds. */
import { expect, onTestFinished, test, vi } from "vitest";
import { PeerTable } from "../../../core/composition/index.ts";
import { HAS_DIRECTORY } from "../../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";

/** Members whose name begins with "old" seem to lack the directory. */
function disguiseOldMembers(): void {
  const { understands } = PeerTable.prototype;
  const spy = vi.spyOn(PeerTable.prototype, "understands");
  spy.mockImplementation(function (this: PeerTable, peer, channel) {
    const isHidden =
      channel === HAS_DIRECTORY && this.has(peer) && this.nameOf(peer).startsWith("old");
    return !isHidden && understands.call(this, peer, channel);
  });
  onTestFinished(() => spy.mockRestore());
}

test("old members are reported once, and nodes without features are not", async () => {
  disguiseOldMembers();
  const cluster = new VirtualCluster();
  const troubles = troublesOf(await cluster.launch({ name: "a" }));
  await cluster.launch({ name: "bare", seeds: ["a"], topics: false, maps: false, requests: false });
  await cluster.sleep("3s");
  expect(troubles).toEqual([]);
  for (const name of ["old-1", "old-2"]) {
    await cluster.launch({ name, seeds: ["a"] });
    await cluster.sleep("3s");
  }
  expect(troubles).toEqual([expect.stringMatching(/^ERR_OLD_VERSION: .*old-1\. .*to 0\.5 first/u)]);
});

test("nothing acts while an old member is alive, and all resumes when it has gone", async () => {
  disguiseOldMembers();
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  const troubles = troublesOf(a);
  const [leased, plain] = [a.ring("leased", { policy: "majority" }), a.ring("plain")];
  const tokens: number[] = [];
  const job = a.single("report", ({ token }) => void tokens.push(token));
  await cluster.sleep("5s");
  expect([job.isHere, leased.isMine("k")]).toEqual([true, true]);

  const old = await cluster.launch({ name: "old", seeds: ["a"] });
  await cluster.sleep("1s");
  let isLocked = false;
  void a.lock("l", () => (isLocked = true), { policy: "majority" });
  await cluster.sleep("40s");
  const refusal = { code: "ERR_NO_OWNER", received: "olderMember" };
  expect(() => leased.owner("k")).toThrow(expect.objectContaining(refusal));
  await expect(cluster.run(() => a.map<number>("m").add("k"))).rejects.toMatchObject(refusal);
  expect(await cluster.run(() => plain.once("monday"))).toBe(false);
  expect([job.isHere, isLocked, plain.members]).toEqual([false, false, ["a", "old"]]);
  expect(troubles).toContainEqual(
    expect.stringMatching(/^ERR_HALTED: job report .*old must be upgraded/u),
  );

  await cluster.run(() => old.close());
  await cluster.sleep("3s");
  expect([job.isHere, isLocked, leased.isMine("k"), tokens.length]).toEqual([true, true, true, 2]);
  expect(tokens[1]).toBeGreaterThan(tokens[0] as number);
  expect(await cluster.run(() => plain.once("tuesday"))).toBe(true);
  expect(await cluster.run(() => a.map<number>("m").add("k"))).toBe(1);
});
