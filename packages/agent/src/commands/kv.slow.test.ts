/** Commands of maps, between two agents on real sockets. */
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { LOOPBACK } from "../../../../scripts/gate.mjs";
import { runCommand } from "../cli.ts";
import { createApi } from "../http/api.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { until } from "@hearsay/terminal/test/processes";

const nodes: HearsayNode[] = [];
const servers: HttpServer[] = [];

beforeAll(async () => {
  for (const name of ["a", "b"]) {
    const maps = { holdAll: true };
    const node = createNode({ name, ...LOOPBACK, maps });
    await node.start();
    // This is what --map-policy does.
    node.ring("hearsay.maps", { policy: "all" });
    nodes.push(node);
    servers.push(await serveHttp(createApi(node), { host: "127.0.0.1", port: 0 }));
  }
  await nodes[1]!.join(nodes[0]!.address);
  await until(() => {
    if (nodes[0]!.stats().members.alive !== 2) throw new Error("not met yet");
  });
});

afterAll(async () => {
  for (const server of servers) await server.close(50);
  await Promise.all(nodes.map((node) => node.stop()));
});

const kv = (agent: 0 | 1, ...line: string[]) => command(agent, "kv", ...line);

async function command(agent: 0 | 1, ...line: string[]) {
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: servers[agent]!.address });
  const status = await runCommand(line, terminal);
  return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
}

const said = (stdout: string) => ({ status: 0, stdout, stderr: "" });

describe("hearsay kv", () => {
  it("sets at one agent what another has, although nobody has opened the map there", async () => {
    const set = ["set", "flags", "dark mode", "true", "--copies", "1"];
    expect(await kv(0, ...set)).toEqual(
      said("flags dark mode is set, confirmed by 1 other replica\n"),
    );
    expect(await kv(1, "get", "flags", "dark mode")).toEqual(said("true\n"));
    await kv(1, "set", "flags", "who", "ann \u001B[2J");
    await until(async () => {
      expect(await kv(0, "get", "flags", "who")).toEqual(said("ann \\u{1b}[2J\n"));
    });
    expect(await kv(0, "list", "flags")).toEqual(
      said("KEY        VALUE\ndark mode  true\nwho        ann \\u{1b}[2J\n"),
    );
    const { stdout } = await kv(1, "list", "--json");
    expect(JSON.parse(stdout).maps).toMatchObject([{ name: "flags", keys: 2, holders: ["a"] }]);
    expect((await kv(1, "list")).stdout).toMatch(
      /^MAP +KIND +KEYS +CONFLICTS +DELETED +DURABLE +ALSO AT\nflags +last-writer-wins +2 +0 +0 +no +a\n$/,
    );
  });

  it.each(["", ".", ".."])("refuses the key '%s', which no path can have", async (key) => {
    const { status, stderr } = await kv(0, "set", "flags", key, "1");
    expect(status).toBe(2);
    expect(stderr).toContain('expected a name that is not empty, "." or ".."');
  });

  it("sets a value and an element for some time", async () => {
    const lease = async (ttlMs: string): Promise<void> => {
      await kv(0, "set", "leases", "job", "ann", "--ttl-ms", ttlMs, "--copies", "1");
      await command(0, "set", "add", "online", "ann", "--ttl-ms", ttlMs, "--copies", "1");
    };
    await lease("600000");
    expect(await kv(1, "get", "leases", "job")).toEqual(said("ann\n"));
    expect(await command(1, "set", "list", "online")).toEqual(said("ann\n"));
    await lease("200");
    await until(async () => {
      expect(await kv(1, "get", "leases", "job")).toMatchObject({ status: 1 });
      expect(await command(1, "set", "list", "online")).toEqual(said("\n"));
    });
    const refused = await kv(0, "set", "leases", "job", "ann", "--ttl-ms", "0");
    expect(refused).toMatchObject({ status: 2 });
  });

  it("deletes, and what is gone is not found", async () => {
    await kv(0, "set", "more", "x", '{"on":[1]}');
    expect(JSON.parse((await kv(0, "get", "more", "x", "--json")).stdout)).toEqual({
      map: "more",
      key: "x",
      value: { on: [1] },
    });
    const gone = await kv(0, "delete", "more", "x", "--copies", "1");
    expect(gone).toEqual(said("more x is deleted, confirmed by 1 other replica\n"));
    expect(await kv(1, "get", "more", "x")).toEqual({
      status: 1,
      stdout: "",
      stderr: 'hearsay: no key "x" in map "more"\n',
    });
  });

  it("watches what others change", async () => {
    await kv(0, "set", "watched", "old", "0", "--copies", "1");
    const watched = kv(1, "watch", "watched", "--count", "3");
    const raw = kv(1, "watch", "watched", "--count", "1", "--json");
    await until(() => {
      expect(nodes[1]!.maps().find(({ name }) => name === "watched")?.watchers).toBe(2);
    });
    await kv(0, "set", "watched", "x", "1", "--copies", "1");
    const shared = await kv(0, "set", "watched", "y", "two", "--copies", "all");
    expect(shared.stdout).toContain("confirmed by all reachable replicas");
    await kv(0, "delete", "watched", "x", "--copies", "1");
    expect(await watched).toEqual(said("x  1\ny  two\nx  is deleted\n"));
    const change = { type: "set", map: "watched", key: "x", value: 1, local: false };
    expect(JSON.parse((await raw).stdout)).toMatchObject(change);
  });

  it("takes several elements, keys and words at once", async () => {
    const added = await command(0, "set", "add", "guests", "zoë", "ann", "bob");
    expect(added).toEqual(said("guests zoë is added\nguests ann is added\nguests bob is added\n"));
    const removed = await command(0, "set", "delete", "guests", "bob", "zoë", "--json");
    expect(JSON.parse(removed.stdout)).toMatchObject([{ element: "bob" }, { element: "zoë" }]);
    expect(await command(0, "set", "list", "guests")).toEqual(said("ann\n"));
    for (const key of ["a", "b"]) await kv(0, "set", "several", key, "1");
    expect(await kv(0, "delete", "several", "a", "b")).toEqual(
      said("several a is deleted\nseveral b is deleted\n"),
    );
    expect((await command(0, "publish", "chat", "good", "morning")).stdout).toBe(
      "published 12 bytes on chat\n",
    );
  });

  it("lists keys and elements by prefix and in pages", async () => {
    for (const key of ["u/3", "v", "u/1", "a", "u/2"]) {
      await kv(0, "set", "paged", key, "1");
      await command(0, "set", "add", "paged-set", key);
    }
    expect(await kv(0, "list", "paged", "--prefix", "u/", "--limit", "2")).toEqual({
      status: 0,
      stdout: "KEY  VALUE\nu/1  1\nu/2  1\n",
      stderr: "hearsay: more results are available; continue with --after u/2\n",
    });
    const rest = await kv(0, "list", "paged", "--prefix", "u/", "--limit", "1", "--after", "u/2");
    expect(rest).toEqual(said("KEY  VALUE\nu/3  1\n"));
    const line = ["set", "list", "paged-set", "--after", "a", "--limit", "1", "--json"];
    const page = { set: "paged-set", elements: ["u/1"], next: "u/1" };
    expect(JSON.parse((await command(0, ...line)).stdout)).toEqual(page);
  });

  it("adds to a key, and each addition of any agent gets a number of its own", async () => {
    await kv(0, "set", "views", "text", "many", "--copies", "1");
    const added = await Promise.all(
      ([0, 1, 0, 1] as const).map((at) => kv(at, "add", "views", "p")),
    );
    expect(added.map(({ stdout }) => stdout).sort()).toEqual(["1\n", "2\n", "3\n", "4\n"]);
    expect(await kv(1, "add", "views", "p", "--", "-5")).toEqual(said("-1\n"));
    expect(await kv(0, "get", "views", "p", "--latest")).toEqual(said("-1\n"));
    const url = `http://${servers[0]!.address}/v1/maps/views/keys/text/add`;
    const headers = { "content-type": "application/json" };
    const refused = await fetch(url, { method: "POST", headers, body: "{}" });
    expect(refused.status).toBe(409);
    expect(await refused.text()).toMatch(/ERR_NOT_UPDATED.*whole number/u);
  });

  it("gives a key to one of all requests that take it", async () => {
    const url = `http://${servers[0]!.address}/v1/maps/plain/keys/t/take`;
    const refused = await fetch(url, { method: "POST" });
    expect([refused.status, await refused.text()]).toEqual([
      400,
      expect.stringContaining("policy"),
    ]);
    for (const at of [0, 1] as const) await kv(at, "open", "tokens", "--policy", "majority");
    await kv(0, "set", "tokens", "t", "ann", "--if-absent");
    const answers = await Promise.all(
      [0, 1, 0, 1].map((at) =>
        fetch(`http://${servers[at]!.address}/v1/maps/tokens/keys/t/take`, { method: "POST" }),
      ),
    );
    expect(answers.map(({ status }) => status).sort()).toEqual([200, 404, 404, 404]);
    const taken = await answers.find(({ ok }) => ok)?.json();
    expect(taken).toEqual({ map: "tokens", key: "t", value: "ann" });
  });

  it("lets one of two agents win a compare-and-swap", async () => {
    await kv(0, "set", "seats", "other", "0", "--copies", "1");
    const race = async (round: string, ...condition: string[]): Promise<string> => {
      const both = ([0, 1] as const).map((at) =>
        kv(at, "set", "seats", "1a", round + at, ...condition),
      );
      const statuses = (await Promise.all(both)).map(({ status }) => status);
      expect(statuses.toSorted()).toEqual([0, 1]);
      const [etag, value] = (await kv(1, "get", "seats", "1a", "--etag")).stdout.split("\n");
      expect(value).toBe(round + statuses.indexOf(0));
      return etag!;
    };
    const first = await race("first", "--if-absent");
    const second = await race("second", "--if-match", first);
    const stale = await kv(0, "delete", "seats", "1a", "--if-match", first);
    expect(stale.stderr).toContain("If-Match: the key has a different value");
    expect(await kv(0, "delete", "seats", "1a", "--if-match", second)).toMatchObject({ status: 0 });
    expect((await kv(1, "get", "seats", "1a", "--latest")).stderr).toContain('no key "1a"');
  });

  it("opens nothing by reading", async () => {
    expect(await kv(0, "list", "unknown")).toEqual(said("KEY  VALUE\n"));
    expect((await kv(0, "get", "unknown", "x")).stderr).toContain('no key "x" in map "unknown"');
    expect(await command(0, "set", "list", "unknown")).toEqual(said("\n"));
    expect(await command(0, "counter", "get", "unknown")).toEqual(said("0\n"));
    const stop = new AbortController();
    const { address } = servers[1]!;
    const path = `http://${address}/v1/maps/later/changes`;
    const answer = await fetch(path, { signal: stop.signal });
    const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader();
    expect((await reader.read()).value).toContain('"type":"open","map":"later","entries":[]');
    const names = nodes.flatMap((node) => node.maps().map(({ name }) => name));
    expect(names).not.toContain("unknown");
    expect(names).not.toContain("later");
    await kv(0, "set", "later", "x", "1");
    expect((await reader.read()).value).toContain('"map":"later","key":"x","value":1');
    stop.abort();
  });

  it("opens a map that keeps what is set at once, and prints all that was", async () => {
    const kept = ["--conflict", "observed-remove"];
    await kv(0, "set", "carts", "ann", "milk", "--copies", "1", ...kept);
    const maps = JSON.parse((await kv(1, "list", "--json")).stdout).maps;
    expect(maps).toContainEqual(
      expect.objectContaining({ name: "carts", kind: "observed-remove", conflicts: 0 }),
    );
    const [here, there] = nodes.map((node) => node.map("carts"));
    await Promise.all([here!.set("ann", "salt"), there!.set("ann", "tea")]);
    await until(() => {
      for (const map of [here, there]) expect(map!.all("ann")).toHaveLength(2);
    });
    const [first, second] = here!.all("ann") as [string, string];
    expect(await kv(1, "get", "carts", "ann")).toEqual(said(`${first}\n`));
    expect(await kv(1, "get", "carts", "ann", "--all")).toEqual(said(`${first}\n${second}\n`));
    expect((await kv(0, "list", "carts")).stdout).toMatch(`ann  ${first} | ${second}\n`);
    const { values } = JSON.parse((await kv(0, "get", "carts", "ann", "--json")).stdout);
    expect(values).toEqual([first, second]);
    const refused = await kv(0, "set", "carts", "ann", "1", "--conflict", "last-writer-wins");
    expect(refused).toMatchObject({ status: 1, stdout: "" });
    expect(refused.stderr).toMatch(/"carts" is open already, as a map, observed-remove/);
  });

  it("lists counters and sets, which have commands of their own", async () => {
    const run = (...line: string[]) => command(0, ...line);
    expect(await run("counter", "add", "hits", "5", "--copies", "1")).toEqual(said("5\n"));
    expect(await run("counter", "add", "hits")).toEqual(said("6\n"));
    expect(await run("counter", "add", "hits", "--", "-2")).toEqual(said("4\n"));
    await until(async () => {
      expect(await command(1, "counter", "get", "hits")).toEqual(said("4\n"));
    });
    const added = await run("set", "add", "tags", "new\u001B[2J", "--copies", "1");
    expect(added).toEqual(said("tags new\\u{1b}[2J is added, confirmed by 1 other replica\n"));
    expect(await command(1, "set", "list", "tags")).toEqual(said("new\\u{1b}[2J\n"));
    const gone = await command(1, "set", "delete", "tags", "new\u001B[2J", "--copies", "1");
    expect(gone.stdout).toMatch(/is removed, confirmed by 1 other replica/);
    const { stdout } = await run("set", "list", "tags", "--json");
    expect(JSON.parse(stdout)).toEqual({ set: "tags", elements: [] });
    expect((await kv(0, "list")).stdout).toMatch(/hits +counter +0 +0 +0 +no +b\n/);
    expect((await run("counter", "get", "tags")).stderr).toMatch(/"tags" is open already, as a se/);
    expect(await run("counter", "add", "hits", "many")).toMatchObject({ status: 2 });
  });

  it.each([
    [["list", "m", "--conflict", "none"], 2, /--conflict: expected last-writer-wins or obs/],
    [["set", "m", "x", "1", "--copies", "many"], 2, /--copies: expected a whole number/],
    [["list", "--prefix", "a"], 2, /need the name of the map/],
    [["add", "m", "x", "1.5"], 2, /amount: expected a whole number/],
    [["set", "m", "x", "1", "--if-match", ""], 2, /--if-match: expected an ETag/],
    [["set", "m", "x", "1", "--if-absent", "--copies", "1"], 1, /copies: expected none/],
    [["watch", "m", "--count", "0"], 2, /--count: expected a whole number of 1 or more/],
    [["get", "x".repeat(65), "x"], 1, /map: expected a string of 1 to 64 bytes/],
    [["set", "m", "k".repeat(1025), "1"], 1, /key: expected a string of at most 1024 bytes/],
    [["set", "m", "x", "v".repeat(65_600)], 1, /body: expected at most 65536 bytes/],
  ])("%j ends with %i and says why", async (line, status, why) => {
    const result = await kv(0, ...line);
    expect(result).toMatchObject({ status, stdout: "" });
    expect(result.stderr).toMatch(why);
  });

  it("refuses bodies that are no JSON, and copies that are no number", async () => {
    const put = (url: string, body: string) => {
      const request = new Request(`http://127.0.0.1/v1/maps/m/keys/x${url}`, {
        method: "PUT",
        body,
      });
      return createApi(nodes[0]!).fetch(request);
    };
    expect((await put("", "on")).status).toBe(400);
    expect((await put("?copies=x", "1")).status).toBe(400);
    expect((await put("?copies=-1", "1")).status).toBe(400);
    const none = createNode({ name: "none", maps: false });
    const answer = await createApi(none).fetch(new Request("http://127.0.0.1/v1/maps/m"));
    expect(answer.status).toBe(503);
  });

  it("tells of a value that is no JSON", async () => {
    const encoding = { encode: () => Uint8Array.of(0xff), decode: () => 1 };
    await nodes[0]!.map("bytes", { encoding }).set("x", 1, { copies: 1 });
    expect((await kv(1, "get", "bytes", "x")).stderr).toMatch(/"x" in map "bytes" is not JSON/);
  });
});

it.each([
  ["kv", ["set", "k", "1"], "list", () => nodes[1]!.map("old kv").size],
  ["set", ["add", "k"], "list", () => nodes[1]!.set("old set").size],
  ["counter", ["add", "1"], "get", () => nodes[1]!.counter("old counter").value],
] as const)(
  "hearsay %s destroy empties the name on every agent",
  async (kind, write, read, count) => {
    const [name, [verb, ...rest]] = [`old ${kind}`, write];
    await command(0, kind, verb, name, ...rest, "--copies", "1");
    expect(count()).toBe(1);
    expect(await command(0, kind, "destroy", name)).toEqual(said(`${name} is destroyed\n`));
    expect(count()).toBe(0);
    expect((await command(0, kind, read, name)).status).toBe(0);
    const listed = async () => JSON.stringify(await command(1, "kv", "list", "--json"));
    expect(await listed()).not.toContain(name);
    await command(0, kind, verb, name, ...rest, "--copies", "1");
    expect(count()).toBe(1);
    expect(await listed()).toContain(name);
  },
);

it("hearsay counter add names a replica that has not confirmed the addition", async () => {
  const add = (...flags: string[]) =>
    command(0, "counter", "add", "confirmed", "--copies", "all", ...flags);
  expect(await add()).toEqual(said("1\n"));
  const counter = nodes[0]!.counter("confirmed");
  const spy = vi.spyOn(counter, "add");
  spy.mockResolvedValue({ copies: 0, unconfirmed: ["b"] } as never);
  const warning = 'hearsay: added, but not confirmed by "b"\n';
  expect(await add()).toEqual({ status: 0, stdout: "1\n", stderr: warning });
  expect(JSON.parse((await add("--json")).stdout)).toMatchObject({ unconfirmed: ["b"] });
});
