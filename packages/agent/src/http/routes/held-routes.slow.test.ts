/** Clients of two agents on real sockets, and the commands that need no process of their own. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { until } from "@hearsay/terminal/test/processes";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { LOOPBACK, PATIENCE_MS } from "../../../../../scripts/gate.mjs";
import { runCommand } from "../../cli.ts";
import { AgentClient } from "../../client/agent-client.ts";
import { runAnswering } from "../../client/answering.ts";
import { readEvents } from "../../client/event-source.ts";
import { runMonitor } from "../../client/monitor.ts";
import { readOnlyApi } from "../../handler/read-only-api.ts";
import { createApi } from "../api.ts";
import { fromFetch } from "../server/exchange.ts";
import { MAX_HELD_STREAMS } from "../server/feed.ts";
import { serveHttp } from "../server/server.ts";
import type { HttpServer } from "../server/server.ts";

interface Agent {
  readonly node: HearsayNode;
  readonly server: HttpServer;
}

type Json = Record<string, unknown>;

let a: Agent;
let b: Agent;
const stops: AbortController[] = [];
const PATIENTLY = ["--timeout", String(PATIENCE_MS / 1000)];

async function startAgent(name: string): Promise<Agent> {
  // Leases of 20 s outlast the stalls of a busy machine.
  const membership = { ...LOOPBACK.membership, probeIntervalMs: 4000 };
  const node = createNode({ ...LOOPBACK, membership, name, tags: { role: name } });
  await node.start();
  return { node, server: await serveHttp(createApi(node), { host: "127.0.0.1", port: 0 }) };
}

beforeAll(async () => {
  [a, b] = [await startAgent("a"), await startAgent("b")];
  await b.node.join(a.node.address);
});

afterEach(() => {
  for (const stop of stops.splice(0)) stop.abort();
});

afterAll(async () => {
  await Promise.all([a, b].flatMap(({ node, server }) => [server.close(0), node.stop()]));
});

function stopper(): AbortController {
  stops.push(new AbortController());
  return stops.at(-1)!;
}

async function open({ server }: Agent, line: string, body?: object) {
  const [method = "", path = ""] = line.split(" ");
  const stop = stopper();
  const answer = await new AgentClient(server.address).stream(method, path, stop.signal, body);
  const events: Json[] = [];
  const read = async (): Promise<void> => {
    for await (const { data } of readEvents(answer)) events.push(JSON.parse(data));
  };
  const ended = read().catch(() => {});
  const all = (type: string): Json[] => events.filter((event) => event["type"] === type);
  const next = async (type: string, index = 0): Promise<Json> => {
    await until(() => expect(all(type)[index], JSON.stringify(events)).toBeDefined());
    return all(type)[index]!;
  };
  return { events, all, next, ended, close: () => stop.abort() };
}

async function ask({ server }: Agent, line: string, body?: string, type = "application/json") {
  const [method = "", path = ""] = line.split(" ");
  const sent = body === undefined ? {} : { body, headers: { "content-type": type } };
  const answer = await fetch(`http://${server.address}${path}`, { method, ...sent });
  return { status: answer.status, ...((await answer.json()) as Json) } as Json;
}

async function run({ server }: Agent, ...line: string[]): Promise<string> {
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: server.address });
  await runCommand(line, terminal);
  return terminal.stdout.text + terminal.stderr.text;
}

it("gives a job to one client at a time, of one agent or another, with growing tokens", async () => {
  const first = await open(a, "POST /v1/jobs/report");
  const { token, lease } = await first.next("granted");
  let waiting = [await open(a, "POST /v1/jobs/report"), await open(b, "POST /v1/jobs/report")];
  await until(async () => expect(await run(b, "jobs")).toMatch(/^report +a/mu));
  expect(await run(b, "ring")).toMatch(/^report +majority +a +2/mu);
  expect((await ask(a, `POST /v1/leases/${lease}`))["validMs"]).toBeGreaterThan(0);
  expect(await ask(a, "DELETE /v1/rings/report")).toMatchObject({ error: { code: "ERR_IN_USE" } });
  expect(waiting.flatMap((client) => client.all("granted"))).toEqual([]);
  first.close();
  await ask(a, `DELETE /v1/leases/${lease}`);
  let last = token as number;
  while (waiting.length > 0) {
    const holders = () => waiting.filter((client) => client.all("granted").length > 0);
    await until(() => expect(holders()).toHaveLength(1));
    const holder = holders()[0]!;
    const next = (await holder.next("granted"))["token"] as number;
    expect(next).toBeGreaterThan(last);
    last = next;
    holder.close();
    waiting = waiting.filter((client) => client !== holder);
  }
  await until(() => expect([a, b].flatMap(({ node }) => node.rings())).toEqual([]));
});

it("shares a lock with programs of the library, and says who has it when the wait ends", async () => {
  const holder = await open(a, "POST /v1/locks/invoices");
  const { token, lease } = await holder.next("granted");
  await until(async () => expect(await run(b, "locks")).toMatch(/^invoices +hearsay.locks +a /mu));
  await ask(b, "PUT /v1/rings/hearsay.locks?policy=majority");
  await b.node.ring("hearsay.locks").ready();
  const late = await open(b, "POST /v1/locks/invoices?timeoutMs=50");
  expect(await late.next("error")).toMatchObject({
    code: "ERR_TIMEOUT",
    message: expect.stringContaining("a has it"),
  });
  const program = b.node.lock("invoices", (held) => held.token);
  expect(await ask(a, `DELETE /v1/leases/${lease}`)).toEqual({ status: 200, wasHeld: true });
  await holder.ended;
  expect(await program).toBeGreaterThan(token as number);
  expect(await ask(a, `POST /v1/leases/${lease}`)).toMatchObject({ status: 409 });
});

it("names the owners that the library names, and moves keys when a client goes", async () => {
  const ring = b.node.ring("plain");
  await until(() => expect(ring.members).toEqual(["b"]));
  const owners = ring.owners("k", 2);
  expect(await run(a, "ring", "owner", "plain", "k", "--count", "2")).toBe(
    `${owners.join("\n")}\n`,
  );
  expect(a.node.rings().map(({ name }) => name)).not.toContain("plain");
  await run(a, "ring", "open", "tagged", "--tag", "role=b");
  expect(await ask(a, "GET /v1/rings/tagged/owners/k")).toMatchObject({ owners: ["b"] });
  expect(await run(a, "ring", "close", "tagged")).toBe("ring tagged is closed\n");
  const first = await open(a, "POST /v1/rings/shards/hold?policy=majority");
  await until(() => expect(first.events.at(-1)).toMatchObject({ hasOwners: true }));
  const second = await open(b, "POST /v1/rings/shards/hold?policy=majority");
  await until(() => expect(first.events.at(-1)).toMatchObject({ members: ["a", "b"] }));
  second.close();
  await until(() => expect(first.events.at(-1)).toMatchObject({ members: ["a"] }));
});

it("lets a client answer requests with JSON, bytes or an error, until it goes", async () => {
  const handler = await open(b, "POST /v1/handlers/cart");
  const path = `POST /v1/requests/cart?key=c17&timeoutMs=${PATIENCE_MS}`;
  const asked = ask(a, path, '{"item":"tea"}');
  const request = await handler.next("request");
  expect(request).toMatchObject({ from: "a", key: "c17", value: { item: "tea" } });
  await ask(b, `POST /v1/answers/${request["id"]}`, "ok", "application/octet-stream");
  expect(await asked).toEqual({ status: 200, bytes: btoa("ok") });
  expect(await ask(b, `POST /v1/answers/${request["id"]}`, "1")).toMatchObject({ status: 404 });

  const failing = ask(a, path);
  const { id } = await handler.next("request", 1);
  await ask(b, `POST /v1/answers/${id}/error`, '{"message":"no tea"}');
  const failed = { code: "ERR_HANDLER", message: expect.stringContaining("no tea") };
  expect(await failing).toMatchObject({ status: 502, error: { ...failed, mayHaveRun: true } });

  const impatient = stopper();
  const dropped = a.node.requestTo("b", "cart", 1, { signal: impatient.signal }).catch(() => {});
  const third = await handler.next("request", 2);
  impatient.abort();
  await dropped;
  expect((await handler.next("cancelled"))["id"]).toBe(third["id"]);

  const orphan = ask(a, path);
  await handler.next("request", 3);
  handler.close();
  expect(await orphan).toMatchObject({ error: { code: "ERR_HANDLER" } });
  expect(await ask(a, path)).toMatchObject({
    error: { code: "ERR_NO_HANDLER", mayHaveRun: false },
  });
});

it("passes on an answer in parts", async () => {
  b.node.handle("count", async function* ({ to }: { to: number }) {
    for (let i = 1; i <= to; i++) yield i;
  });
  const parts = await open(a, "POST /v1/requests/count/parts?member=b", { to: 2 });
  await parts.ended;
  expect(parts.events).toEqual([
    { type: "part", value: 1 },
    { type: "part", value: 2 },
    { type: "end" },
  ]);
});

it("answers requests with the output of a program, and fails them with its status", async () => {
  const terminal = new MemoryTerminal({ PATH: process.env["PATH"] });
  const command = ["sh", "-c", 'read v; [ "$v" = tea ] && printf "$v for $HEARSAY_REQUEST_KEY"'];
  const answering = {
    name: "shop",
    command,
    env: terminal.env,
    bodyOf: (text: string) => ({ text }),
  };
  void runAnswering(new AgentClient(b.server.address), answering, terminal, stopper().signal);
  await until(() => expect(terminal.stderr.text).toContain("answering requests for shop"));
  const asking = ["request", "shop", ...PATIENTLY, "--key", "ann"];
  expect(await run(a, ...asking, "tea")).toBe('{"text":"tea for ann"}\n');
  expect(await run(a, ...asking, "coal")).toContain("sh exited with status 1");
});

it.runIf(process.platform === "linux")(
  "fails a request if a real-time signal kills the program",
  async () => {
    const terminal = new MemoryTerminal({ PATH: process.env["PATH"] });
    const command = ["sh", "-c", "printf half; kill -35 $$"];
    const answering = { name: "killed", command, env: terminal.env, bodyOf: () => ({}) };
    void runAnswering(new AgentClient(b.server.address), answering, terminal, stopper().signal);
    await until(() => expect(terminal.stderr.text).toContain("answering requests for killed"));
    const answer = await run(a, "request", "killed", ...PATIENTLY, "--member", "b");
    expect(answer).toContain("sh exited with status 163");
  },
);

it("answers when the program has ended, although its child keeps the output open", async () => {
  const terminal = new MemoryTerminal({ PATH: process.env["PATH"] });
  const command = ["sh", "-c", "sleep 600 2>/dev/null & printf $!"];
  const answering = {
    name: "starter",
    command,
    env: terminal.env,
    bodyOf: (text: string) => ({ pid: +text }),
  };
  void runAnswering(new AgentClient(b.server.address), answering, terminal, stopper().signal);
  await until(() => expect(terminal.stderr.text).toContain("answering requests for starter"));
  const answer = await run(a, "request", "starter", ...PATIENTLY, "--member", "b");
  expect(answer).toMatch(/^\{"pid":[1-9]\d*\}\n$/u);
  // This throws if the child has not outlived the answer.
  process.kill(JSON.parse(answer).pid);
});

it("gives a key of `once` to one of all calls, at any agent", async () => {
  const path = `POST /v1/rings/cron/once/monday?timeoutMs=${PATIENCE_MS}`;
  const answers = await Promise.all([a, b, a, b].map((agent) => ask(agent, path)));
  expect(answers.map(({ isFirst }) => isFirst).toSorted()).toEqual([false, false, false, true]);
  expect(await run(b, "ring")).toMatch(/^cron +majority/mu);
  const status = ({ server }: Agent, key: string): Promise<number> => {
    const terminal = new MemoryTerminal({ HEARSAY_HTTP: server.address });
    return runCommand(["ring", "once", "cron", key, ...PATIENTLY], terminal);
  };
  expect([
    await status(b, "tuesday"),
    await status(a, "tuesday"),
    await status(b, "monday"),
  ]).toEqual([0, 3, 3]);
  expect(await ask(a, "POST /v1/rings/halted/once/x?policy=quorum:5&timeoutMs=1")).toMatchObject({
    status: 504,
    error: { code: "ERR_TIMEOUT" },
  });
  for (const agent of [a, b]) await ask(agent, "DELETE /v1/rings/cron");
  await ask(a, "DELETE /v1/rings/halted");
});

it("keeps an entry of presence while its client is connected", async () => {
  const changes = await open(a, "GET /v1/presence/lobby/changes");
  expect(await changes.next("present")).toMatchObject({ present: [], isLast: true });
  const tab = await open(b, "POST /v1/presence/lobby/keys/ann", { device: "phone" });
  const ann = { key: "ann", metas: [{ device: "phone" }] };
  expect(await changes.next("diff")).toMatchObject({ joins: [ann] });
  expect(await run(a, "presence", "list", "lobby")).toBe('ann  {"device":"phone"}\n');
  await ask(b, `PUT /v1/tracked/${(await tab.next("tracked"))["id"]}`, '"away"');
  expect(await changes.next("diff", 1)).toMatchObject({ updates: [{ metas: ["away"] }] });
  tab.close();
  expect(await changes.next("diff", 2)).toMatchObject({ leaves: [{ key: "ann" }] });
});

it("lists a large room in pages and parts, each key once", async () => {
  const keys = Array.from({ length: 4500 }, (_, i) => `user-${i}`);
  const hall = a.node.presence("hall");
  for (const key of keys) hall.track(key);
  expect((await ask(a, "GET /v1/presence/hall"))["present"]).toHaveLength(1000);
  expect((await run(a, "presence", "list", "hall")).trimEnd().split("\n")).toEqual(keys.toSorted());
  const changes = await open(a, "GET /v1/presence/hall/changes");
  expect(await changes.next("present", 4)).toMatchObject({ isLast: true });
  const parts = changes.events.flatMap((part) => part["present"] as { key: string }[]);
  expect(parts.map(({ key }) => key)).toEqual(keys.toSorted());
});

it("shows Serf's events and queries in a stream and in the monitor, and takes an answer", async () => {
  const deploys = await open(b, "GET /v1/serf/events?name=deploy");
  const terminal = new MemoryTerminal();
  void runMonitor(new AgentClient(b.server.address), false, terminal, stopper().signal);
  await until(() => expect(terminal.stdout.text).toContain("members"));
  await b.node.serf.event("other");
  await b.node.serf.event("deploy", "v1\u001B");
  expect(await deploys.next("event")).toMatchObject({ name: "deploy", payload: btoa("v1\u001B") });
  await until(() => expect(terminal.stdout.text).toContain("event       deploy  v1\\u{1b}"));
  const asked = run(b, "query", ...PATIENTLY, "--node", "b", "load", "cpu");
  const shown = /query +load {2}cpu {2}\(from b, id (\S+)\)/u;
  await until(() => expect(terminal.stdout.text).toMatch(shown));
  const [, id = ""] = shown.exec(terminal.stdout.text) ?? [];
  expect(await run(b, "respond", id, "0.5")).toBe("answered query load with 3 bytes\n");
  expect(await asked).toBe("b: 0.5\n");
});

it.each([
  "POST /v1/locks/x?policy=all",
  "POST /v1/jobs/x?policy=most",
  "POST /v1/jobs/x?policy=quorum:0",
  "POST /v1/jobs/x?ttlMs=0",
  "POST /v1/jobs/x?ring=hearsay.maps%2Fflags",
  "POST /v1/handlers/hearsay.single",
  "POST /v1/requests/hearsay.single?member=a",
  "POST /v1/requests/cart",
  "POST /v1/requests/cart?key=k&member=a",
  "PUT /v1/rings/x?tags=role",
])("refuses %s", async (line) => {
  expect(await ask(a, line)).toMatchObject({ status: 400 });
});

it("limits held streams, and frees the place of one that ends", async () => {
  const api = createApi(a.node, { access: { requestsPerSecond: 10_000 } });
  const hold = () =>
    api.fetch(new Request("http://127.0.0.1/v1/handlers/many", { method: "POST" }));
  const held = await Promise.all(Array.from({ length: MAX_HELD_STREAMS }, hold));
  expect(await (await hold()).json()).toMatchObject({ error: { code: "ERR_TOO_MANY_STREAMS" } });
  await held.pop()?.body?.cancel();
  held.push(await hold());
  expect(new Set(held.map(({ status }) => status))).toEqual(new Set([200]));
  await Promise.all(held.map(({ body }) => body?.cancel()));
});

it("wants the token for each route that holds or changes something, and a program's handler has none of them", async () => {
  const api = createApi(a.node, { access: { token: "a-token-of-this-test" } });
  const readOnly = readOnlyApi(a.node, true);
  const ours =
    /^\/v1\/(?:work|jobs|locks|leases|rings|requests|handlers|answers|presence|tracked|serf)/u;
  const offered: string[] = [];
  for (const { method, path } of api.routes.filter((route) => ours.test(route.path))) {
    const url = `http://127.0.0.1${path.replaceAll(/[{}]/gu, "")}`;
    expect((await api.fetch(new Request(url, { method }))).status, path).toBe(401);
    const request = { ...fromFetch(new Request(url, { method })), url: new URL(url).pathname };
    if ((await readOnly(request)).status !== 404) offered.push(`${method} ${path}`);
  }
  expect(offered).toEqual(["GET /v1/rings", "GET /v1/jobs", "GET /v1/work"]);
});
