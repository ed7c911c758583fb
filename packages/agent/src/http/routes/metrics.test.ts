import { expect, it } from "vitest";
import { FAKE_HALT, FAKE_STATS, FakeNode } from "../../test/fake-node.ts";
import { createApi } from "../api.ts";
import { EventCounts } from "./event-counts.ts";
import { metricsText } from "./metrics.ts";

function text(name = "a"): string {
  const events = new EventCounts();
  events.byType.set("join", 4);
  const requests = new Map([
    [200, 9],
    [404, 1],
  ]);
  return metricsText({
    stats: {
      ...FAKE_STATS,
      troubles: { ERR_SEND: 2 },
      degraded: [
        { name, reason: "network", isAvoided: true },
        { name: "z", reason: "eventLoop", isAvoided: false },
      ],
    },
    localHealth: 1,
    name,
    events,
    requests,
    eventStreams: 2,
  });
}

it("metrics have conventional names, units and types", () => {
  const lines = text().split("\n");
  for (const line of [
    "# TYPE hearsay_packets_sent_total counter",
    "hearsay_packets_sent_total 3",
    'hearsay_degraded{reason="network"} 1',
    'hearsay_degraded{reason="eventLoop"} 0',
    "hearsay_avoided_members 1",
    'hearsay_troubles_total{code="ERR_SEND"} 2',
    'hearsay_troubles_total{code="ERR_DATABASE"} 0',
    'hearsay_troubles_total{code="ERR_DISCOVERY"} 0',
    'hearsay_members{state="alive"} 5',
    'hearsay_members{state="dead"} 2',
    'hearsay_drops_total{reason="malformed"} 1',
    // Prometheus sees no increase from nothing to 1.
    'hearsay_drops_total{reason="tooManyMembers"} 0',
    'hearsay_drops_total{reason="tooManyWatches"} 0',
    'hearsay_events_total{type="conflict"} 0',
    'hearsay_member_failures_total{reason="crashed"} 0',
    "hearsay_member_restarts_total 0",
    'hearsay_http_requests_total{code="500"} 0',
    'hearsay_queue_bytes{tenant="membership"} 74',
    "hearsay_worst_lateness_seconds 0.0125",
    'hearsay_events_total{type="join"} 4',
    'hearsay_http_requests_total{code="404"} 1',
  ]) {
    expect(lines).toContain(line);
  }
  for (const line of lines.filter((entry) => entry.startsWith("# TYPE"))) {
    const [, , name = "", type] = line.split(" ");
    expect(name.endsWith("_total"), line).toBe(type === "counter");
    expect(name, line).toMatch(/^(?:hearsay|process)_[a-z_]+$/u);
  }
});

it("every line of the metrics is one that Prometheus reads", () => {
  const sample = /^[a-z_]+(?:\{[a-z]+="(?:[^"\\\n]|\\["\\n])*"\})? -?[0-9.e+-]+$/u;
  for (const line of text('a "quoted" \\ name\nof two lines').trimEnd().split("\n")) {
    if (!line.startsWith("# ")) expect(line).toMatch(sample);
  }
});

it("an agent serves its metrics, and counts what it has served", async () => {
  const api = createApi(new FakeNode());
  const ask = (path: string) => api.fetch(new Request(`http://127.0.0.1${path}`));
  await ask("/v1/self");
  await ask("/nowhere");
  const answer = await ask("/metrics");
  expect(answer.headers.get("content-type")).toBe("text/plain; version=0.0.4; charset=utf-8");
  const served = await answer.text();
  expect(served).toContain('hearsay_http_requests_total{code="200"} 1\n');
  expect(served).toContain('hearsay_http_requests_total{code="404"} 1\n');
  expect(served).toContain('hearsay_node_info{name="a"} 1\n');
});

it("a halt is one sample, however many members report it, and goes when it ends", async () => {
  const node = new FakeNode();
  const api = createApi(node);
  const scrape = async (): Promise<string[]> => {
    const answer = await api.fetch(new Request("http://127.0.0.1/metrics"));
    return (await answer.text()).split("\n").filter((line) => line.startsWith("hearsay_halt"));
  };
  node.report = {
    ...node.report,
    halts: [FAKE_HALT, { ...FAKE_HALT, member: "e", forMs: 11_000 }],
  };
  await expect
    .poll(scrape)
    .toEqual([
      'hearsay_halts{kind="ring"} 1',
      'hearsay_halts{kind="job"} 0',
      'hearsay_halt_seconds{kind="ring",name="orders",reason="minority"} 90',
    ]);
  node.report = { ...node.report, halts: [] };
  await expect
    .poll(scrape)
    .toEqual(['hearsay_halts{kind="ring"} 0', 'hearsay_halts{kind="job"} 0']);
});

it("failing jobs have a gauge of their own", async () => {
  const node = new FakeNode();
  const stats = { ...node.stats(), jobs: { open: 3, running: 2, halted: 0, failing: 1 } };
  const api = createApi(Object.assign(node, { stats: () => stats }));
  const served = await (await api.fetch(new Request("http://127.0.0.1/metrics"))).text();
  expect(served).toContain("\nhearsay_jobs_failing 1\n");
  expect(served).not.toContain('state="failing"');
});
