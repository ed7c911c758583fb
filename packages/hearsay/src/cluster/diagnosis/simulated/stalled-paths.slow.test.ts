import { expect, test } from "vitest";
import type { HearsayError } from "../../../core/kernel/index.ts";
import { diagnose } from "../api/index.ts";
import { around, between, way } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { CommonOptions } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const ENCRYPTED = { encryption: { keys: [btoa("k".repeat(16))] } };

async function form(names = "a b", options: CommonOptions = {}, latencyMs = 2) {
  const cluster = new VirtualCluster({ network: { latencyMs } });
  const reports: string[] = [];
  await cluster.form(names.split(" "), options, (node) => {
    node.handle("take", () => true);
    node.on("trouble", ({ error }) => {
      const { code, received } = error as HearsayError;
      if (code === "ERR_PATH_STALLED") reports.push(`${node.name} -> ${String(received)}`);
    });
  });
  const send = (from: string, to: string, bytes: number) =>
    cluster
      .node(from)
      .requestTo(to, "take", "x".repeat(bytes), { timeoutMs: 200_000 })
      .catch(() => false);
  const findings = async () => {
    const report = await cluster.run(() => cluster.node("a").examine());
    return diagnose({ reports: [report], silent: [] }).map(({ code }) => code);
  };
  await cluster.run(() => send("a", "b", 1));
  await cluster.sleep("3s");
  return { cluster, reports, send, findings };
}

test.each([
  ["between two nodes", "a b", {}, around("a"), 2],
  ["between continents, with encryption", "a b", ENCRYPTED, around("a"), 100],
  ["without UDP", "a b", { tcpOnly: true }, around("a"), 2],
  ["if a relay works", "a b c", {}, between(["a"], ["b"]), 2],
  ["if the relays stall too", "a b c d", {}, around("b"), 2],
])("a stalled path is reported within 30 s: %s", async (_, names, options, place, latencyMs) => {
  const { cluster, reports, send, findings } = await form(names, options, latencyMs);
  cluster.links.setBlackHole(1460, place);
  void send("a", "b", 4000);
  await cluster.until(() => reports.includes("a -> b"), { within: "30s" });
  expect(await findings()).toContain("path-stalled");
  cluster.calm();
  expect(await findings()).not.toContain("path-stalled");
});

test("a newcomer whose join stalls reports the path to its seed", async () => {
  const { cluster } = await form("a b c d", { tags: { text: "x".repeat(400) } });
  cluster.links.setBlackHole(1460);
  const node = cluster.createNode({ name: "e", seeds: ["a"] });
  const codes: string[] = [];
  node.on("trouble", ({ error }) => void codes.push((error as HearsayError).code));
  await cluster.run(() => Promise.all([node.start(), cluster.sleep("30s")]));
  expect(codes).toContain("ERR_PATH_STALLED");
});

test("a sender that still hears its peer reports the stall, once in a minute", async () => {
  const { cluster, reports, send } = await form();
  cluster.links.setBlackHole(1460, way(["a"], ["b"]));
  const answer = send("a", "b", 4000);
  for (let halves = 0; halves < 2; halves++) {
    for (let i = 0; i < 60; i++) {
      void send("b", "a", 1);
      await cluster.sleep(500);
    }
    expect(reports).toEqual(["a -> b"]);
  }
  cluster.calm();
  expect(await cluster.run(() => answer)).toBe(true);
});

test.each<[string, (cluster: VirtualCluster) => unknown]>([
  ["nothing else", () => {}],
  ["a slow link", ({ links }) => links.setBandwidth(8000)],
  ["heavy loss", ({ links }) => links.setLoss(0.4)],
  ["a flapping peer", (cluster) => cluster.flap("b", "1s", "2s")],
  ["a paused peer", (cluster) => cluster.pause("b", "20s")],
  ["a crashed peer", (cluster) => cluster.kill("b")],
  ["a slow peer", (cluster) => cluster.slow("b", 100)],
  ["a blocked event loop", (cluster) => cluster.stall("a", "1500ms", "1600ms")],
])("a silent link and %s are no stalled path", async (_, inject) => {
  const { cluster, reports, send, findings } = await form("a b", ENCRYPTED);
  cluster.links.silence();
  void send("a", "b", 20_000);
  await inject(cluster);
  await cluster.sleep("1m");
  expect(await findings()).not.toContain("path-stalled");
  expect(reports).toEqual([]);
});

test.each(["kill", "pause", "stop"])(
  "%s during the test of a path prevents the report",
  async (how) => {
    const { cluster, reports, send } = await form();
    cluster.links.setBlackHole(1460);
    void send("a", "b", 4000);
    await cluster.sleep("8s");
    if (how === "kill") await cluster.kill("b");
    else if (how === "pause") cluster.pause("b");
    else await cluster.run(() => cluster.node("a").stop());
    await cluster.sleep("30s");
    expect(reports).toEqual([]);
  },
);
