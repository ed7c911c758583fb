/** The Grafana dashboard in deploy/prometheus: Prometheus evaluates its queries on the metrics of real nodes. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VirtualCluster } from "hearsay/sim";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { lacksProgram } from "../../../../../scripts/gate.mjs";
import { createHandler } from "../../handler/handler.ts";

interface Dashboard {
  panels: { targets: { expr: string; legendFormat?: string }[] }[];
  templating: { list: { name: string; query: string; allValue: string }[] };
}

const FILE = new URL("../../../../../deploy/prometheus/hearsay-grafana.json", import.meta.url);
const { panels, templating }: Dashboard = JSON.parse(readFileSync(FILE, "utf8"));
const targets = panels.flatMap((panel) => panel.targets);

/** The series of a node of each kind, such as `hearsay_links{instance="member"}`. */
const series: string[] = [];
beforeAll(async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const member = cluster.createNode({ name: "member" });
  const gossip = cluster.createGossip({ name: "gossip", zone: "east" });
  const load = gossip.aggregate("load", () => 1);
  await cluster.run(() => Promise.all([member.start(), gossip.start(), load.next()]));
  for (const node of [member, gossip]) {
    const answer = await createHandler(node).fetch(new Request("http://localhost/metrics"));
    for (const [, name, labels] of (await answer.text()).matchAll(/^(\w+)(?:\{(.*)\})? /gmu))
      series.push(`${name}{instance="${node.name}",${labels ?? ""}}`);
  }
  await cluster.close();
});

/** Whether each query is valid and has a result while all series grow, with "All" in each variable. */
function evaluate(queries: string[]) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-grafana-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const withValues = (query: string) =>
    templating.list
      .reduce((text, { name, allValue }) => text.replaceAll(`$${name}`, allValue), query)
      .replaceAll("$__rate_interval", "4m");
  const tests = [
    {
      interval: "1m",
      input_series: series.map((one) => ({ series: one, values: "1+1x5" })),
      promql_expr_test: queries.map((query) => ({
        expr: `count(${withValues(query)}) > bool 0`,
        eval_time: "5m",
        exp_samples: [{ labels: "{}", value: 1 }],
      })),
    },
  ];
  // JSON is YAML.
  writeFileSync(join(folder, "test.yaml"), JSON.stringify({ tests }));
  return spawnSync("promtool", ["test", "rules", "test.yaml"], { cwd: folder, encoding: "utf8" });
}

test("each metric of a query is exported, with the labels of the query's legend", () => {
  expect(targets.length).toBeGreaterThan(10);
  const variables = templating.list
    .slice(1)
    .map(({ query }) => ({ expr: query, legendFormat: "" }));
  for (const { expr, legendFormat = "" } of [...targets, ...variables]) {
    for (const [name] of expr.matchAll(/hearsay_\w+/gu)) {
      const own = series.filter((one) => one.startsWith(`${name}{`));
      expect(own, name).not.toEqual([]);
      for (const [, label] of legendFormat.matchAll(/\{\{(\w+)\}\}/gu)) {
        expect(expr).toContain(`by (${label})`);
        expect(own.join()).toContain(`,${label}="`);
      }
    }
  }
});

describe.skipIf(lacksProgram("promtool", "prometheus"))("Prometheus", () => {
  test("has a result for each query", () => {
    expect(evaluate(targets.map(({ expr }) => expr))).toMatchObject({ stderr: "", status: 0 });
  });

  test.each(["sum(hearsay_links", "hearsay_lnks", 'hearsay_members{state="asleep"}'])(
    "has no result for %s",
    (query) => expect(evaluate([query]).status).toBe(1),
  );
});
