/** With a stand-in for OpenTelemetry, whose context is the headers themselves. */
import { AsyncLocalStorage } from "node:async_hooks";
import { afterAll, expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { withinTrace } from "./tracing.ts";
import type { Tracing } from "./tracing.ts";

const active = new AsyncLocalStorage<object>();
afterAll(() => active.disable());

const tracing: Tracing = {
  ROOT_CONTEXT: {},
  context: { active: () => active.getStore(), with: (context, fn) => active.run(context, fn) },
  propagation: {
    inject: (context, carrier) => void Object.assign(carrier, context),
    extract: (_, carrier) => carrier,
  },
};
const traceparent = `00-${"a".repeat(32)}-${"b".repeat(16)}-01`;

test.each([
  ["all headers", { traceparent, baggage: "user=7" }, { traceparent, baggage: "user=7" }],
  [
    "only the parent, if all is too long",
    { traceparent, baggage: "x".repeat(512) },
    { traceparent },
  ],
  ["none, if the caller has none", {}, {}],
])("a handler runs in its caller's trace: %s", async (_, caller, handler) => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"], { tracing });
  b.handle("trace", () => active.getStore());
  expect(await cluster.run(() => active.run(caller, () => a.requestTo("b", "trace")))).toEqual(
    handler,
  );
});

test.each(["{", "null"])("the malformed trace %s is none, and not that of the socket", (trace) => {
  const inside = () => withinTrace(tracing, trace, () => active.getStore());
  expect(active.run({ traceparent }, inside)).toEqual({});
});

test.each(["tree", "flood", "rumor", "mail"] as const)(
  "each subscriber runs in the trace of the message's publisher: %s",
  async (delivery) => {
    const cluster = new VirtualCluster();
    const nodes = await cluster.form(["a", "b", "c", "d", "e", "f"], { tracing });
    const topics = nodes.map((node) => node.topic<number>("news", { delivery }));
    const seen = topics.map((topic) => {
      const traces: unknown[] = [];
      topic.subscribe(({ value }) => (traces[value] = active.getStore()));
      return traces;
    });
    await cluster.sleep("5s");
    const traces = [{ traceparent }, { traceparent, baggage: "user=7" }, {}];
    for (const [i, trace] of traces.entries()) void active.run(trace, () => topics[0]!.publish(i));
    await cluster.sleep("10s");
    expect(seen).toEqual(nodes.map(() => traces));
  },
);

test("a message that leaves no room for its trace arrives without it", async () => {
  const cluster = new VirtualCluster();
  const nodes = await cluster.form(["a", "b"], { tracing });
  const [sent, received] = nodes.map((node) => node.topic("news", { delivery: "mail" }));
  const seen: unknown[] = [];
  received!.subscribe(() => seen.push(active.getStore()));
  await cluster.sleep("2s");
  await active.run({ traceparent, baggage: "x".repeat(400) }, () =>
    sent!.publish("x".repeat(1000)),
  );
  await cluster.sleep("2s");
  expect(seen).toEqual([{}]);
});
