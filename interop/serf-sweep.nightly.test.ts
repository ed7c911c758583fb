/**
 * A sweep among real Serf agents, which serve as its control and its relays.
 * @see docs/protocols/lifeguard.md#sweeps
 */
import { once } from "node:events";
import net from "node:net";
import { createNode } from "hearsay";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../scripts/free-port.mjs";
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

test.skipIf(lacksSerf)(
  "a sweep spares a Serf agent that answers only over TCP",
  { timeout: 300_000 },
  async () => {
    const port = await freePort();
    const agent = await SerfAgent.start("serf", {}, "-profile=lan", `-advertise=127.0.0.1:${port}`);
    const forwarder = net.createServer((near) => {
      const far = net.connect(Number(agent.address.split(":")[1]), "127.0.0.1");
      near.on("error", () => far.destroy()).pipe(far);
      far.on("error", () => near.destroy()).pipe(near);
    });
    const nodes = Array.from({ length: 32 }, (_, i) => createNode({ name: `n${i}`, ...LOOPBACK }));
    onTestFinished(async () => {
      agent.kill();
      forwarder.close();
      await Promise.all(nodes.map((node) => node.stop()));
    });
    await once(forwarder.listen(port, "127.0.0.1"), "listening");
    for (const node of nodes) {
      node.on("trouble", () => {});
      await node.start();
      await node.join(`127.0.0.1:${port}`);
    }
    const survivors = nodes.slice(0, 2);
    const allCount = (count: number) => () =>
      survivors.every(
        (node) => node.members().filter(({ state }) => state !== "dead").length === count,
      );
    await until("all have joined", 90_000, allCount(nodes.length + 1));

    const swept = new Set<string>();
    for (const node of survivors) {
      node.on("suspect", ({ member, reason }) => {
        const isSweep = reason.type === "probeFailed" && reason.timeoutMs === reason.intervalMs;
        if (isSweep) swept.add(member.name);
      });
    }
    await Promise.all(nodes.slice(2).map((node) => node.stop()));
    await until("only the survivors and the agent are listed", 150_000, allCount(3));
    expect(swept.size).toBeGreaterThan(0);
    expect(swept).not.toContain("serf");
    expect(survivors.map((node) => node.member("serf")?.state)).toEqual(["alive", "alive"]);
  },
);
