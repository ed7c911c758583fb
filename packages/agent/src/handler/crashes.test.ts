/** What the HTTP API and the metrics of a node show after another member crashes or restarts. */
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { explanationSchema } from "../http/routes/explain-json.ts";
import { createHandler } from "./handler.ts";
import { observeMetrics } from "./metric-bridges.ts";

async function observed() {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  const [a] = await cluster.form(["a", "b", "c", "d"]);
  const handler = createHandler(a);
  const get = (path: string) => handler.fetch(new Request(`http://localhost${path}`));
  const collectors = new Map<string, (result: { observe: Observe }) => void>();
  const create = (name: string) => ({
    addCallback: (collect: (result: { observe: Observe }) => void) => {
      collectors.set(name, collect);
    },
  });
  observeMetrics(a, { createObservableCounter: create, createObservableGauge: create });
  const bridged = (name: string): object[] => {
    const samples: object[] = [];
    collectors.get(name)?.({ observe: (value, labels) => samples.push({ ...labels, value }) });
    return samples;
  };
  await cluster.sleep("5s");
  return { cluster, a, get, bridged };
}

type Observe = (value: number, labels: Record<string, string>) => void;

test("a crash has witnesses in the API, and is counted by its reason", async () => {
  const { cluster, a, get, bridged } = await observed();
  await cluster.kill("d");
  await cluster.until(() => a.member("d")?.state === "dead");
  const { member, history, text } = explanationSchema.parse(
    await (await get("/v1/members/d/explain")).json(),
  );
  expect(member?.reason.type).toBe("crashed");
  expect(member?.reason.witnesses?.toSorted()).toEqual(["a", "b", "c"]);
  expect(history.map(({ type, steps }) => [type, steps.map((step) => step.type)])).toEqual([
    ["join", []],
    ["suspect", ["watch", "witnesses"]],
    ["fail", []],
  ]);
  expect(text.join("\n")).toMatch(/d was marked dead: its process crashed: .* \w, \w, \w could/u);
  const metrics = await (await get("/metrics")).text();
  expect(metrics).toContain('hearsay_member_failures_total{reason="crashed"} 1\n');
  expect(metrics).toContain('hearsay_member_failures_total{reason="suspicionExpired"} 0\n');
  expect(metrics).toContain('hearsay_events_total{type="fail"} 1\n');
  expect(bridged("hearsay_member_failures")).toContainEqual({ reason: "crashed", value: 1 });
});

test("a restart is in the history and the metrics, unlike a change of tags", async () => {
  const { cluster, a, get, bridged } = await observed();
  await cluster.run(() => a.setTags({ role: "db" }));
  await cluster.restart("d");
  await cluster.until(() => a.explain("d")?.history.at(-1)?.reason.type === "restarted");
  const { text } = explanationSchema.parse(await (await get("/v1/members/d/explain")).json());
  expect(text.at(-1)).toMatch(/d restarted: a new process has taken its name/u);
  const { events } = (await (await get("/v1/history")).json()) as { events: { type: string }[] };
  expect(events.filter(({ type }) => type === "update")).toMatchObject([
    { member: { name: "d" }, reason: { type: "restarted" } },
  ]);
  expect(await (await get("/metrics")).text()).toContain("hearsay_member_restarts_total 1\n");
  expect(bridged("hearsay_member_restarts")).toEqual([{ value: 1 }]);
});
