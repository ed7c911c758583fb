/**
 * Serf's events, queries and leaves in a mixed cluster of three Serf agents and three hearsay
 * nodes.
 */
import type { HearsayNode } from "hearsay";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { isNightly, promptly } from "../scripts/gate.mjs";
import { listed, MixedCluster } from "./test/mixed-cluster.ts";
import { lacksSerf, queryUntil } from "./test/serf.ts";
import type { SerfAgent } from "./test/serf.ts";
import { probing } from "./test/chance.ts";
import { until } from "./test/until.ts";

/**
 * Gossip can miss a member, which then gets the news with a state exchange. A Serf agent begins its first one after 30 to 60 s, and
 * the news may need two.
 */
const DELIVERY_MS = 100_000;

/** With the profile `local`, Serf sends each message only twice. */
const FLAGS = ["-profile=lan", "-event-handler=query:load=echo $SERF_SELF_NAME"];

describe.skipIf(lacksSerf)("Serf's layer beside serf agents", () => {
  const cluster = new MixedCluster();
  let theirs: SerfAgent[];
  let ours: HearsayNode[];
  const heard = new Map<string, string[]>();

  beforeAll(async () => {
    const first = await cluster.agent("serf-1", { role: "db" }, ...FLAGS);
    theirs = [first];
    for (const name of ["serf-2", "serf-3"]) {
      theirs.push(await cluster.agent(name, { role: "web" }, ...FLAGS, `-join=${first.address}`));
    }
    ours = [];
    for (const name of ["ours-1", "ours-2", "ours-3"]) {
      const node = await cluster.node(name, { seeds: [first.address], tags: { role: "web" } });
      ours.push(node);
      const names: string[] = [];
      heard.set(name, names);
      node.serf.on("event", (event) => names.push(event.name));
      node.serf.on("query", (query) => void query.respond(name));
    }
    const all = [...theirs, ...ours];
    await until("all list all", DELIVERY_MS, async () => {
      const views = await Promise.all(all.map(listed));
      return views.every((list) => list.filter((row) => row.endsWith(" alive")).length === 6);
    });
  });

  afterAll(() => cluster.end());

  test("every event reaches every member once, whoever sends it", async () => {
    const names: string[] = [];
    for (let i = 0; i < 5; i++) {
      const round = [...theirs, ...ours].map(({ name }) => `${name}.${i}`);
      names.push(...round);
      // All at the same moment, so some have the same Lamport time.
      await Promise.all([
        ...theirs.map((agent) => agent.event(`${agent.name}.${i}`)),
        ...ours.map((node) => node.serf.event(`${node.name}.${i}`, "payload")),
      ]);
    }
    const received = (): string[][] => [
      ...theirs.map((agent) => agent.userEvents),
      ...ours.map((node) => heard.get(node.name) ?? []),
    ];
    const ms = await until("all have all events", DELIVERY_MS, () => {
      return received().every((list) => list.length >= names.length);
    });
    console.log(`the last of ${names.length} events was everywhere after ${ms.toFixed(0)} ms`);
    await probing(ours, 2000);
    for (const list of received()) expect(list.toSorted()).toEqual(names.toSorted());
  });

  // Serf only gossips a query, and gossip can miss one of six members. It cannot miss the only other member.
  test("a query of theirs is answered by both sides, if its filters match", async () => {
    const pair = new MixedCluster();
    onTestFinished(() => pair.end());
    const agent = await pair.agent("serf", { role: "db" }, ...FLAGS);
    const node = await pair.node("ours", { seeds: [agent.address], tags: { role: "web" } });
    const asked: string[] = [];
    node.serf.on("query", (query) => {
      asked.push(query.name);
      void query.respond("ours");
    });
    await until("serf lists ours", DELIVERY_MS, async () => (await agent.members()).length === 2);
    const [ourAnswer, theirAnswer] = [
      "Response from 'ours': ours\n",
      "Response from 'serf': serf\n",
    ];
    await queryUntil(agent.rpc, ["load"], [ourAnswer, theirAnswer]);
    await queryUntil(agent.rpc, ["-tag=role=db", "by-tag"], ["Ack from 'serf'"]);
    await queryUntil(agent.rpc, ["-node=serf", "by-name"], ["Ack from 'serf'"]);
    await queryUntil(agent.rpc, ["-tag=role=web", "-node=ours", "matching"], [ourAnswer]);
    await probing([node], 1000);
    expect(asked).toEqual(["load", "matching"]);
  });

  // A hearsay node sends its query again, directly, to members that gossip has missed.
  test("a query of ours ends when all have answered", async () => {
    const query = ours[0]!.serf.query("load", "", { timeoutMs: promptly(10_000), acks: true });
    const startedAt = performance.now();
    const answers = await query.all();
    expect(answers.map(({ from }) => from).toSorted()).toHaveLength(6);
    expect(answers.every(({ from, text }) => text.trim() === from)).toBe(true);
    expect(query.unanswered).toEqual([]);
    expect(query.acks).toHaveLength(6);
    expect(performance.now() - startedAt).toBeLessThan(promptly(10_000) - 1000);
  });

  test("the filters of a query of ours choose members of both sides by name and by tag", async () => {
    const filter = { tags: { role: "^web$" }, nodes: ["ours-1", "ours-2", "serf-1", "serf-2"] };
    const answers = await ours[2]!.serf
      .query("load", "", { filter, timeoutMs: promptly(10_000) })
      .all();
    expect(answers.map(({ from }) => from).toSorted()).toEqual(["ours-1", "ours-2", "serf-2"]);
  });

  test("force-leave of a living node of ours is refuted", async () => {
    await theirs[0]!.forceLeave("ours-1");
    await probing(ours, 1000);
    for (const agent of theirs) {
      await until(`${agent.name} lists ours-1 alive`, DELIVERY_MS, async () => {
        return (await agent.member("ours-1"))?.status === "alive";
      });
    }
    await until(
      "ours-2 lists it alive",
      DELIVERY_MS,
      () => ours[1]!.member("ours-1")?.state === "alive",
    );
  });

  test("leaves read left on both sides", async () => {
    const [leaving] = ours.splice(2, 1);
    await leaving!.leave();
    await leaving!.stop();
    await theirs[2]!.leave();
    theirs.splice(2, 1);
    for (const member of [...theirs, ...ours]) {
      await until(`${member.name} lists both as left`, DELIVERY_MS, async () => {
        const rows = await listed(member);
        return rows.includes("ours-3 left") && rows.includes("serf-3 left");
      });
    }
    // If Serf's leave arrives after its death, the member is `failed` for a moment.
    if (isNightly)
      for (const agent of theirs) expect(agent.log).not.toContain("EventMemberFailed: ours-3");
  });

  test("force-leave of a dead member works from both sides", async () => {
    const [dead] = ours.splice(1, 1);
    await dead!.stop();
    theirs.splice(1, 1)[0]!.kill();
    const [agent, node] = [theirs[0]!, ours[0]!];
    const failed = async (name: string): Promise<boolean> => {
      const isDead = (await listed(node)).includes(`${name} dead`);
      return isDead && (await agent.member(name))?.status === "failed";
    };
    await until("both are found dead", 90_000, async () => {
      return (await failed("ours-2")) && (await failed("serf-2"));
    });
    await agent.forceLeave("ours-2");
    await node.forceLeave("serf-2");
    for (const member of [agent, node]) {
      await until(`${member.name} lists both as left`, DELIVERY_MS, async () => {
        const rows = await listed(member);
        return rows.includes("ours-2 left") && rows.includes("serf-2 left");
      });
    }
  });
});
