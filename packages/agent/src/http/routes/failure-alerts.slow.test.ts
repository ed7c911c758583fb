/** The shipped alerts, evaluated by promtool on the metrics of simulated applications. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { HearsayNode, NodeOptions } from "hearsay";
import type { GossipNode, GossipOptions } from "hearsay/gossip";
import { around, VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { describe, expect, onTestFinished, test } from "vitest";
import { lacksProgram, sized } from "../../../../../scripts/gate.mjs";
import { PagedList } from "../../../../simulator/src/test/paged-list.ts";
import { EventCounts } from "./event-counts.ts";
import { gossipFamilies, nodeFamilies } from "./metrics.ts";
import type { Family } from "./metrics.ts";

const RULES = fileURLToPath(
  new URL("../../../../../deploy/prometheus/hearsay-alerts.yaml", import.meta.url),
);

const ROLLOUTS = [
  [9, "close"],
  [12, "stop"],
] as const;

const SPLIT = 'ALERTS{alertstate="firing",alertname="HearsayGossipSplit"}';

/** Scrapes once a minute, which is the default of Prometheus. */
class Monitor {
  readonly cluster = new VirtualCluster({ seed: 1 });
  readonly #nodes: HearsayNode[] = [];
  readonly #gossips: GossipNode[] = [];
  readonly #series = new Map<string, number[]>();
  readonly #expectations: object[] = [];
  #minute = 0;

  async launch(name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
    const seeds = options.database ? {} : { seeds: this.#nodes.map(({ address }) => address) };
    const node = await this.cluster.launch({ name, ...seeds, ...options });
    node.on("trouble", () => {});
    this.#nodes.push(node);
    await this.cluster.sleep("5s");
    return node;
  }

  async launchGossip(name: string, options: GossipOptions<[]>): Promise<GossipNode> {
    const gossip = this.cluster.createGossip({ name, ...options });
    gossip.on("trouble", () => {});
    gossip.map("users");
    this.#gossips.push(gossip);
    await this.cluster.run(() => gossip.start());
    return gossip;
  }

  /** Lets time pass. Exactly these alerts must fire then, and `verify` checks that. */
  async after(
    minutes: number,
    alerts: readonly string[],
    firing = 'ALERTS{alertstate="firing"}',
  ): Promise<void> {
    for (let i = 0; i < minutes; i++, this.#minute++) {
      await this.cluster.sleep(60_000);
      for (const node of this.#nodes) this.#scrape(node);
      for (const gossip of this.#gossips) {
        if (gossip.state !== "closed") this.#record(gossip.name, gossipFamilies(gossip));
      }
    }
    this.#expectations.push({
      expr: `group by (alertname) (${firing})`,
      eval_time: `${this.#minute - 1}m`,
      exp_samples: alerts.map((name) => ({ labels: `{alertname="Hearsay${name}"}`, value: 1 })),
    });
  }

  /** Returns the complaints of promtool. */
  verify(): string {
    const folder = mkdtempSync(join(tmpdir(), "hearsay-alerts-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const input = Array.from(this.#series, ([series, values]) => ({
      series,
      values: Array.from({ length: this.#minute }, (_, i) => values[i] ?? "stale").join(" "),
    }));
    const tests = [{ interval: "1m", input_series: input, promql_expr_test: this.#expectations }];
    const file = join(folder, "test.json");
    writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));
    const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", file], {
      encoding: "utf8",
    });
    return status === 0 ? "" : `status ${status}: ${stdout}${stderr}`;
  }

  #scrape(node: HearsayNode): void {
    const localHealth = node.explain(node.name)?.localHealth ?? 0;
    const figures = {
      stats: node.stats(),
      name: node.name,
      localHealth,
      events: new EventCounts(),
    };
    this.#record(node.name, nodeFamilies(figures));
  }

  #record(instance: string, families: readonly Family[]): void {
    for (const { name, samples } of families) {
      for (const { labels, value } of samples) {
        const pairs = Object.entries({ job: "app", instance, ...labels });
        const series = `${name}{${pairs.map(([key, text]) => `${key}="${text}"`).join(",")}}`;
        const values = this.#series.get(series) ?? [];
        values[this.#minute] = value;
        this.#series.set(series, values);
      }
    }
  }
}

/** Gossip nodes in three zones, whose list has pages and lags by 30 s. */
class Pods {
  readonly monitor = new Monitor();
  readonly #list: PagedList;
  readonly #options: GossipOptions<[]>;
  #count = 0;

  constructor(options: GossipOptions<[]> = {}) {
    this.#list = new PagedList(this.monitor.cluster, { pageSize: 8, lagMs: 30_000 });
    this.#options = options;
  }

  async add(count: number): Promise<GossipNode[]> {
    const added: GossipNode[] = [];
    while (added.length < count) {
      const [name, zone] = [`p${this.#count}`, `z${this.#count++ % 3}`];
      this.#list.add(name);
      added.push(
        await this.monitor.launchGossip(name, {
          zone,
          ...(!this.#options.seeds && { discovery: this.#list.provider }),
          ...this.#options,
        }),
      );
    }
    return added;
  }

  /** The address of a deleted pod is silent. */
  async delete(pods: readonly GossipNode[], how: "close" | "stop"): Promise<void> {
    const { cluster } = this.monitor;
    const remove = async (pod: GossipNode): Promise<void> => {
      await pod[how]();
      for (const protocol of ["tcp", "udp"] as const)
        cluster.links.block(protocol, around(pod.name));
      this.#list.remove(pod.name);
    };
    await cluster.run(() => Promise.all(pods.map(remove)));
  }
}

async function fill(node: HearsayNode, keys: number): Promise<void> {
  for (let i = 0; i < keys; i++) await node.map("users").set(`k${i}`, i, { copies: 0 });
}

describe.skipIf(lacksProgram("promtool", "prometheus"))("the alerts", () => {
  test("are not even pending in a healthy cluster", async () => {
    const monitor = new Monitor();
    const options = {
      database: new VirtualDatabase(monitor.cluster),
      maps: { limits: { maxEntries: 10 } },
    };
    for (const name of ["a", "b"]) {
      const node = await monitor.launch(name, options);
      node.map("orders", { durable: true });
      node.single("report", () => new Promise(() => {}));
      await monitor.cluster.run(() => fill(node, 7));
    }
    await monitor.after(3, [], "count_over_time(ALERTS[1h])");
    expect(monitor.verify()).toBe("");
  });

  test.each(["plumtree", "pushpull"] as const)(
    "fire for a gossip node only if it is isolated or has lost messages: %s",
    async (protocol) => {
      const monitor = new Monitor();
      const options = { protocol, discovery: "dns:app", repair: { maxCount: 16 } };
      const a = await monitor.launchGossip("a", options);
      await monitor.after(3, []);
      for (const name of ["b", "c"]) await monitor.launchGossip(name, options);
      await monitor.after(2, [], "count_over_time(ALERTS[1h])");
      monitor.cluster.partition(["a", "b"], ["c"]);
      await monitor.after(4, ["GossipIsolated"]);
      for (let i = 0; i < 40; i++) await monitor.cluster.run(() => a.topic("news").publish(i));
      await monitor.after(1, ["GossipIsolated"]);
      monitor.cluster.repair();
      await monitor.after(2, ["GossipMessagesLost"]);
      expect(monitor.verify()).toBe("");
    },
  );

  test.each([
    ["seeds", 6, undefined, { seeds: ["p0", "p1", "p2"] }],
    ["a router that answers", 6, 1, {}],
    ["a list with pages", 12, undefined, {}],
  ] as const)("fire while a zone is cut off: %s", async (_, count, unreachableMs, options) => {
    const pods = new Pods(options);
    const { monitor } = pods;
    const names = (await pods.add(count)).map(({ name }) => name);
    await monitor.after(3, []);
    const zone = names.filter((_name, i) => i % 3 === 2);
    monitor.cluster.links.answerUnreachable(() => unreachableMs);
    monitor.cluster.partition(
      zone,
      names.filter((name) => !zone.includes(name)),
    );
    await monitor.after(7, ["GossipSplit"], SPLIT);
    for (let i = 0; i < 12; i++) await monitor.after(1, ["GossipSplit"], SPLIT);
    monitor.cluster.repair();
    await monitor.after(3, []);
    expect(monitor.verify()).toBe("");
  });

  test.each(ROLLOUTS.slice(0, sized(1, 2)))(
    "do not fire for a deployment or a scale-down of %d pods that %s",
    async (count, how) => {
      const pods = new Pods();
      const [old, fresh] = [await pods.add(count), [] as GossipNode[]];
      await pods.monitor.after(3, []);
      while (old.length > 0) {
        fresh.push(...(await pods.add(3)));
        await pods.monitor.after(1, []);
        await pods.delete(old.splice(0, 3), how);
      }
      await pods.monitor.after(6, []);
      await pods.delete(fresh.slice(3), how);
      await pods.monitor.after(8, [], `count_over_time(${SPLIT}[1h])`);
      expect(pods.monitor.verify()).toBe("");
    },
  );

  test("do not fire for seeds that have closed, although they stay listed and silent", async () => {
    const pods = new Pods({ seeds: ["p0", "p1", "p2"] });
    const all = await pods.add(9);
    await pods.monitor.after(2, []);
    await pods.delete(all.slice(1, 4), "close");
    await pods.monitor.after(8, [], "count_over_time(ALERTS[1h])");
    expect(pods.monitor.verify()).toBe("");
  });

  test("fire while a job keeps failing", async () => {
    const monitor = new Monitor();
    let isBroken = true;
    (await monitor.launch("a")).single("report", () => {
      if (isBroken) throw new Error("no such table");
      return new Promise(() => {});
    });
    await monitor.after(2, ["JobFailing"]);
    isBroken = false;
    await monitor.after(3, []);
    expect(monitor.verify()).toBe("");
  });

  test.each([
    ["isDown", true],
    ["isPaused", false],
  ] as const)("fire while the database %s (durable map: %s)", async (fault, durable) => {
    const monitor = new Monitor();
    const database = new VirtualDatabase(monitor.cluster);
    (await monitor.launch("a", { database })).map("orders", { durable });
    await monitor.after(1, []);
    database[fault] = true;
    await monitor.after(3, ["DatabaseFailing"]);
    if (durable) await monitor.after(3, ["DatabaseFailing", "ReplicaBehind"]);
    database.mend();
    await monitor.after(1, []);
    expect(monitor.verify()).toBe("");
  });

  test("fire while a map is 80% full", async () => {
    const monitor = new Monitor();
    const node = await monitor.launch("a", { maps: { limits: { maxEntries: 10 } } });
    await monitor.cluster.run(() => fill(node, 8));
    await monitor.after(3, ["NearlyFull"]);
    await monitor.cluster.run(() => node.map("users").delete("k0"));
    await monitor.after(1, []);
    expect(monitor.verify()).toBe("");
  });

  test("fire while a replica has no room for the writes of others", async () => {
    const monitor = new Monitor();
    const node = await monitor.launch("a");
    const small = await monitor.launch("b", { maps: { limits: { maxEntries: 10 } } });
    small.map("users");
    await monitor.cluster.run(() => fill(node, 30));
    await monitor.after(6, ["NearlyFull", "ReplicaBehind"]);
    expect(small.map("users").size).toBeLessThan(30);
    await monitor.cluster.run(() => node.map("users").clear());
    await monitor.after(1, []);
    expect(monitor.verify()).toBe("");
  });

  test("fire while a member is degraded", async () => {
    const monitor = new Monitor();
    for (const name of ["a", "b", "c"]) await monitor.launch(name);
    monitor.cluster.stall("c", "500ms", "1s");
    await monitor.after(
      7,
      ["MemberDegraded"],
      'ALERTS{alertstate="firing",alertname!="HearsayMachineSlow"}',
    );
    monitor.cluster.calm();
    await monitor.after(4, []);
    expect(monitor.verify()).toBe("");
  });
});
