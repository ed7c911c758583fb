/**
 * A hearsay node among real Serf agents: membership. `serf-layer.test.ts` has events, queries and leaves.
 */
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { LOOPBACK, isNightly } from "../scripts/gate.mjs";
import { lists } from "./test/mixed-cluster.ts";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { probing } from "./test/chance.ts";
import { TellingProcess } from "./test/telling-process.ts";
import { until } from "./test/until.ts";

/**
 * The longest time from a kill until all five members see `failed`: a round of probes (2n - 1
 * intervals), the probe itself, memberlist's longest suspicion (4 · 6 · 1 s, without
 * confirmations), and gossip.
 */
const DETECTION_MS = (2 * 5 - 1) * 1000 + 1000 + 24_000 + 2000;

/**
 * Gossip can miss a member. Serf's `local` profile sends each piece of news in two packets, to two
 * of the three others; the chance that no sender picks a certain member is 1/27. Of 45 joins, 2
 * only arrived with the next state exchange, after 8 and 14 s. With `lan`, four packets each, all
 * arrived by gossip. The bound allows for three state exchanges, one every 15 s.
 */
const PROFILE = "-profile=lan";
const DELIVERY_MS = 45_000;

describe.skipIf(lacksSerf)("beside serf agents", () => {
  let first: SerfAgent;
  let second: SerfAgent;
  let ours: HearsayNode;
  let process: TellingProcess;
  const events: string[] = [];

  beforeAll(async () => {
    first = await SerfAgent.start("serf-1", { role: "db", dc: "east" }, PROFILE);
    second = await SerfAgent.start("serf-2", { role: "web" }, PROFILE);
    ours = createNode({
      name: "ours-1",
      ...LOOPBACK,
      tags: { role: "cache", zone: "b" },
    });
    for (const type of ["join", "suspect", "alive", "update", "leave", "fail"] as const) {
      ours.on(type, ({ member }) => events.push(`${type} ${member.name}`));
    }
    await ours.start();
  });

  afterAll(async () => {
    process?.kill("SIGKILL");
    first?.kill();
    second?.kill();
    await ours?.stop();
  });

  test("ours joins theirs: both list each other alive, with tags", async () => {
    await ours.join(first.address);
    expect(ours.member("serf-1")).toMatchObject({ state: "alive", address: first.address });
    expect(Object.fromEntries(ours.member("serf-1")?.tags ?? [])).toEqual({
      role: "db",
      dc: "east",
    });
    await until(
      "serf-1 lists ours",
      5000,
      async () => (await first.member("ours-1"))?.status === "alive",
    );
    expect(await first.member("ours-1")).toMatchObject({
      addr: ours.address,
      tags: { role: "cache", zone: "b" },
    });
  });

  test("theirs joins ours: the whole cluster knows it", async () => {
    await second.join(ours.address);
    await until("ours lists serf-2", 5000, () => ours.member("serf-2")?.state === "alive");
    await until(
      "serf-1 lists serf-2",
      5000,
      async () => (await first.member("serf-2"))?.status === "alive",
    );
    await until(
      "serf-2 lists ours",
      5000,
      async () => (await second.member("ours-1"))?.status === "alive",
    );
  });

  test("ours joins ours through theirs", async () => {
    process = new TellingProcess("ours-2", {
      seeds: [second.address],
      tags: { role: "worker" },
    });
    await process.shows("started");
    await until("ours-1 lists ours-2", 5000, () => ours.member("ours-2")?.state === "alive");
    await until(
      "serf-1 lists ours-2",
      5000,
      async () => (await first.member("ours-2"))?.status === "alive",
    );
  });

  test("a change of tags on our side is seen by both of theirs", async () => {
    await ours.setTags({ role: "cache", zone: "c" });
    for (const agent of [first, second]) {
      await until(`${agent.name} sees the new tags`, DELIVERY_MS, async () => {
        return (await agent.member("ours-1"))?.tags["zone"] === "c";
      });
    }
  });

  test("a change of tags on their side is seen by ours: set, replaced and taken away", async () => {
    await first.setTag("role", "archive");
    await first.setTag("disk", "ssd");
    await first.deleteTag("dc");
    const changed = { role: "archive", disk: "ssd" };
    const reported = (): Record<string, string> =>
      Object.fromEntries(ours.member("serf-1")?.tags ?? []);
    await until("ours-1 sees the new tags", DELIVERY_MS, () => {
      return "disk" in reported() && !("dc" in reported());
    });
    expect(reported()).toEqual(changed);
    expect(events).toContain("update serf-1");
    await until("so does serf-2", DELIVERY_MS, async () => {
      return (await second.member("serf-1"))?.tags["dc"] === undefined;
    });
  });

  test("probes are answered, and in a quarter of a minute nobody is suspected", async () => {
    for (const { name } of [first, second])
      await until(`${name} answers`, 5000, () => ours.ping(name).then(() => true));
    await probing([ours], 15_000);
    await lists(first, ["ours-1 alive", "ours-2 alive", "serf-1 alive", "serf-2 alive"]);
    if (isNightly)
      expect(events.filter((event) => /^(suspect|fail|leave)/.test(event))).toEqual([]);
    expect([...first.alarms, ...second.alarms]).toEqual([]);
  });

  test("kill -9 of ours is found out by theirs", async () => {
    process.kill("SIGKILL");
    const ms = await until("serf-1 sees ours-2 failed", DETECTION_MS, async () => {
      return (await first.member("ours-2"))?.status === "failed";
    });
    console.log(`serf-1 saw ours-2 failed after ${(ms / 1000).toFixed(1)} s`);
    await until(
      "ours-1 sees ours-2 dead",
      DETECTION_MS,
      () => ours.member("ours-2")?.state === "dead",
    );
  });

  test("a graceful leave of theirs reads left at ours", async () => {
    const third = await SerfAgent.start("serf-3", {}, PROFILE, `-join=${first.address}`);
    await until("ours lists serf-3", DELIVERY_MS, () => ours.member("serf-3")?.state === "alive");
    await third.leave();
    await until(
      "ours sees serf-3 left",
      DELIVERY_MS,
      () => ours.member("serf-3")?.state === "left",
    );
    expect(events).toContain("leave serf-3");
    third.kill();
  });

  test("kill -9 of theirs is found out by ours", async () => {
    second.kill("SIGKILL");
    const ms = await until(
      "ours-1 sees serf-2 dead",
      DETECTION_MS,
      () => ours.member("serf-2")?.state === "dead",
    );
    console.log(`ours-1 saw serf-2 dead after ${(ms / 1000).toFixed(1)} s`);
    expect(events).toContain("fail serf-2");
    await until(
      "serf-1 sees serf-2 failed",
      DETECTION_MS,
      async () => (await first.member("serf-2"))?.status === "failed",
    );
  });
});
