/**
 * A sweep among real Serf agents, which serve as its control and its relays.
 * @see docs/protocols/lifeguard.md#sweeps
 */
import { createNode } from "hearsay";
import { expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../scripts/gate.mjs";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { until } from "./test/until.ts";

const LOST = 60;

test.skipIf(lacksSerf)(
  "a node and two Serf agents that survive a mass loss agree on it, and keep each other",
  { timeout: 300_000 },
  async () => {
    const agents = await Promise.all(
      ["serf-1", "serf-2"].map((name) => SerfAgent.start(name, {}, "-profile=lan")),
    );
    const names = ["survivor", ...Array.from({ length: LOST }, (_, i) => `lost-${i}`)];
    const [survivor, ...lost] = names.map((name) => createNode({ name, ...LOOPBACK }));
    const nodes = [survivor!, ...lost];
    onTestFinished(async () => {
      for (const agent of agents) agent.kill();
      await Promise.all(nodes.map((node) => node.stop()));
    });
    for (const node of nodes) {
      await node.start();
      await node.join(agents.map(({ address }) => address));
    }
    const allCountAlive = async (count: number) => {
      const theirs = await Promise.all(agents.map((agent) => agent.members()));
      const ours = survivor!.members().filter(({ state }) => state !== "dead");
      const lists = [ours, ...theirs.map((all) => all.filter(({ status }) => status === "alive"))];
      return lists.every(({ length }) => length === count);
    };
    await until("all have joined", 90_000, () => allCountAlive(LOST + 3));

    const dead: string[] = [];
    const sweptThrough = new Set<string>();
    survivor!.on("fail", ({ member }) => dead.push(member.name));
    survivor!.on("suspect", ({ reason }) => {
      if (reason.type !== "probeFailed" || reason.nacksExpected > 0) return;
      for (const relay of reason.relays) sweptThrough.add(relay);
    });
    await Promise.all(lost.map((node) => node.stop()));
    await until("the three survivors list only each other", 150_000, () => allCountAlive(3));
    expect(dead.toSorted()).toEqual(names.slice(1).toSorted());
    expect([...sweptThrough].toSorted()).toEqual(["serf-1", "serf-2"]);
  },
);
