/** An operator whose alert fires runs the doctor on an agent, which has neither the application's database nor its maps. */
import { readFileSync } from "node:fs";
import { diagnose } from "hearsay";
import type { Finding, FindingCode, HearsayNode, NodeOptions } from "hearsay";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { reportFrom, reportSchema } from "../../answers/report.ts";

const RULES = readFileSync(
  new URL("../../../../../deploy/prometheus/hearsay-alerts.yaml", import.meta.url),
  "utf8",
);
/** The doctor needs a member list, so it has no findings for gossip nodes. */
const ALERTS = Array.from(
  RULES.matchAll(/- alert: (?!HearsayGossip)(\w+)/gu),
  ([, name]) => name as string,
);

class Scene {
  readonly cluster = new VirtualCluster({ seed: 1 });
  readonly database = new VirtualDatabase(this.cluster);
  readonly troubles: string[] = [];
  /** The agents that the doctor asks. */
  readonly asked = ["agent"];

  async launch(name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
    const seeds = name === "agent" ? [] : ["agent"];
    const node = await this.cluster.launch({ name, seeds, ...options });
    node.on("trouble", ({ error }) => void this.troubles.push(error.message));
    await this.cluster.sleep("5s");
    return node;
  }

  /** Lets time pass, with a scrape every 30 s. */
  async findingsAfter(seconds: number): Promise<readonly Finding[]> {
    const { cluster } = this;
    for (let second = 0; second < seconds; second += 30) {
      await cluster.sleep("30s");
      for (const node of cluster.nodes) node.stats();
    }
    const examinations = () => Promise.all(this.asked.map((name) => cluster.node(name).examine()));
    const reports = (await cluster.run(examinations)).map((report) => {
      return reportFrom(reportSchema.parse(JSON.parse(JSON.stringify(report))));
    });
    return diagnose({ reports, silent: [] });
  }
}

async function newScene(): Promise<Scene> {
  const scene = new Scene();
  await scene.launch("agent");
  return scene;
}

async function fill({ cluster }: Scene, node: HearsayNode, keys: number): Promise<void> {
  await cluster.run(async () => {
    for (let i = 0; i < keys; i++) await node.map("users").set(`k${i}`, i, { copies: 0 });
  });
}

async function launchThree(scene: Scene): Promise<void> {
  for (const name of ["a", "b", "c"]) await scene.launch(name);
}

function failJob(node: HearsayNode): void {
  node.single("report", () => Promise.reject(new Error("no such table")), { policy: "all" });
}

const SMALL = { maps: { limits: { maxEntries: 10 } } };

const FAULTS: Record<string, readonly [FindingCode, (scene: Scene) => Promise<unknown>]> = {
  HearsayMemberDead: [
    "member-dead",
    (scene) => launchThree(scene).then(() => scene.cluster.kill("c")),
  ],
  HearsayClusterSplit: [
    "cluster-split",
    async (scene) => {
      await launchThree(scene);
      scene.cluster.partition(["agent", "a"], ["b", "c"]);
      scene.asked.push("b");
    },
  ],
  HearsayClusterNotFormed: [
    "join-failed",
    (scene) => scene.launch("a", { seeds: [] }).then(() => scene.asked.push("a")),
  ],
  HearsayAgentAlone: [
    "node-alone",
    (scene) => launchThree(scene).then(() => scene.cluster.partition(["agent"], ["a", "b", "c"])),
  ],
  HearsayHalted: [
    "ring-halted",
    async (scene) => {
      for (const name of "abc") (await scene.launch(name)).ring("orders", { policy: "majority" });
      await scene.cluster.sleep("10s");
      await Promise.all(["b", "c"].map((name) => scene.cluster.kill(name)));
    },
  ],
  HearsayWrongKey: [
    "key-differs",
    (scene) => scene.launch("a", { encryption: { keys: [btoa("k".repeat(16))] } }),
  ],
  HearsaySnapshotsFail: [
    "snapshots-fail",
    async (scene) => {
      const snapshots = {
        maps: () => Promise.resolve([]),
        read: () => Promise.resolve(undefined),
        write: () => Promise.reject(new Error("ENOSPC")),
      };
      await fill(scene, await scene.launch("a", { maps: { snapshots } }), 1);
    },
  ],
  HearsayMachineSlow: [
    "member-slow",
    async (scene) => {
      for (const name of "abc") await scene.launch(name, { degradation: false });
      scene.cluster.stall("c", "1500ms", "1600ms");
    },
  ],
  HearsayMessagesDropped: [
    "messages-dropped",
    async (scene) => {
      const node = await scene.launch("a", {
        composition: { queue: { maxMessages: 4, maxBytes: 4096 } },
      });
      for (let i = 0; i < 10; i++) node.broadcast(Uint8Array.of(i));
    },
  ],
  HearsayJobFailing: ["job-failing", (scene) => scene.launch("a").then(failJob)],
  HearsayDatabaseFailing: [
    "database-failing",
    async (scene) => {
      await scene.launch("a", { database: scene.database });
      scene.database.isPaused = true;
    },
  ],
  HearsayNearlyFull: [
    "nearly-full",
    async (scene) => fill(scene, await scene.launch("a", SMALL), 8),
  ],
  HearsayReplicaBehind: [
    "replica-behind",
    async (scene) => {
      (await scene.launch("a", SMALL)).map("users");
      await fill(scene, await scene.launch("b"), 30);
    },
  ],
  HearsayMemberDegraded: [
    "member-degraded",
    (scene) => launchThree(scene).then(() => scene.cluster.stall("c", "500ms", "1s")),
  ],
};

test.each(ALERTS)("the alert %s has a finding", async (alert) => {
  expect(Object.keys(FAULTS)).toContain(alert);
  const [code, cause] = FAULTS[alert] as (typeof FAULTS)[string];
  const scene = await newScene();
  await cause(scene);
  const problems = (await scene.findingsAfter(150)).filter(({ isNote }) => !isNote);
  expect(problems.map((finding) => finding.code)).toContain(code);
});

test("a database outage comes first, no message calls the database an arbiter, and all findings end with it", async () => {
  const scene = await newScene();
  const { cluster, database } = scene;
  for (const name of ["a", "b"]) {
    const node = await scene.launch(name, { database });
    node.map("orders", { durable: true });
    node.single("billing", () => new Promise(() => {}));
  }
  expect(await scene.findingsAfter(30)).toEqual([]);
  database.isDown = true;
  const findings = await scene.findingsAfter(60);
  expect(findings.map(({ code }) => code)).toEqual([
    "database-failing",
    "ring-halted",
    "replica-behind",
  ]);
  expect(findings[0]?.about).toEqual(["a", "b"]);
  const lock = cluster.run(() => cluster.node("a").lock("x", () => {}, { timeoutMs: 1000 }));
  const messages = JSON.stringify([findings, scene.troubles, await lock.catch(String)]);
  expect(messages).toContain("No lease is renewed until the database works again");
  expect(messages).not.toMatch(/arbiter/iu);
  database.mend();
  expect(await scene.findingsAfter(60)).toEqual([]);
});

test("a database that fails only for leases is failing too", async () => {
  const scene = await newScene();
  let isLocked = false;
  const connect = (cluster?: string) => {
    const services = scene.database.connect(cluster);
    const swap: typeof services.arbiter.swap = (...args) =>
      isLocked ? Promise.reject(new Error("locked")) : services.arbiter.swap(...args);
    return { ...services, arbiter: { ...services.arbiter, swap } };
  };
  const node = await scene.launch("a", { database: { name: "locked", connect } });
  node.single("billing", () => new Promise(() => {}));
  isLocked = true;
  expect((await scene.findingsAfter(30))[0]).toMatchObject({ code: "database-failing" });
  expect(node.stats().isDatabaseFailing).toBe(true);
});

test("a map that is loading has a finding only after a minute", async () => {
  const scene = await newScene();
  const node = await scene.launch("a", { database: scene.database });
  scene.database.isPaused = true;
  node.map("orders", { durable: true });
  const sentences = async (seconds: number) => JSON.stringify(await scene.findingsAfter(seconds));
  expect(await sentences(0)).not.toContain("loading");
  expect(await sentences(60)).toContain("orders on a has been loading");
});

test("dropped messages are a note if their time is unknown, and are forgotten after ten minutes", async () => {
  const scene = await newScene();
  await FAULTS["HearsayMessagesDropped"]?.[1](scene);
  await scene.cluster.sleep("11m");
  expect(await scene.findingsAfter(0)).toMatchObject([{ code: "messages-dropped", isNote: true }]);
  await scene.cluster.sleep("11m");
  expect(await scene.findingsAfter(0)).toEqual([]);
});
