/**
 * No request hurts membership: each route of the agent's own OpenAPI document, and each command of `serf`, is asked at the largest state, and its longest turn of the
 * event loop is measured. A new route is asked without a change here, and fails until it gets a request that it accepts.
 *
 * The gate asks everything of a smaller agent, and measures no time. Its heap is too small for the copies of a map that stalled readers would hold.
 * `HEARSAY_NIGHTLY=1 npm test -- route-turns` prints the figures; see docs/internals/agent.md.
 */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isNightly, lacks, PATIENCE_MS, sized } from "../scripts/gate.mjs";
import { DENSE_VALUE, FullAgent, KEY } from "./test/full-agent.ts";
import { lacksSerf } from "./test/serf.ts";
import { until } from "./test/until.ts";

// A new node merges a list of up to 1,024 members in one iteration on purpose (`NEWCOMER_MERGE_ROWS`).
// The nightly cluster is larger, so the tests of a new agent measure the merge in steps.
const SIZES = sized(
  { heapMiB: 64, members: 12, largeValues: 262, elements: 100, maps: 5 },
  { heapMiB: 300, members: 1100, largeValues: 1000, elements: 5000, maps: 100 },
);
/** Of the preset `lan`. A longer turn fails a probe. The aim of 20 ms depends on the processor, so the times are only reported. */
const PROBE_TIMEOUT_MS = 500;

const OTHER_KEY = Buffer.alloc(16, 2).toString("base64");
const fingerprintOf = (key: string): string =>
  createHash("sha256").update(Buffer.from(key, "base64")).digest("hex").slice(0, 16);

const PARAMS: Readonly<Record<string, string>> = {
  aggregate: "rss",
  counter: "counter",
  element: "e",
  fingerprint: fingerprintOf(OTHER_KEY),
  id: "none",
  key: "k0",
  lease: "none",
  map: "large",
  member: "full",
  name: "serf",
  ring: "ring",
  room: "room",
  set: "set",
  topic: "topic",
};

/** One way to ask a route. A stream is read to the end of its first event. */
interface Asking {
  /** In the place of the route's path with `PARAMS`; if it begins with `?`, behind it. */
  readonly path?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** The code of its refusal, for a route that is not served here. */
  readonly refusal?: string;
  readonly before?: () => Promise<unknown>;
}

const DENSE: unknown = JSON.parse(DENSE_VALUE);
const SWAPPED = "/v1/maps/large/keys/swapped";
/** Conditions take values of 8 KiB. */
const SWAPPED_VALUE = (DENSE as unknown[]).slice(0, 900);
const setSwapped = () => agent.text("PUT", SWAPPED, JSON.stringify(SWAPPED_VALUE));
const TOKEN = "/v1/maps/tokens/keys/t";
async function setToken(): Promise<string> {
  const [path, body] = [`${TOKEN}?policy=majority`, JSON.stringify(SWAPPED_VALUE)];
  const answer = await agent.open("PUT", path, body, { "if-none-match": "*" });
  const text = (await answer.toArray()).join("");
  expect(answer.statusCode, text).toBe(200);
  return text;
}
const PATIENT = `timeoutMs=${PATIENCE_MS}`;
const UNKNOWN_ID = { body: 1, refusal: "ERR_NOT_FOUND" };
const installKey = () => agent.text("POST", "/v1/keys", JSON.stringify({ key: OTHER_KEY }));

/** By method and path. All other routes are asked once, without query and body. */
const askings = (): Readonly<Record<string, readonly Asking[]>> => ({
  "GET /v1/maps/{map}": [
    {},
    { path: "/v1/maps/small" },
    { path: "/v1/maps/small?limit=100&prefix=c" },
  ],
  "GET /v1/maps/{map}/changes": [{}, { path: "/v1/maps/small/changes" }],
  "GET /v1/maps/{map}/keys/{key}": [{}, { path: `${SWAPPED}?latest=true`, before: setSwapped }],
  "PUT /v1/maps/{map}/keys/{key}": [
    { body: DENSE },
    {
      path: `${SWAPPED}?policy=all`,
      body: SWAPPED_VALUE,
      headers: { "if-match": "*" },
      before: setSwapped,
    },
  ],
  "POST /v1/maps/{map}/keys/{key}/add": [
    { path: "/v1/maps/large/keys/n/add?policy=all", body: {} },
  ],
  "POST /v1/maps/{map}/keys/{key}/take": [
    { path: `${TOKEN}/take?policy=majority`, before: setToken },
  ],
  "GET /v1/maps/{map}/export": [{}, { path: "/v1/maps/small/export" }],
  "POST /v1/maps/{map}/import": [{ body: { key: "k0", value: DENSE } }],
  "POST /v1/counters/{counter}": [{ body: {} }],
  // Later routes still need the large map and set.
  "DELETE /v1/maps/{map}": [{ path: "/v1/maps/old-map" }],
  "DELETE /v1/sets/{set}": [{ path: "/v1/sets/old-set" }],
  "DELETE /v1/counters/{counter}": [{ path: "/v1/counters/old-counter" }],
  "PUT /v1/state/keys/{key}": [{ body: DENSE }],
  "POST /v1/topics/{topic}": [{ body: "x".repeat(1_000_000) }],
  "PUT /v1/tags": [{ body: { tags: { role: "web" } } }],
  "PATCH /v1/tags": [{ body: { set: { dc: "east" } } }],
  "POST /v1/join": [{ body: { addresses: [agent.serf.address] } }],
  "POST /v1/members/{name}/force-leave": [{ refusal: "ERR_MEMBER_ALIVE" }],
  "POST /v1/serf/queries/{name}": [{ body: { timeoutMs: 200 } }],
  "POST /v1/serf/answers/{id}": [UNKNOWN_ID],
  "POST /v1/keys": [{ body: { key: OTHER_KEY } }],
  "PUT /v1/keys/primary": [{ body: { fingerprint: fingerprintOf(KEY) } }],
  "DELETE /v1/keys/{fingerprint}": [{ before: installKey }],
  "DELETE /v1/rings/{ring}": [{ before: () => agent.text("PUT", "/v1/rings/ring") }],
  "POST /v1/rings/{ring}/once/{key}": [{ path: `?${PATIENT}` }],
  "POST /v1/leases/{lease}": [{ refusal: "ERR_LEASE_OVER" }],
  "POST /v1/requests/{name}": [{ path: `/v1/requests/echo?member=full&${PATIENT}`, body: DENSE }],
  "POST /v1/requests/{name}/parts": [
    { path: `/v1/requests/echo/parts?member=full&${PATIENT}`, body: DENSE },
  ],
  // The two before are answered through the first of these.
  "POST /v1/answers/{id}": [UNKNOWN_ID],
  "POST /v1/answers/{id}/error": [{ ...UNKNOWN_ID, body: { message: "no" } }],
  "PUT /v1/tracked/{id}": [UNKNOWN_ID],
  // A result takes 8 s of the fixed timeout of 13 s, which a busy machine can miss. The gate has `commands/aggregate.slow.test.ts`.
  "POST /v1/aggregates/{aggregate}": sized([], [{}]),
  "GET /v1/aggregates/{aggregate}": sized(
    [],
    [{ before: () => agent.text("POST", "/v1/aggregates/rss") }],
  ),
});

/** They are no part of the API's document. */
const DASHBOARD = ["/", "/page/dashboard.js", "/page/dashboard.css", "/v1/dashboard/serf"];
const LEAVE = "POST /v1/leave";

/** A command line of `serf`, and a part of its output. Only ghosts have the tag `note`, and they answer no query. */
const rpcLines = (): readonly (readonly [line: string, output: string])[] => [
  ["members", "ghost-7 "],
  ["members -name=(?:a*a*){50}[bc]|ghost-7", "ghost-7 "],
  ["members -name=(abcdefghi){88}|full", "full "],
  [String.raw`members -name=\pL\pN\pS\pP\pM\pC\pZ\PL(?i)[b-\x{800}]|full`, "full "],
  ["members -tag=note=n+", "ghost-7 "],
  ["info", "health_score"],
  ["rtt full full", "Estimated"],
  ["event deploy now", "dispatched"],
  ["query -timeout=200ms -tag=note=n+ load", "Total Responses: 0"],
  ["tags -set=zone=a", "Successfully"],
  [`join ${agent.serf.address}`, "Successfully"],
  ["force-leave unknown", ""],
];

let agent: FullAgent;

const lacksMeter = lacks(
  existsSync("/proc/thread-self/schedstat") ? undefined : "this is no Linux",
);

describe.skipIf(lacksSerf || lacksMeter)("an agent with full maps and many members", () => {
  beforeAll(async () => {
    agent = await FullAgent.start("full", SIZES.heapMiB);
    await agent.fill(SIZES);
    report(`${agent.smallKeys} small keys`);
    void answerRequests(await agent.open("POST", "/v1/handlers/echo")).catch(() => {});
  }, 900_000);

  afterAll(() => agent.end());

  it("has short turns for every route", { timeout: 900_000 }, async () => {
    let routes: string[] = [];
    await measure("GET /openapi.json, the first time", async () => {
      const { paths } = JSON.parse(await agent.text("GET", "/openapi.json"));
      routes = Object.entries<object>(paths).flatMap(([path, methods]) => {
        return Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`);
      });
    });
    const special = askings();
    expect(routes).toEqual(expect.arrayContaining([LEAVE, ...Object.keys(special)]));
    // Deletions come last, so that the others find something.
    const isDeletion = (route: string): number => Number(route.startsWith("DELETE"));
    const all = [...routes, ...DASHBOARD.map((path) => `GET ${path}`)];
    for (const route of all.toSorted((a, b) => isDeletion(a) - isDeletion(b))) {
      for (const asking of route === LEAVE ? [] : (special[route] ?? [{}])) {
        const label = [route, asking.path ?? "", ...Object.keys(asking.headers ?? {})].join(" ");
        await measure(label, () => ask(route, asking));
      }
    }
  });

  it(
    "has short turns for Serf's commands, while one follows its log and events",
    { timeout: 900_000 },
    async () => {
      const monitor = agent.monitor();
      await expect.poll(() => monitor.stdout).not.toBe("");
      for (const [line, output] of rpcLines()) {
        const [command = "", ...flags] = line.split(" ");
        await measure(`serf ${line}`, async () => {
          expect.soft(await agent.rpc(command, flags), line).toContain(output);
        });
      }
      await expect.poll(() => monitor.stdout).toContain("deploy");
      monitor.kill();
    },
  );

  // Each waits for the ghosts, for more than ten seconds.
  it.runIf(isNightly)(
    "has short turns for Serf's commands for keys",
    { timeout: 900_000 },
    async () => {
      await measure("serf keys, all four at once", async () => {
        const flags = ["-list", `-install=${KEY}`, `-use=${KEY}`, `-remove=${OTHER_KEY}`];
        for (const output of await Promise.all(flags.map((flag) => agent.rpc("keys", [flag])))) {
          expect.soft(output).toMatch(/nodes reported|have answered/u);
        }
      });
    },
  );

  it("has short turns under pipelined requests", async () => {
    await measure("pipelined requests", async () => {
      const lines = ["GET /openapi.json", "GET /v1/members", ...Array(98).fill("GET /health")];
      const requests = Array.from(
        { length: sized(100, 2000) },
        (_, i) => [lines[i % 100]] as const,
      );
      const sockets = Array.from({ length: sized(2, 16) }, () => agent.pipeline(requests));
      for (const text of await Promise.all(sockets.map((socket) => socket.toArray()))) {
        expect(text.join("").split("HTTP/1.1 200").length - 1).toBe(requests.length);
      }
    });
  });

  it("has short turns, and enough memory, for many readers of its maps that stall", async () => {
    await measure("stalled readers", async () => {
      const sockets = Array.from({ length: sized(12, 200) }, (_, i) => {
        return agent.pipeline([[`GET /v1/maps/${i % 2 === 0 ? "large" : "small"}`]]);
      });
      await Promise.all(sockets.map((socket) => once(socket, "readable")));
      const limit = sized(100, 1000);
      const { entries } = JSON.parse(await agent.text("GET", `/v1/maps/small?limit=${limit}`));
      expect(entries).toHaveLength(limit);
      for (const socket of sockets) socket.destroy();
    });
  });

  it("lists a whole map, sorted", async () => {
    const { entries } = JSON.parse(await agent.text("GET", "/v1/maps/small"));
    const keys: string[] = entries.map(({ key }: { key: string }) => key);
    expect(keys).toHaveLength(agent.smallKeys);
    expect(keys.every((key, i) => i === 0 || keys[i - 1]! < key)).toBe(true);
  });

  it("has answered Serf's probes all the time", async () => {
    const { asked, answeredMs } = agent.probes;
    const slowest = Math.round(Math.max(...answeredMs));
    report(`${answeredMs.length} of ${asked} probes answered, the slowest in ${slowest} ms`);
    // The last ones are on their way. Serf waits 500 ms for each, which a busy machine can miss.
    if (isNightly) expect.soft(answeredMs.length).toBeGreaterThanOrEqual(asked - 5);
    await expect.poll(() => agent.probes.answeredMs.length).toBeGreaterThan(answeredMs.length);
    await expect.poll(async () => (await agent.serf.member("full"))?.status).toBe("alive");
  });

  it("has short turns while a new agent copies its maps", { timeout: 900_000 }, async () => {
    const copy = async (newcomer: FullAgent): Promise<number> => {
      const sizes = await mapSizes(agent);
      expect(sizes).toContain(`small ${agent.smallKeys}`);
      await Promise.all([agent.longestTurn(), newcomer.longestTurn()]);
      await newcomer.text("POST", "/v1/join", JSON.stringify({ addresses: [agent.address] }));
      await until("the new agent has all maps", 120_000, async () => {
        const { maps } = JSON.parse(await newcomer.text("GET", "/v1/stats"));
        return maps.loading === 0 && `${await mapSizes(newcomer)}` === `${sizes}`;
      });
      const ms = await newcomer.longestTurn();
      await expectShort("the first copy, at the holder", () => agent.longestTurn());
      await newcomer.text("POST", "/v1/leave");
      return ms;
    };
    await expectShort("the first copy, at the new agent", () => withNewAgent(copy, "copier"));
  });

  it("has short turns when it leaves with an open ring", { timeout: 900_000 }, async () => {
    expect(await agent.text("PUT", "/v1/rings/ring")).toContain('"ring":"ring"');
    const leave = async (): Promise<number> => {
      await agent.longestTurn();
      expect(await agent.text("POST", "/v1/leave")).toContain('"told":');
      return agent.longestLastTurn();
    };
    await expectShort(LEAVE, leave);
  });

  it(
    "has short turns in a first join, where all members are news",
    { timeout: 900_000 },
    async () => {
      await expectShort("the first join, and serf leave", () =>
        withNewAgent(async (newcomer) => {
          await newcomer.longestTurn();
          await newcomer.text(
            "POST",
            "/v1/join",
            JSON.stringify({ addresses: [agent.serf.address] }),
          );
          const { members } = JSON.parse(await newcomer.text("GET", "/v1/stats"));
          // A ghost that a busy machine has kept from answering stays dead.
          expect(members.alive).toBeGreaterThanOrEqual(sized(2, 0.9 * SIZES.members));
          expect(await newcomer.rpc("leave")).toContain("Graceful leave complete");
          return newcomer.longestLastTurn();
        }),
      );
    },
  );
});

function report(figure: string): void {
  if (isNightly) process.stdout.write(`${figure}\n`);
}

async function measure(label: string, work: () => Promise<void>): Promise<void> {
  await expectShort(label, async () => {
    await agent.longestTurn();
    await work();
    return agent.longestTurn();
  });
}

/** Nothing is tried twice: the first time is the slowest, since its code is not compiled yet. */
async function expectShort(label: string, longestTurn: () => Promise<number>): Promise<void> {
  const ms = await longestTurn();
  report(`${ms.toFixed(1)}\t${label}`);
  if (isNightly) expect.soft(ms, label).toBeLessThan(PROBE_TIMEOUT_MS);
}

/** For what an agent does only once. */
async function withNewAgent(
  work: (newcomer: FullAgent) => Promise<number>,
  name = "new",
): Promise<number> {
  const newcomer = await FullAgent.start(name, SIZES.heapMiB);
  try {
    return await work(newcomer);
  } finally {
    newcomer.end();
  }
}

async function mapSizes(holder: FullAgent): Promise<string[]> {
  const { maps } = JSON.parse(await holder.text("GET", "/v1/maps"));
  // A new agent also holds the tombstones of destroyed maps, and lists those maps as empty.
  return (maps as { name: string; keys: number }[])
    .filter(({ keys }) => keys > 0)
    .map(({ name, keys }) => `${name} ${keys}`)
    .sort();
}

async function ask(route: string, asking: Asking): Promise<void> {
  const { path = "", body, headers, refusal, before } = asking;
  const [method, pattern] = route.split(" ") as [string, string];
  const usual = pattern.replaceAll(/\{(\w+)\}/gu, (_, name: string) => PARAMS[name] ?? name);
  await before?.();
  const target = path.startsWith("/") ? path : usual + path;
  const answer = await agent.open(method, target, JSON.stringify(body), headers);
  const isStream = answer.headers["content-type"] === "text/event-stream";
  let end = "";
  for await (const piece of answer) {
    const text = end + piece;
    end = text.slice(-300);
    if (isStream && text.includes("\n\n")) break;
  }
  if (refusal === undefined) expect.soft(answer.statusCode, `${route}: ${end}`).toBe(200);
  else expect.soft(end, route).toContain(refusal);
}

/** The handler `echo`, as a client. */
async function answerRequests(input: IncomingMessage): Promise<void> {
  for await (const line of createInterface({ input })) {
    const [, id] = /"type":"request","id":"([^"]+)"/u.exec(line) ?? [];
    if (id !== undefined) await agent.text("POST", `/v1/answers/${id}`, DENSE_VALUE);
  }
}
