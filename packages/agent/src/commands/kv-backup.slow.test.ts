/** Backups of maps, with real files and an agent on a real socket. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { LOOPBACK } from "../../../../scripts/gate.mjs";
import { runCommand } from "../cli.ts";
import { AgentClient } from "../client/agent-client.ts";
import { exportMap } from "../client/map-export.ts";
import { importMap } from "../client/map-import.ts";
import { BACKUP_TYPE, backupHeader, readBackup } from "../files/backup-format.ts";
import { createApi } from "../http/api.ts";
import { jsonAnswer } from "../http/server/exchange.ts";
import type { Answer, ApiRequest } from "../http/server/exchange.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";

const node = createNode({ name: "a", ...LOOPBACK });
const folder = mkdtempSync(join(tmpdir(), "hearsay-backup-"));
const file = join(folder, "map.jsonl");
const GOOD = '{"key":"a","value":1}\n';
const DAY_MS = 86_400_000;
let server: HttpServer;
let intercept: ((request: ApiRequest) => Answer | undefined) | undefined;

beforeAll(async () => {
  await node.start();
  const api = createApi(node);
  const handle = (request: ApiRequest) => intercept?.(request) ?? api.handle(request);
  server = await serveHttp({ ...api, handle }, { host: "127.0.0.1", port: 0 });
});

beforeEach(() => void (intercept = undefined));

afterAll(async () => {
  await server.close(50);
  await node.stop();
  rmSync(folder, { recursive: true });
});

async function kv(args: string[], ...input: (string | Uint8Array)[]) {
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: server.address }, input);
  const status = await runCommand(["kv", ...args], terminal);
  return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
}

const failure = (status: number, text: string) => ({
  status,
  stderr: expect.stringContaining(text),
});

/** Calls the routes below /v1/maps of a virtual node, and resolves with the body of the answer. */
function mapRoutesOf(cluster: VirtualCluster, agent: HearsayNode) {
  const api = createApi(agent);
  return async (path: string, body?: string): Promise<string> => {
    const headers = { "content-type": BACKUP_TYPE };
    const init = body === undefined ? {} : { method: "POST", headers, body };
    const state = { isDone: false };
    const answer = api
      .fetch(new Request(`http://localhost/v1/maps/${path}`, init))
      .then((response) => response.text())
      .finally(() => (state.isDone = true));
    // The routes use the real event loop, and the node uses virtual time.
    while (!state.isDone) await cluster.sleep(20).then(() => setImmediate());
    return answer;
  };
}

it("restores any keys and bytes after clear(), and keeps other keys", async () => {
  const encoding = {
    encode: (hex: string) => Buffer.from(hex, "hex"),
    decode: (bytes: Uint8Array) => Buffer.from(bytes).toString("hex"),
  };
  const map = node.map("bytes", { encoding });
  const entries = [
    ["", ""],
    ["..", "null"],
    ["a/b\n\0\u2028😀", '{"é":[1]}'],
    ["__proto__", '{ "spaces":\n1.0 }'],
    ["\uFEFFmark", "\uFEFF1"],
    ["digits", "12345678901234567890"],
    ["invalid", Buffer.from([0x22, 0xff, 0x22])],
    ["k".repeat(1024), Buffer.alloc(65_536, 0xfe)],
  ] as const;
  for (const [key, value] of entries) await map.set(key, Buffer.from(value).toString("hex"));
  const before = new Map(map);
  expect(await kv(["export", "bytes", file])).toEqual({
    status: 0,
    stdout: "",
    stderr: "exported 8 keys from bytes\n",
  });
  const text = readFileSync(file, "latin1");
  expect(text).toContain(String.raw`"value":{"\u00e9":[1]}`);
  expect(text).toMatch(/^\{"format":"hearsay-map","version":2,[ -~\n]*\{"end":true,"keys":8\}\n$/u);
  await map.clear();
  await map.set("new", "00");
  expect((await kv(["import", "bytes", file, "--copies", "all"])).stdout).toBe(
    "imported 8 keys into bytes\n",
  );
  expect(new Map(map)).toEqual(before.set("new", "00"));
});

it("keeps expiry times, and skips expired lines", async () => {
  const expiresAt = new Date(Date.now() + 30 * DAY_MS);
  const lines = [
    { key: "a", value: 2, expiresAt: "2020-01-01 00:00:00+0100" },
    { key: "a", value: 2, expiresAt: "2020-01-01 00:00:00.123456+00" },
    { key: "b", value: 3, expiresAt },
  ];
  const { stdout } = await kv(
    ["import", "ttl"],
    GOOD,
    ...lines.map((line) => `${JSON.stringify(line)}\n`),
  );
  expect(stdout).toBe("imported 2 keys into ttl, and skipped 2 that had expired\n");
  const [, a, b] = (await kv(["export", "ttl"])).stdout.split("\n");
  expect(a).toBe(GOOD.trim());
  expect(Date.parse(JSON.parse(b!).expiresAt) / DAY_MS).toBeCloseTo(Number(expiresAt) / DAY_MS, 1);
});

it.each([false, true])(
  "stored bytes and their expiry reach other replicas (durable: %s)",
  async (durable) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b"], { database: new VirtualDatabase(cluster) });
      const [a, b] = nodes.map((one) => one.map("m", { durable }));
      await Promise.all([a!.ready(), b!.ready()]);
      const expiresAt = expect.closeTo(cluster.wallMs() + DAY_MS, -2);
      await a!.setStored("k", Uint8Array.of(0xff), { ttlMs: DAY_MS, copies: "all", strict: true });
      expect(b!.getStored("k")).toEqual({ bytes: Uint8Array.of(0xff), expiresAt });
    });
    await cluster.close();
  },
);

it("reads a byte-order mark, CRLF and empty lines, from a file and in pieces", async () => {
  const bytes = Buffer.from(`\uFEFF${GOOD.trim()}\r\n\r\n \n{"key":"a","value":"é\u010A😀"}`);
  await kv(["import", "piped text"], ...Array.from(bytes, (byte) => Uint8Array.of(byte)));
  writeFileSync(file, bytes);
  await kv(["import", "saved text", file]);
  for (const map of ["piped text", "saved text"])
    expect(Array.from(node.map(map))).toEqual([["a", "é\u010A😀"]]);
  expect(await kv(["import", "cut"], bytes.subarray(0, -3))).toMatchObject({ status: 2 });
});

it.each([GOOD, `\uFEFF${GOOD}`])("refuses %j in UTF-16", async (text) => {
  writeFileSync(file, text, "utf16le");
  expect(await kv(["import", "wide", file])).toMatchObject(
    failure(2, `${file}: line 1: expected text in UTF-8`),
  );
});

it.each([
  ["format-1", ""],
  ["format-2", ""],
  ["missing-replicas", expect.stringContaining("the writes of missing replicas: b")],
  ["source-cluster", ""],
])("imports the stored sample %s", async (name, stderr) => {
  const samples = new URL("../../../../checks/promises/samples/backups/", import.meta.url);
  const sample = readFileSync(new URL(`${name}.jsonl`, samples));
  const flags = name === "source-cluster" ? ["--other-cluster"] : [];
  if (flags.length > 0)
    expect(await kv(["import", name], sample)).toMatchObject(failure(1, "shop"));
  expect(await kv(["import", name, ...flags], sample)).toMatchObject({ status: 0, stderr });
  const map = node.map(name);
  expect([map.size, map.get("Zoë"), map.get("on")]).toEqual([3, { city: "Zürich 😀" }, true]);
  expect(map.getStored("bytes")?.bytes).toEqual(Uint8Array.of(0xff, 0));
});

it("warns of a wrong number of keys, and imports the keys", async () => {
  const end = '{"end":true,"keys":2}\n';
  const whole = backupHeader("m") + GOOD + GOOD + end;
  expect(await kv(["import", "counted"], whole, whole)).toMatchObject({ status: 0, stderr: "" });
  const warning = 'the end line has "keys":2, but the backup has 1';
  for (const part of [backupHeader("m") + GOOD + end, GOOD + end]) {
    expect(await kv(["import", "counted"], part)).toEqual({
      ...failure(0, warning),
      stdout: "imported 1 key into counted\n",
    });
  }
  const url = `http://${server.address}/v1/maps/counted/import`;
  const headers = { "content-type": BACKUP_TYPE };
  const answer = await fetch(url, { method: "POST", headers, body: GOOD + end });
  expect(await answer.json()).toMatchObject({ warnings: [expect.stringContaining(warning)] });
});

it("accepts every spelling of a number that keeps its value", async () => {
  const value = "[1.50,-0.15E1,1e21,0.000,1263469353043492900,0.30000000000000004,5e-324]";
  await kv(["import", "numbers"], `{"key":"12345678901234567.89","value":${value}}`);
  expect([...node.map("numbers").values()]).toEqual([JSON.parse(value)]);
});

it("says what to do without a writable temporary folder", async () => {
  vi.stubEnv("TMPDIR", join(folder, "missing"));
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await kv(["import", "m"], GOOD)).toMatchObject(failure(2, "set TMPDIR"));
});

it("an export waits for other replicas, and an import for their copy", async () => {
  const app = createNode({ name: "app", ...LOOPBACK, maps: { limits: { maxValueBytes: 1e5 } } });
  onTestFinished(() => app.close());
  onTestFinished(node.on("trouble", () => {}));
  await app.start();
  await app.join(node.address);
  const map = app.map("shared");
  await map.ready();
  await expect.poll(() => node.hasMap("shared")).toBe(true);
  await kv(["import", "shared"], GOOD);
  expect(map.get("a")).toBe(1);
  await map.set("large", "x".repeat(70_000));
  expect(await kv(["export", "shared"])).toMatchObject(failure(1, "65536"));
  await map.delete("large");
  await expect.poll(async () => (await kv(["export", "shared"])).stdout).toContain(GOOD);
});

it("restores a map into the place where it lives, or fails", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  const database = new VirtualDatabase(cluster);
  const [agent] = await cluster.form(["agent"], { database });
  const call = mapRoutesOf(cluster, agent);
  agent.map("durable", { durable: true });
  agent.map("plain");
  for (const name of ["durable", "plain"]) await call(`${name}/import`, GOOD);
  expect(database.row("durable", "a")).toBeDefined();
  const [durable, plain] = [await call("durable/export"), await call("plain/export")];

  for (const name of ["unknown", "plain"])
    expect(await call(`${name}/import`, durable)).toContain("backup is of a durable map");
  const unstated = plain.replace(',"durable":false', "");
  expect(await call("unknown/import", unstated)).toContain("start the agent with --durable-map");
  expect(agent.maps()).toHaveLength(2);
  expect(await call("unknown/import", plain)).toContain('"imported":1');
  expect(await kv(["import", "unknown"], durable)).toMatchObject(failure(1, "--database"));
});

it("an agent without the application's cluster name exports and imports nothing", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  const database = new VirtualDatabase(cluster);
  const [app] = await cluster.form(["app"], { database, cluster: "shop" });
  await cluster.run(() => app.map("flags", { durable: true }).set("old", 1));
  const [agent] = await cluster.form(["agent"], { database, maps: { holdAll: true } });
  await cluster.run(() => agent.ready().then(() => agent.join("app")));
  const call = mapRoutesOf(cluster, agent);
  for (const answer of [
    await call("flags/export"),
    await call("flags/export?allowMissingReplicas=true"),
    await call("flags/import", GOOD),
  ])
    expect(answer).toMatch(/ERR_OPTION.*the cluster name \\"shop\\".*--cluster/u);
  expect(await mapRoutesOf(cluster, app)("flags/export")).toContain('{"key":"old","value":1}');
});

it("an empty export names its cluster", async () => {
  node.map("nothing");
  const warning = "warning: the backup is empty, because the map had no keys in the cluster";
  const unnamed = await kv(["export", "nothing"]);
  expect(unnamed).toMatchObject(failure(0, `${warning} without a name`));
  expect(await kv(["import", "nothing"], unnamed.stdout)).toMatchObject({ status: 0 });

  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  const database = new VirtualDatabase(cluster);
  const [agent] = await cluster.form(["agent"], { database, cluster: "shpo" });
  agent.map("flags", { durable: true });
  const backup = await mapRoutesOf(cluster, agent)("flags/export");
  const inMemory = backup.replace("true", "false");
  expect(await kv(["import", "nothing", "--other-cluster"], inMemory)).toMatchObject(
    failure(0, `${warning} "shpo"`),
  );
});

it("an empty export replaces no backup that has keys", async () => {
  await node.map("emptied").set("a", 1);
  await kv(["export", "emptied", file]);
  const backup = readFileSync(file, "utf8");
  await node.map("emptied").clear();
  for (const earlier of [backup, `damaged\n${backup}`]) {
    writeFileSync(file, earlier);
    expect(await kv(["export", "emptied", file])).toMatchObject(failure(1, "delete the file"));
    expect([readFileSync(file, "utf8"), readdirSync(folder)]).toEqual([earlier, ["map.jsonl"]]);
  }
  // The file is first missing, then an empty backup, and then has no bytes.
  for (const prepare of [() => rmSync(file), () => {}, () => writeFileSync(file, "")]) {
    prepare();
    expect(await kv(["export", "emptied", file])).toMatchObject(failure(0, "exported 0 keys"));
  }
});

it("an import refuses another cluster's backup without --other-cluster", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  const [shop] = await cluster.form(["agent"], { cluster: "shop" });
  await cluster.run(() => shop.map("flags").set("b", 2));
  const call = mapRoutesOf(cluster, shop);
  const ofShop = await call("flags/export");
  expect(await call("copy/import", ofShop)).toContain('"imported":1');

  await node.map("unnamed").set("a", 1);
  const own = (await kv(["export", "unnamed"])).stdout;
  expect(await call("copy/import", own)).toMatch(/ERR_OPTION.*from the cluster without a name/u);
  for (const parts of [[ofShop], [ofShop, own], [own, ofShop]]) {
    expect(await kv(["import", "staging"], ...parts)).toMatchObject(
      failure(1, 'from the cluster "shop", but this agent is in the cluster without a name'),
    );
  }
  expect(node.maps().map(({ name }) => name)).not.toContain("staging");
  expect(await kv(["import", "staging", "--other-cluster"], ofShop)).toMatchObject({ status: 0 });
  expect(Array.from(node.map("staging"))).toEqual([["b", 2]]);
});

it.each([
  ["expected one complete JSON object", '{"key":"b","val'],
  ["expected text in UTF-8", Buffer.from('{"key":"é","value":1}', "latin1")],
  ["expected a line of at most", "x".repeat(3 << 20)],
  ["expected either value or base64", '{"key":"b"}'],
  ["expected version 1 or 2", '{"format":"hearsay-map","version":3}'],
  [
    'expected one complete JSON object, such as {"key":"a","value":1}, got an object that continues in the next line; for one object per line, use jq -c',
    "{\n}",
  ],
  ['unknown field "ttl"', '{"key":"b","value":1,"ttl":5}'],
  ["key: expected a well-formed", String.raw`{"key":"\ud800","value":1}`],
  ["key: expected a string of at most", `{"key":"${"é".repeat(513)}","value":1}`],
  ["limits.maxValueBytes", `{"key":"b","value":"${"x".repeat(65_536)}"}`],
  ["value: a number", '{"key":"b","value":12345678901234567890}'],
  ["value: a number", '{"key":"b","value":[1e999]}'],
  ["value: a number", '{"key":"b","value":1263469353043492864}'],
  ["value: a number", '{"key":"b","value":12345678901234567.89}'],
  ["value: a number", '{"key":"b","value":1e-999}'],
  ["base64", '{"key":"b","base64":"a?"}'],
  ["expiresAt", '{"key":"b","value":1,"expiresAt":"2030-01-01T00:00:00"}'],
  // `JSON.stringify` needs no stack for nested arrays, but does for objects with integer keys.
  ["limits.maxValueBytes", `{"key":"b","value":${"[".repeat(50_000)}${"]".repeat(50_000)}}`],
  [
    "value: the JSON is nested",
    `{"key":"b","value":${'{"0":'.repeat(20_000)}1${"}".repeat(20_000)}}`,
  ],
  [
    "expiresAt: expected a time at most 365 days",
    '{"key":"b","value":1,"expiresAt":"9999-01-01T00:00:00Z"}',
  ],
])("refuses a bad line before it writes the first batch: %s", async (message, line) => {
  expect(await kv(["import", "bad"], GOOD.repeat(501), "\n", line)).toMatchObject(
    failure(2, `line 503: ${message}`),
  );
  expect(node.map("bad").size).toBe(0);
});

it("no truncated export passes for a backup", async () => {
  await node.map("short").set("a", 1);
  const whole = Buffer.from((await kv(["export", "short"])).stdout.trim());
  const read = async (length: number) => {
    let last;
    for await (const { content } of readBackup([whole.subarray(0, length)])) last = content;
    return last;
  };
  expect(await read(whole.length)).toBe("end");
  for (let length = 0; length < whole.length; length++)
    await expect(read(length)).rejects.toThrow(/^line \d/u);
});

it("a broken export fails, and keeps the earlier backup", async () => {
  writeFileSync(file, "earlier");
  intercept = () => ({
    status: 200,
    headers: { "content-type": BACKUP_TYPE },
    body: backupHeader("m") + GOOD,
  });
  expect(await kv(["export", "m", file])).toMatchObject(failure(1, "failed after 1 key"));
  expect(await kv(["export", "m"])).toMatchObject(failure(1, "the output is incomplete"));
  expect([readdirSync(folder), readFileSync(file, "utf8")]).toEqual([["map.jsonl"], "earlier"]);
});

it("an import reports its progress, and how far it got", async () => {
  let batches = 0;
  const full = jsonAnswer({ error: { code: "ERR_QUEUE_FULL", message: "the map is full" } }, 503);
  const done = jsonAnswer({ map: "m", imported: 500, expired: 0 });
  intercept = ({ url }) => (url.includes("dryRun") || batches++ < 20 ? done : full);
  const result = await kv(["import", "m"], GOOD.repeat(10_001));
  expect(result).toMatchObject(failure(1, "stopped after writing at least 10000 of 10001 keys"));
  expect(result.stderr).toContain("validating: 10000 keys\nimporting: 10000 of 10001 keys\n");
});

it("an import fails if its file is truncated after the validation", async () => {
  writeFileSync(file, GOOD.repeat(3));
  intercept = () => void writeFileSync(file, GOOD);
  const result = await kv(["import", "changed", file]);
  expect(result).toMatchObject(failure(1, "the file has changed since it was validated"));
});

it("an interrupted import or export says what it has written", async () => {
  const agent = new AgentClient(server.address);
  const terminal = new MemoryTerminal({}, [GOOD.repeat(501)]);
  const stop = new AbortController();
  intercept = ({ url }) => {
    if (!url.includes("dryRun")) stop.abort();
    return jsonAnswer({ map: "m", imported: 500, expired: 0 });
  };
  await expect(
    importMap(agent, "m", "-", 1, terminal, (work) => work(stop.signal)),
  ).rejects.toThrow("writing at least 500 of 501 keys, and can be repeated: interrupted");
  await expect(exportMap(agent, "m", file, terminal, stop.signal)).rejects.toThrow(
    "was not written: interrupted",
  );
});

it("refuses internal maps, other kinds, and missing maps and files", async () => {
  node.map("carts", { conflict: "observed-remove" });
  node.set("online");
  for (const command of ["export", "import"]) {
    for (const name of ["hearsay.sessions login", "carts", "online"]) {
      expect(await kv([command, name], GOOD)).toMatchObject(
        failure(1, "cannot be exported or imported"),
      );
    }
  }
  expect(await kv(["export", "typo"])).toMatchObject(failure(1, 'no map "typo"'));
  expect(await kv(["export", "typo", folder])).toMatchObject(failure(2, "not a regular file"));
  expect(await kv(["import", "typo", `${file}.missing`])).toMatchObject(failure(2, "no such file"));
});
