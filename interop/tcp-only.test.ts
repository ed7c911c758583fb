/**
 * Clusters without UDP: hearsay nodes behind a firewall that drops it, and nodes without a UDP port
 * beside Serf agents, which reach them only by TCP pings and state exchanges.
 */
import { afterEach, describe, expect, test } from "vitest";
import { isNightly } from "../scripts/gate.mjs";
import { listed, MixedCluster } from "./test/mixed-cluster.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { lacksSerf } from "./test/serf.ts";
import { TellingProcess } from "./test/telling-process.ts";
import { probing } from "./test/chance.ts";
import { until } from "./test/until.ts";

const NAMES = ["a", "b", "c", "d"];

test.skipIf(lacksNamespaces)(
  "four that speak TCP alone are a cluster where all UDP is dropped, and none was sent",
  async () => {
    const network = new Namespaces(NAMES.length);
    const running: TellingProcess[] = [];
    try {
      network.rules("ip protocol udp counter drop");
      const seeds = [`${network.address(0)}:7946`];
      for (const [at, name] of NAMES.entries()) {
        const options = { bind: `${network.address(at)}:7946`, seeds, tcpOnly: true };
        running.push(new TellingProcess(name, options, network.within(at)));
      }
      const [a, b, c, d] = running as [
        TellingProcess,
        TellingProcess,
        TellingProcess,
        TellingProcess,
      ];
      const allSee = (names: string, ...nodes: TellingProcess[]): Promise<number> => {
        return until(`all see ${names}`, 20_000, async () => {
          const seen = await Promise.all(nodes.map((node) => node.look()));
          return seen.every(({ about }) => about === names);
        });
      };
      await allSee("a b c d", a, b, c, d);
      d.kill("SIGKILL");
      await allSee("a b c", a, b, c);
      for (const node of [a, b, c]) {
        const accused = new Set(node.accusations().map(({ about }) => about));
        expect(accused).toContain("d");
        if (isNightly) expect(accused).toEqual(new Set(["d"]));
      }
      expect(network.counted()).toBe(0);
    } finally {
      for (const node of running) node.kill("SIGKILL");
      network.remove();
    }
  },
);

describe("nodes without UDP beside Serf agents", () => {
  const cluster = new MixedCluster();

  afterEach(() => cluster.end());

  test.skipIf(lacksSerf)(
    "all agree; tags go both ways; nobody is suspected; a leave and a death are told",
    async () => {
      // News comes by state exchanges, of which this profile has twice as many.
      const start = (name: string) => cluster.agent(name, {}, "-profile=local");
      const serfs = [await start("s1"), await start("s2")] as const;
      const [s1, s2] = serfs;
      await s2.join(s1.address);
      const ours = [
        await cluster.node("a", { tcpOnly: true, seeds: [s1.address] }),
        await cluster.node("b", { tcpOnly: true, seeds: [s1.address] }),
      ] as const;
      const [a, b] = ours;
      const allSee = (
        expected: string[],
        ...members: Parameters<typeof listed>
      ): Promise<number> => {
        return until(`all see ${expected.join(", ")}`, 20_000, async () => {
          const seen = await Promise.all(members.map((member) => listed(member)));
          return seen.every((list) => list.join() === expected.join());
        });
      };
      const together = ["a alive", "b alive", "s1 alive", "s2 alive"];
      for (const member of [...serfs, ...ours]) await allSee(together, member);
      const accused: string[] = [];
      for (const node of ours) {
        node.on("suspect", ({ member }) => accused.push(`${node.name} ${member.name}`));
      }
      await s2.setTag("role", "db");
      await a.setTags({ role: "web" });
      for (const node of ours) {
        const reported = (): boolean => node.member("s2")?.tags.get("role") === "db";
        await until(`${node.name} hears of Serf's tag`, 10_000, reported);
      }
      for (const agent of serfs) {
        const reported = async (): Promise<boolean> => {
          return (await agent.member("a"))?.tags["role"] === "web";
        };
        await until(`${agent.name} hears of our tag`, 10_000, reported);
      }
      await until("s1 answers a ping", 0, async () => (await a.ping("s1")).rttMs > 0);
      // Long enough for every member to be probed by every other, several times.
      await probing(ours, 8000);
      for (const member of [...serfs, ...ours]) await allSee(together, member);
      // Serf gives its TCP ping 800 ms. If this process gets no CPU for that long, Serf suspects
      // one of our nodes, and the other node adopts the suspicion. Serf's log shows that case.
      const missed = serfs.flatMap(({ log }) => log.match(/.*(?:fallback ping|Suspect).*/gu) ?? []);
      if (isNightly) expect(accused, `Serf's failed probes: [${missed.join("\n")}]`).toEqual([]);
      await b.leave();
      // A leave reaches all at once, without a suspicion.
      const after = (state: string): string[] => ["a alive", `b ${state}`, "s1 alive", "s2 alive"];
      await allSee(after("left"), a);
      for (const member of serfs) await allSee(after("left"), member);
      await b.stop();
      if (isNightly) for (const { log } of serfs) expect(log).not.toMatch(/Suspect/iu);
      s2.kill();
      // No gossip confirms the suspicion, so it takes its longest time, 18 s here.
      await until("a finds out", 30_000, () => a.member("s2")?.state === "dead");
    },
  );
});
