/** `@hearsay/agent/handler` in the servers and with the instruments that programs have, and definitions with other schemas. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { RequestListener, Server } from "node:http";
import type { AddressInfo } from "node:net";
import { createHandler, observeMetrics, registerMetrics } from "@hearsay/agent/handler";
import * as otel from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { TracerProvider } from "@opentelemetry/sdk-trace";
import { type } from "arktype";
import express from "express";
import Fastify from "fastify";
import { createNode, defineMap, defineRequest } from "hearsay";
import type { HearsayNode, NodeOptions } from "hearsay";
import { Hono } from "hono";
import * as prom from "prom-client";
import * as v from "valibot";
import { afterEach, describe, expect, test, vi } from "vitest";
import { LOOPBACK } from "../scripts/gate.mjs";
import { lacksChromium, openChromium, openPage } from "./test/chromium.ts";

const nodes: HearsayNode[] = [];
const servers: Server[] = [];
afterEach(async () => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
  vi.restoreAllMocks();
});

function make(options: Partial<NodeOptions> = {}): HearsayNode {
  nodes.push(createNode({ ...LOOPBACK, name: `n${nodes.length}`, ...options }));
  return nodes.at(-1) as HearsayNode;
}

async function running(options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
  const node = make(options);
  await Promise.all([node.start(), node.ready()]);
  return node;
}

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  servers.push(server);
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

type Ask = (path: string, init?: RequestInit) => Promise<Response> | Response;
const askAt =
  (url: string): Ask =>
  (path, init) =>
    fetch(url + path, { redirect: "manual", ...init });
const direct = (node: HearsayNode, showValues = false): Ask => {
  const handler = createHandler(node, { showValues });
  return (path, init) => handler.fetch(new Request(`http://app.example${path}`, init));
};

const MOUNTS: Record<string, (node: HearsayNode) => Promise<Ask>> = {
  "node:http": async (node) => askAt(await listen(createHandler(node, { base: "/hearsay" }))),
  Express: async (node) => askAt(await listen(express().use("/hearsay", createHandler(node)))),
  async Fastify(node) {
    const [app, handler] = [Fastify(), createHandler(node, { base: "/hearsay" })];
    app.all("/hearsay*", (request, reply) => handler(request.raw, reply.hijack().raw));
    await app.ready();
    return askAt(await listen(app.routing));
  },
  async Hono(node) {
    const handler = createHandler(node, { base: "/hearsay" });
    const app = new Hono().all("/hearsay/*", (context) => handler.fetch(context.req.raw));
    return (path, init) => app.request(path, init);
  },
};

describe("the handler", () => {
  test.each(Object.entries(MOUNTS))("serves below a path in %s", async (_, mount) => {
    const ask = await mount(await running());
    expect(await (await ask("/hearsay/ready")).json()).toMatchObject({ ready: true, members: 1 });
    expect(await (await ask("/hearsay/metrics")).text()).toContain(
      'hearsay_leases{state="held"} 0',
    );
    expect(await (await ask("/hearsay/")).text()).toContain("page/dashboard.js");
    expect((await ask("/hearsay")).headers.get("location")).toBe("./hearsay/");
    expect((await ask("/hearsay/v1/leave", { method: "POST" })).status).toBe(404);
  });

  test("is ready only from the join to the close", async () => {
    const seed = await running();
    await seed.map("flags").set("a", 1);
    let listed: string[] | undefined;
    const node = make({ discovery: () => listed ?? Promise.reject(new Error("not yet")) });
    const ask = direct(node);
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const flags = node.map("flags");
    expect([node.members(), node.stats().packetsSent]).toEqual([[], 0]);
    expect(await (await ask("/ready")).text()).toContain("is not running");
    await node.start();
    expect(await (await ask("/ready")).text()).toContain("has not joined");
    // The handler reads the node's events, but is no listener of the program.
    await expect.poll(() => warn.mock.calls.join()).toContain("not yet");
    listed = [seed.address];
    await expect.poll(async () => (await ask("/ready")).status).toBe(200);
    expect(flags.get("a")).toBe(1);
    await node.close();
    expect((await ask("/ready")).status).toBe(503);
    expect([node.members(), node.stats().members.alive]).toEqual([[], 0]);
  });

  test("shows values only when asked to, and opens nothing", async () => {
    const node = await running();
    await node.map("sessions").set("ann", "hunter2");
    const [hiding, showing] = [direct(node), direct(node, true)];
    for (const path of ["/v1/maps", "/v1/maps/sessions", "/v1/maps/sessions/keys/ann"]) {
      expect(await (await hiding(path)).text()).not.toContain("hunter2");
    }
    const shown = await (await showing("/v1/maps/sessions")).json();
    expect(shown).toMatchObject({ entries: [["ann", "hunter2"]] });
    expect((await showing("/v1/maps/other")).status).toBe(404);
    expect(node.maps().map(({ name }) => name)).toEqual(["sessions"]);
  });

  test("shows the values of a map with an asynchronous schema", async () => {
    const node = await running();
    const name = v.pipeAsync(
      v.string(),
      v.checkAsync(async (text) => text !== ""),
    );
    await node.map(defineMap("names", name)).set("1", "ann");
    const read = async (path: string) => (await direct(node, true)(path)).json();
    expect(await read("/v1/maps/names")).toMatchObject({ entries: [["1", "ann"]] });
    expect(await read("/v1/dashboard/maps/names")).toMatchObject({
      entries: [{ key: "1", texts: ['"ann"'] }],
    });
  });

  test("hides a value that a schema quotes", async () => {
    const [node, peer] = [await running(), make()];
    const [hiding, showing] = [direct(node), direct(node, true)];
    node.on("trouble", () => {});
    node.map(defineMap("flags", v.boolean())).watch(() => {});
    await peer.start();
    await peer.join(node.address);
    await peer.map("flags").set("a", "hunter2");
    const history = async (ask: Ask) => (await ask("/v1/history")).text();
    await expect.poll(() => history(showing)).toContain("hunter2");
    await expect.poll(() => history(hiding)).toContain("does not match its schema");
    expect(await history(hiding)).not.toContain("hunter2");
  });

  test("refuses wrong arguments with a code", async () => {
    const node = await running();
    for (const options of [null, { base: "hearsay" }, { showValues: 1 }, { values: true }]) {
      const refusal = expect.objectContaining({ code: "ERR_OPTION" });
      expect(() => createHandler(node, options as never)).toThrow(refusal);
    }
  });

  test.skipIf(lacksChromium)("shows the members in a browser", async () => {
    const node = await running();
    await running({ seeds: [node.address] });
    const url = await listen(express().use("/admin/hearsay", createHandler(node)));
    const browser = await openChromium();
    try {
      const page = await openPage(browser);
      await page.goto(`${url}/admin/hearsay`);
      await page
        .getByTitle(/: alive/u)
        .nth(1)
        .waitFor();
      await expect.poll(() => page.getByTitle(/: alive/u).count()).toBe(2);
    } finally {
      await browser.close();
    }
  });
});

describe("instruments", () => {
  async function afterTwoRequests(observe: (node: HearsayNode) => void): Promise<void> {
    const node = make();
    observe(node);
    node.handle("echo", (value) => value);
    await node.start();
    await node.requestTo(node.name, "echo");
    await node.requestTo("nobody", "echo").catch(() => {});
  }

  test("prom-client gets the metrics", async () => {
    const registry = new prom.Registry();
    await afterTwoRequests((node) => registerMetrics(node, prom, registry));
    await registry.metrics();
    const text = await registry.metrics();
    expect(text).toMatch(/^hearsay_requests_made_total 2$/mu);
    expect(text).toMatch(/^hearsay_requests_failed_total 1$/mu);
    expect(text).toMatch(/^hearsay_members\{state="alive"\} 1$/mu);
  });

  test("OpenTelemetry gets the metrics", async () => {
    class Reader extends MetricReader {
      protected async onForceFlush() {}
      protected async onShutdown() {}
    }
    const reader = new Reader();
    const meter = new MeterProvider({ readers: [reader] }).getMeter("hearsay");
    await afterTwoRequests((node) => observeMetrics(node, meter));
    const [scope] = (await reader.collect()).resourceMetrics.scopeMetrics;
    const made = scope?.metrics.find(
      ({ descriptor }) => descriptor.name === "hearsay_requests_made",
    );
    expect(made?.dataPoints.map(({ value }) => value)).toEqual([2]);
  });

  test("a trace goes on across a request, and no further", async () => {
    otel.trace.setGlobalTracerProvider(new TracerProvider());
    otel.context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
    otel.propagation.setGlobalPropagator(new W3CTraceContextPropagator());
    const a = await running({ tracing: otel });
    const b = await running({ tracing: otel, seeds: [a.address] });
    a.handle("trace", async () => {
      await Promise.resolve();
      return otel.trace.getSpanContext(otel.context.active())?.traceId ?? "none";
    });
    await otel.trace.getTracer("test").startActiveSpan("call", async (span) => {
      expect(await b.requestTo(a.name, "trace")).toBe(span.spanContext().traceId);
    });
    expect(await b.requestTo(a.name, "trace")).toBe("none");
  });
});

test.each([
  ["valibot", v.object({ items: v.array(v.number()) })],
  ["arktype", type({ items: "number[]" })],
])("a schema of %s names the path of a bad value", async (_, schema) => {
  const node = await running();
  node.handle(
    defineRequest<{ items: number[] }>("sum", { value: schema }),
    ({ items }) => items.length,
  );
  expect(await node.requestTo(node.name, "sum", { items: [1] })).toBe(1);
  await expect(node.requestTo(node.name, "sum", { items: [1, "2"] })).rejects.toThrow(
    "value.items[1]",
  );
});
