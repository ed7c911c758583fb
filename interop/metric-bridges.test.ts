/** What the documented alerts and prom-client's aggregation read from the bridges. */
import { readFileSync } from "node:fs";
import { observeMetrics, registerMetrics } from "@hearsay/agent/handler";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { createGossip } from "hearsay/gossip";
import * as prom from "prom-client";
import { expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../scripts/gate.mjs";

class Reader extends MetricReader {
  protected async onForceFlush() {}
  protected async onShutdown() {}
}

function observedNode(name: string, seed?: HearsayNode) {
  const node = createNode({ ...LOOPBACK, name, seeds: seed ? [seed.address] : [] });
  onTestFinished(() => node.stop());
  const [registry, reader] = [new prom.Registry(), new Reader()];
  registerMetrics(node, prom, registry);
  observeMetrics(node, new MeterProvider({ readers: [reader] }).getMeter("hearsay"));
  return { node, registry, reader };
}

test("the bridges have each metric that an alert reads", () => {
  const alerts = new URL("../deploy/prometheus/hearsay-alerts.yaml", import.meta.url);
  const names = readFileSync(alerts, "utf8").match(/hearsay_\w+/gu) ?? [];
  const { registry } = observedNode("a");
  expect(names).toContain("hearsay_halt_seconds");
  const ofGossip = new prom.Registry();
  registerMetrics(createGossip({ secret: false }), prom, ofGossip);
  const registryOf = (name: string) => (name.startsWith("hearsay_gossip_") ? ofGossip : registry);
  expect(names.filter((name) => registryOf(name).getSingleMetric(name) === undefined)).toEqual([]);
});

test("both bridges show a halt while it lasts", async () => {
  const { node, registry, reader } = observedNode("a");
  const haltsIn: Record<string, () => Promise<unknown>> = {
    prom: async () => (await registry.getSingleMetric("hearsay_halt_seconds")?.get())?.values,
    otel: async () => {
      const [scope] = (await reader.collect()).resourceMetrics.scopeMetrics;
      const gauge = scope?.metrics.find(({ descriptor }) => descriptor.name.includes("halt_sec"));
      const points = gauge?.dataPoints.map(({ attributes: labels, value }) => ({ labels, value }));
      return points?.filter(({ value }) => value !== 0) ?? [];
    },
  };
  const ring = { policy: { quorum: 2 } };
  node.ring("orders", ring);
  await node.start();
  const halt = { labels: { kind: "ring", name: "orders" } };
  for (const read of Object.values(haltsIn))
    await expect.poll(read, { timeout: 120_000 }).toMatchObject([halt]);
  const other = observedNode("b", node).node;
  other.ring("orders", ring);
  await other.start();
  for (const read of Object.values(haltsIn)) await expect.poll(read).toEqual([]);
});

test("the aggregate of three workers has three members, and the sum of their counters", async () => {
  const first = observedNode("a");
  await first.node.start();
  const workers = [first, observedNode("b", first.node), observedNode("c", first.node)];
  await Promise.all(workers.slice(1).map(({ node }) => node.start()));
  for (const { node } of workers) {
    await expect.poll(() => node.stats().members.alive).toBe(3);
  }
  const all = await Promise.all(workers.map(({ registry }) => registry.getMetricsAsJSON()));
  const text = await prom.AggregatorRegistry.aggregate(all).metrics();
  expect(text).toMatch(/^hearsay_members\{state="alive"\} 3$/mu);
  const joins = all.flat().flatMap(({ name, values }) => {
    return name === "hearsay_events_total"
      ? values.filter(({ labels }) => labels["type"] === "join")
      : [];
  });
  const sum = joins.reduce((total, { value }) => total + value, 0);
  expect(text).toContain(`hearsay_events_total{type="join"} ${sum}\n`);
  expect(joins.filter(({ value }) => value > 0)).toHaveLength(3);
});
