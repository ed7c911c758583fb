/** A node that ends names what it had to cut short. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { troublesOf } from "../test/troubles.ts";

const cutShort = (what: string) => expect.stringMatching(`^ERR_TIMEOUT: .* timed out.*${what}`);

test("a channel whose last value is not confirmed", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const troubles = troublesOf(a);
  const jobs = a.channel("jobs");
  b.channel("jobs");
  await cluster.until(() => jobs.members().length === 1);
  cluster.pause(b);
  await cluster.run(() => jobs.send("b", 1).then(() => a.stop()));
  expect(troubles).toContainEqual(cutShort('channel "jobs"'));
});

test("a channel whose receiver is stuck, after the flush deadline of close()", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const troubles = troublesOf(a);
  b.channel("jobs", { message: () => new Promise(() => {}) });
  await cluster.run(() => a.channel("jobs").send("b", 1));
  const before = cluster.now();
  await cluster.run(() => a.close());
  expect(cluster.now() - before).toBeGreaterThan(6000);
  expect(cluster.now() - before).toBeLessThan(8000);
  expect(troubles).toContainEqual(cutShort('channel "jobs"'));
});

test("publications that wait for the first join, which reject", async () => {
  const cluster = new VirtualCluster();
  cluster.pause(await cluster.launch({ name: "b" }));
  const a = await cluster.launch({ name: "a", seeds: ["b"] });
  const troubles = troublesOf(a);
  const published = a
    .topic("news")
    .publish(1)
    .catch((error: unknown) => error);
  await cluster.run(() => a.stop());
  expect(troubles).toContainEqual(cutShort('publications on "news"'));
  expect(await published).toMatchObject({ code: "ERR_STATE" });
});

test("a handler whose request arrives when the time for answers is over", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const troubles = troublesOf(a);
  for (const name of ["early", "late"]) a.handle(name, () => new Promise(() => {}));
  const ask = (name: string) => void b.requestTo("a", name).catch(() => {});
  await cluster.run(async () => {
    ask("early");
    await cluster.sleep("1s");
    cluster.links.setLatency(710);
    // Of 800 ms, the goodbye ends at 700, and the last answers at 725.
    ask("late");
    await a.close({ timeoutMs: 800 });
  });
  expect(troubles).toContainEqual(cutShort('handler "late"'));
});

test("a map that is being closed, without the second that its own close would wait", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const troubles = troublesOf(a);
  const flags = a.map("flags");
  b.map("flags");
  await cluster.run(() => flags.set("dark", true, { copies: 1 }));
  cluster.pause(b);
  const since = cluster.now();
  await cluster.run(() => Promise.all([flags.set("dark", false), flags.close(), a.stop()]));
  expect(cluster.now() - since).toBeLessThan(1000);
  expect(troubles).toEqual([expect.stringContaining('the latest writes to "flags"')]);
});
