/** The alert rules in deploy/prometheus: what they ask for exists, and they fire when they should. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { createGossip } from "hearsay/gossip";
import { expect, test } from "vitest";
import { lacksProgram } from "../../../../../scripts/gate.mjs";
import { FAKE_HALT, FAKE_STATS } from "../../test/fake-node.ts";
import { EventCounts } from "./event-counts.ts";
import { gossipMetricsText, metricsText } from "./metrics.ts";

const folder = fileURLToPath(new URL("../../../../../deploy/prometheus/", import.meta.url));

test("a new agent or gossip node has each counter and label that the rules name", () => {
  const stats = {
    ...FAKE_STATS,
    envelopeDrops: {},
    capacities: [{ kind: "maps", used: 1, limit: 1024 }],
    replicasBehind: [{ name: "users", reason: "loading" as const }],
  };
  const started = {
    stats,
    localHealth: 0,
    name: "a",
    events: new EventCounts(),
    requests: new Map(),
  };
  const samples = metricsText({ ...started, eventStreams: 0, halts: [FAKE_HALT] }).split("\n");
  samples.push(...gossipMetricsText(createGossip()).split("\n"));
  const rules = readFileSync(`${folder}hearsay-alerts.yaml`, "utf8");
  const expressions = rules.split("\n").filter((line) => line.includes("expr:"));
  expect(expressions.length).toBeGreaterThan(5);
  for (const [, name, matcher = ""] of expressions
    .join("\n")
    .matchAll(/(hearsay_\w+)(\{[^}]*\})?/g)) {
    const [label, values = ""] = matcher.replaceAll(/[{}"]/g, "").split(/=~?/);
    for (const value of values.split("|")) {
      const sample = value === "" ? `${name}` : `${name}{${label}="${value}"}`;
      expect(samples.find((line) => line.startsWith(sample))).toBeDefined();
    }
  }
});

test.skipIf(lacksProgram("promtool", "prometheus"))(
  "the rules fire for what an operator must know, and for nothing else",
  () => {
    const { status, stderr } = spawnSync(
      "promtool",
      ["test", "rules", "hearsay-alerts.test.yaml"],
      {
        cwd: folder,
        encoding: "utf8",
      },
    );
    expect(stderr).toBe("");
    expect(status).toBe(0);
  },
);
