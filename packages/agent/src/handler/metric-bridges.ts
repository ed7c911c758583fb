/**
 * Exposes a node's metrics through the application's own `prom-client` or OpenTelemetry. The
 * metrics are read whenever those libraries collect.
 * @module
 */
import type { HearsayNode } from "hearsay";
import { latestHalts } from "../http/routes/coordination/latest-halts.ts";
import { EventCounts } from "../http/routes/event-counts.ts";
import { gossipFamilies, LABEL_NAMES, nodeFamilies } from "../http/routes/metrics.ts";
import type { Family } from "../http/routes/metrics.ts";
import type { ObservedGossip } from "./observed-gossip.ts";
import { checkArgument, checkNode, isGossip } from "./arguments.ts";

type Labels = Record<string, string>;

/**
 * prom-client's `AggregatorRegistry` adds up the workers' values by default. These gauges describe
 * the whole cluster or a worst case, so their sum would mean nothing.
 */
const AGGREGATED_BY_MAX: ReadonlySet<string> = new Set([
  "hearsay_members",
  "hearsay_avoided_members",
  "hearsay_capacity_used",
  "hearsay_capacity_limit",
  "hearsay_database_failing",
  "hearsay_replica_behind",
  "hearsay_gossip_aggregate",
  "hearsay_halts",
  "hearsay_halt_seconds",
  "hearsay_local_health",
  "hearsay_worst_lateness_seconds",
]);

interface PromMetric {
  reset(): void;
  inc(labels: Labels, value: number): void;
}

/** The part of the `prom-client` module that `registerMetrics` uses. */
export interface PromClient {
  readonly Counter: new (options: never) => object;
  readonly Gauge: new (options: never) => object;
}

interface Observable {
  addCallback(callback: (result: { observe(value: number, labels: Labels): void }) => void): void;
}

/** The part of OpenTelemetry's `Meter` that `observeMetrics` uses. */
export interface Meter {
  createObservableCounter(name: string, options: { description: string }): Observable;
  createObservableGauge(name: string, options: { description: string }): Observable;
}

/**
 * Registers the node's metrics with `prom-client`.
 * @example registerMetrics(node, promClient);
 * @param registry the registry to add the metrics to
 * @default the global registry of `prom-client`
 */
export function registerMetrics(
  node: HearsayNode | ObservedGossip,
  client: PromClient,
  registry?: object,
): void {
  checkArgument(typeof client?.Counter === "function", "client", "the module prom-client", client);
  const read = readerOf(node);
  for (const { name, type, help } of read().values()) {
    function collect(this: PromMetric): void {
      this.reset();
      for (const { labels = {}, value } of read().get(name)?.samples ?? []) this.inc(labels, value);
    }
    const registers = registry && { registers: [registry] };
    const aggregator = AGGREGATED_BY_MAX.has(name) ? "max" : "sum";
    const options = { name, help, labelNames: LABEL_NAMES, aggregator, collect, ...registers };
    void new (type === "counter" ? client.Counter : client.Gauge)(options as never);
  }
}

/**
 * Creates an OpenTelemetry instrument for each of the node's metrics. The names of counters omit
 * `_total`, because Prometheus exporters add that suffix.
 * @example observeMetrics(node, metrics.getMeter("hearsay"));
 */
export function observeMetrics(node: HearsayNode | ObservedGossip, meter: Meter): void {
  const isMeter = typeof meter?.createObservableGauge === "function";
  checkArgument(isMeter, "meter", "what metrics.getMeter() returns", meter);
  const read = readerOf(node);
  for (const { name, type, help: description } of read().values()) {
    const instrument =
      type === "counter"
        ? meter.createObservableCounter(name.replace(/_total$/u, ""), { description })
        : meter.createObservableGauge(name, { description });
    let previous: Family["samples"] = [];
    instrument.addCallback((result) => {
      const samples = read().get(name)?.samples ?? [];
      // Report 0 for label sets that have disappeared. The SDK keeps exporting a gauge's last
      // value, so the alert for a lost quorum would otherwise keep firing after recovery.
      const current = new Set(samples.map(({ labels }) => JSON.stringify(labels)));
      for (const { labels } of previous) {
        if (!current.has(JSON.stringify(labels))) result.observe(0, labels ?? {});
      }
      for (const { labels = {}, value } of samples) result.observe(value, labels);
      if (type === "gauge") previous = samples;
    });
  }
}

/**
 * Returns a reader that caches the metrics until the next tick, so that each collection reads the
 * node only once.
 */
function readerOf(node: HearsayNode | ObservedGossip): () => ReadonlyMap<string, Family> {
  checkNode(node);
  const read = isGossip(node) ? () => gossipFamilies(node) : memberReaderOf(node);
  let families: ReadonlyMap<string, Family> | undefined;
  return () => {
    if (families !== undefined) return families;
    process.nextTick(() => (families = undefined));
    return (families = new Map(read().map((family) => [family.name, family])));
  };
}

function memberReaderOf(node: HearsayNode): () => readonly Family[] {
  const events = new EventCounts();
  void (async () => {
    for await (const event of node.events({}, { isPassive: true })) events.add(event);
  })();
  const halts = latestHalts(node);
  return () => {
    const [stats, name] = [node.stats(), node.name];
    const localHealth = stats.members.alive === 0 ? 0 : (node.explain(name)?.localHealth ?? 0);
    return nodeFamilies({ stats, name, events, localHealth, halts: halts() });
  };
}
