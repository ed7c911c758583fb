/** The faults of hosts, as programs and trials get them. world/host-faults.test.ts has the details. */
import { expect, test } from "vitest";
import { planTrial } from "../campaign/trial-plan.ts";
import { runTrial } from "../campaign/trial.ts";
import { around } from "../network/place.ts";
import { scenario } from "../scenario/scenario-builder.ts";
import { VirtualCluster } from "./virtual-cluster.ts";

/** Each fault has its command, and the reason for which a join of `b` fails a second later. */
const FAULTS: readonly [string, string, (cluster: VirtualCluster) => unknown][] = [
  ["kill b", "refused", (cluster) => cluster.kill("b")],
  ["vanish b", "timedOut", (cluster) => cluster.vanish("b")],
  ["proxy b down 1m", "refused", (cluster) => cluster.restartProxy("b", "1m")],
  ["reject icmp b", "refused", (cluster) => cluster.links.reject("icmp", around("b"))],
  [
    "pause b with full-queue",
    "timedOut",
    (cluster) => cluster.pause("b", "1m", { fullAcceptQueue: true }),
  ],
];

test.each(FAULTS)("after %s, a join is %s, and the cluster recovers", async (line, why, inject) => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"]);
    await inject(cluster);
    await cluster.sleep("1s");
    await expect(a.join("b")).rejects.toThrow(why);
    cluster.calm();
    if (cluster.nodes.length === 1) await cluster.restart("b");
    await a.join("b");
  });
  const report = await runTrial({}, `cluster a b\n${line}\nrun 1s`);
  expect([report.phase, report.error]).toEqual(["check", undefined]);
});

test("a vanished address refuses dials for the given time", async () => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a", "b"]);
  await cluster.vanish("b", "2s");
  await cluster.sleep("1s");
  await expect(cluster.run(() => a.join("b"))).rejects.toThrow("refused");
});

test("a scenario injects the faults", () => {
  const faults = scenario()
    .cluster("a b c d")
    .vanish("d")
    .proxy("b", "2s")
    .pause("c", "1s", { fullAcceptQueue: true });
  expect(String(faults)).toContain("vanish d\nproxy b down 2s\npause c for 1s with full-queue\n");
  const { world } = faults.play().cluster;
  expect([world.isAlive("d"), world.isPaused("c")]).toEqual([false, true]);
});

test.each([
  ["vanish", /^vanish n\d$/mu],
  ["reject", /^reject (?:reset|icmp) n\d/mu],
  ["proxy", /^proxy n\d down \d+ms$/mu],
  ["fullAcceptQueue", /^pause n\d for \d+ms with full-queue$/mu],
])("a campaign draws %s only if it is named", (name, line) => {
  expect(planTrial(1, { faults: [name] })).toMatch(line);
  expect(Array.from({ length: 60 }, (_, seed) => planTrial(seed)).join("")).not.toMatch(line);
});

test.each<[string, (links: VirtualCluster["links"]) => void]>([
  ["a place instead of a protocol", (links) => links.unblock(around("a") as never)],
  ["an unknown protocol", (links) => links.block("quic" as never)],
  ["a name instead of a place", (links) => links.reject("reset", "a" as never)],
])("%s is refused", async (_, mistake) => {
  await using cluster = new VirtualCluster();
  await cluster.run(() => cluster.form(["a"]));
  expect(() => mistake(cluster.links)).toThrow(expect.objectContaining({ code: "ERR_OPTION" }));
});
