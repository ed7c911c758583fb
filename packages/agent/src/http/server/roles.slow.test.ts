/** The tokens of a real agent, against every route that it serves. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { Command, until } from "@hearsay/terminal/test/processes";
import { createNode } from "hearsay";
import { afterAll, beforeAll, expect, it } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { runCommand } from "../../cli.ts";
import { pageRoutes } from "../../page/page-routes.ts";
import { fingerprintOf } from "../../secrets/key-text.ts";
import { createApi } from "../api.ts";
import { mapBrowserRoutes } from "../dashboard/dashboard-maps.ts";
import { serfActivityRoute } from "../dashboard/dashboard-serf.ts";
import type { Route } from "./route.ts";

const KEY = "bWFya2VkIGNsdXN0ZXIgaw==";
const RPC_KEY = "marked-key-of-the-rpc";
const SCRIPT_PASSWORD = "marked-password-in-a-script";
const TOKENS = {
  read: "marked-read-only-token",
  app: "marked-application-token",
  admin: "marked-admin-token",
};

// These lists repeat the routes' declarations on purpose: a change of rights must be made twice.
const OPEN = new Set(["getHealth", "getReady", "getPage", "getPageFile"]);
const ADMIN_ONLY = new Set(
  [
    ["listKeys", "installKey", "useKey", "removeKey"],
    ["join", "leave", "forceLeave", "setTags", "changeTags"],
    ["sendSerfEvent", "askSerfQuery"],
  ].flat(),
);
const POSTS_THAT_READ = new Set(["examine", "askView", "computeAggregate"]);
const APP_WRITES =
  /^\/v1\/(?:maps|sets|counters|state|topics|requests|handlers|answers|serf\/answers|presence|tracked|rings|jobs|locks|leases)\//u;

const model = createNode({ ...LOOPBACK, name: "model" });
const ROUTES = [
  ...createApi(model).routes,
  ...pageRoutes(),
  ...mapBrowserRoutes(model),
  serfActivityRoute(undefined, { recent: () => [] }),
];

let agent: Command;
let http: string;

beforeAll(async () => {
  const flags = {
    name: "a",
    bind: "127.0.0.1:0",
    http: "127.0.0.1:0",
    encrypt: KEY,
    "rpc-addr": "127.0.0.1:0",
    "rpc-auth": RPC_KEY,
    "http-token": TOKENS.admin,
    "http-app-token": TOKENS.app,
    "http-read-token": TOKENS.read,
    "map-policy": "majority",
    "event-handler": `member-join=exit 3 # ${SCRIPT_PASSWORD}`,
  };
  const args = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]);
  agent = new Command(["agent", "--ready-json", ...args]);
  await agent.shows(/\n/u);
  ({ http } = JSON.parse(agent.stdout));
});

afterAll(async () => {
  agent.child.kill("SIGKILL");
  await Promise.all([agent.ended, model.stop()]);
});

/** The status, and the whole answer or the beginning of a stream. */
async function ask(token: string | undefined, method: string, path: string, body?: string) {
  const headers = {
    "content-type": "application/json",
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
  };
  const answer = await fetch(`http://${http}${path}`, { method, headers, body: body ?? null });
  const { status } = answer;
  if (answer.headers.get("content-type") !== "text/event-stream")
    return { status, text: await answer.text() };
  const reader = answer.body?.getReader();
  const first = await reader?.read();
  await reader?.cancel();
  return { status, text: Buffer.from(first?.value ?? []).toString() };
}

function call(token: string | undefined, { method, path, body }: Route) {
  return ask(token, method, path.replaceAll(/\{\w+\}/gu, "a"), body && "1");
}

function expectedUsers({ operation, method, path }: Route): string[] {
  if (OPEN.has(operation)) return ["none", "wrong", "read", "app", "admin"];
  if (ADMIN_ONLY.has(operation)) return ["admin"];
  if (method === "GET" || POSTS_THAT_READ.has(operation)) return ["read", "app", "admin"];
  return APP_WRITES.test(path) ? ["app", "admin"] : ["a new route: add it to this test"];
}

it("every route admits exactly the tokens of its role, and its answers reveal no stronger credential", async () => {
  // The result of the event handler must be there to be leaked.
  await until(async () => {
    expect((await ask(TOKENS.admin, "GET", "/v1/dashboard/serf")).text).toContain(SCRIPT_PASSWORD);
  });
  const clients = Object.entries({ none: undefined, wrong: RPC_KEY, ...TOKENS });
  const marked = [KEY, fingerprintOf(KEY), RPC_KEY, SCRIPT_PASSWORD, ...Object.values(TOKENS)];
  expect(ROUTES.length).toBeGreaterThan(75);
  for (const route of ROUTES) {
    const users: string[] = [];
    for (const [role, token] of clients) {
      const what = `${route.method} ${route.path} as ${role}`;
      // The last test leaves.
      const isLeave = role === "admin" && route.operation === "leave";
      const { status, text } = isLeave ? { status: 200, text: "" } : await call(token, route);
      if (status !== 401 && status !== 403) users.push(role);
      else expect(text, what).toContain(role in TOKENS ? "ERR_FORBIDDEN" : "ERR_TOKEN");
      if (role !== "admin")
        expect(
          marked.filter((one) => text.includes(one)),
          what,
        ).toEqual([]);
    }
    expect(users, `${route.method} ${route.path}`).toEqual(expectedUsers(route));
  }
});

it("HEAD needs the same token as GET", async () => {
  expect((await ask(TOKENS.app, "HEAD", "/v1/keys")).status).toBe(403);
});

it("only the admin token reaches the library's own names", async () => {
  const named = ROUTES.filter(({ path }) => /\{(?:map|set|counter|topic|ring|room)\}/u.test(path));
  expect(named.length).toBeGreaterThan(20);
  for (const route of named) {
    for (const name of ["hearsay.maps", "%68earsay%2Esessions%20login"]) {
      const path = route.path.replace(/\{\w+\}/u, name);
      expect((await call(TOKENS.app, { ...route, path })).status, path).toBe(403);
    }
  }
  for (const path of [
    "/v1/requests/hearsay.maps?member=a",
    "/v1/handlers/hearsay.maps",
    "/v1/locks/a?ring=hearsay.maps",
    "/v1/jobs/hearsay.maps",
  ]) {
    expect((await ask(TOKENS.app, "POST", path)).text, path).toContain(
      "does not begin with hearsay.",
    );
  }
  expect((await ask(TOKENS.admin, "GET", "/v1/rings")).text).toContain("hearsay.maps");
  expect((await ask(TOKENS.admin, "GET", "/v1/maps/hearsay.sessions%20login")).status).toBe(200);
});

it("the read-only token cannot choose a map's policy", async () => {
  for (const query of ["latest=true", "latest=true&policy=quorum:3"]) {
    const path = `/v1/maps/missing/keys/k?${query}`;
    expect((await ask(TOKENS.read, "GET", path)).status).toBe(403);
    expect((await ask(TOKENS.app, "GET", path)).status).toBe(404);
  }
});

it("no token lists the keys through Serf's internal queries", async () => {
  const path = "/v1/serf/queries/_serf_list-keys";
  expect((await ask(TOKENS.app, "POST", path, "{}")).status).toBe(403);
  expect((await ask(TOKENS.admin, "POST", path, "{}")).status).toBe(400);
});

async function run(token: string, line: string) {
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: http, HEARSAY_HTTP_TOKEN: token });
  const status = await runCommand(line.split(" "), terminal);
  return [status, terminal.stdout.text + terminal.stderr.text];
}

it("commands work with a limited token, or name the token that they need", async () => {
  expect(await run(TOKENS.app, "kv set flags dark true")).toEqual([0, expect.anything()]);
  expect(await run(TOKENS.read, "kv get flags dark")).toEqual([0, "true\n"]);
  for (const line of ["members", "info", "doctor", "explain a", "topics"]) {
    expect(await run(TOKENS.read, line), line).toEqual([0, expect.anything()]);
  }
  expect(await run(TOKENS.read, "kv set flags dark false")).toEqual([
    1,
    expect.stringContaining(
      "application token (--http-app-token), but the request has its read-only token",
    ),
  ]);
  expect(await run(TOKENS.app, "leave")).toEqual([
    1,
    expect.stringContaining("admin token (--http-token)"),
  ]);
  expect(await run(TOKENS.admin, "leave")).toEqual([0, expect.anything()]);
});
