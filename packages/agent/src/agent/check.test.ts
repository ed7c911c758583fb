import { createSocket, Socket } from "node:dgram";
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { runCommand } from "../cli.ts";
// Loaded before the time of a test runs.
import "./check.ts";

const KEY = "EREREREREREREREREREREQ==";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-check-"));
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

async function check(line: string, config?: object, env: Record<string, string> = {}) {
  if (config !== undefined) {
    const text = JSON.stringify(config).replaceAll("DIR", folder.replaceAll("\\", "/"));
    writeFileSync(join(folder, "a.json"), text, { mode: 0o600 });
  }
  const terminal = new MemoryTerminal(env);
  const args = line.split(" ").map((word) => word.replace("DIR", folder));
  const status = await runCommand(["agent", "--check", ...args], terminal);
  return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
}

const SERFS = {
  node_name: "web-1",
  bind: "web-1.invalid",
  rpc_auth: "sesame",
  encrypt_key: KEY,
  keyring_file: "DIR/keyring",
  tags_file: "DIR/tags",
  snapshot_path: "DIR/snapshot",
  discover: "shop",
  start_join: ["a/a.invalid"],
  statsd_addr: "127.0.0.1:8125",
  query_response_size_limit: 100_000,
};

it("lists the ports of Serf's configuration, and what would differ", async () => {
  const { status, stdout, stderr } = await check("-config-dir=DIR", SERFS);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  expect(stdout.split("\n\n")[0]?.split("\n")).toEqual([
    "Ports:",
    "  web-1.invalid:7946  UDP and TCP  gossip, encrypted; the name is resolved at the start",
    "  127.0.0.1:7980      TCP          HTTP API and dashboard, needs the key of the RPC; a free port if this one is in use",
    "  127.0.0.1:7373      TCP          Serf's RPC, needs its key",
    "  0.0.0.0:5353        UDP          multicast DNS, answers without a key",
    "  0.0.0.0:0           UDP          multicast DNS, questions; any free port",
  ]);
  const differences = stdout.split("Differences from serf agent:")[1];
  for (const args of [
    "statsd_addr",
    "is changed to 9216 bytes",
    "HTTP API",
    "seed",
    "tag hs",
    "IPv4",
  ]) {
    expect(differences).toContain(args);
  }
  expect(stdout).not.toMatch(/sesame|ERERER|SIGTERM|Warnings/u);
  expect(stdout).toContain("The agent web-1 would start");
});

it("opens no socket and writes no file", async () => {
  const spies = [vi.spyOn(Server.prototype, "listen"), vi.spyOn(Socket.prototype, "bind")];
  writeFileSync(join(folder, "keyring.1.tmp"), "");
  const { status } = await check("-config-dir=DIR --record=DIR/r --snapshots=DIR/maps", SERFS);
  expect(status).toBe(0);
  for (const spy of spies) expect(spy).not.toHaveBeenCalled();
  expect(readdirSync(folder).toSorted()).toEqual(["a.json", "keyring.1.tmp"]);

  // The spies would have seen one.
  const socket = createSocket("udp4");
  await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
  socket.close();
  expect(spies[1]).toHaveBeenCalled();
});

it("reads our own configuration, and has the warnings of a start", async () => {
  const config = { tcpOnly: true, label: "x", httpToken: "0123456789abcdef", tagsFile: "DIR/no/t" };
  const { status, stdout } = await check("--config=DIR/a.json", config, { HEARSAY_ENCRYPT: "" });
  expect(status).toBe(0);
  expect(stdout).toMatch(
    /127\.0\.0\.1:7946 +TCP +gossip, encrypted with a generated secret\n.*needs its token\n\n/u,
  );
  expect(stdout).toMatch(/Warnings:\n.*HEARSAY_ENCRYPT is empty.*\n.*only on loopback/u);
  expect(stdout).toMatch(/changes of tags will fail.*no --label.*SIGTERM/su);
});

it.skipIf(process.platform === "win32")("names files that it cannot keep or protect", async () => {
  for (const name of ["b.json", "c.json"]) {
    writeFileSync(join(folder, name), name === "b.json" ? '{"rpc_auth":"sesame"}' : "{}");
    chmodSync(join(folder, name), 0o644);
  }
  const { stdout } = await check("-config-dir=DIR --snapshots=DIR/c.json/maps");
  expect(stdout.match(/(?<=other users can read )[^,]+/gu)).toEqual([join(folder, "b.json")]);
  expect(stdout).toContain("maps will not be saved");
});

it.each([
  [`-tag=k=${"x".repeat(505)}`, 0, ""],
  [`-tag=k=${"x".repeat(506)}`, 2, "expected tags of at most 512 bytes encoded, got 513 bytes"],
  [`--max-packet-bytes=256 --encrypt=${KEY} --http-open`, 0, ""],
  ["--max-packet-bytes=65000", 0, ""],
  ["--max-packet-bytes=255", 2, "--max-packet-bytes: expected a whole number in 256..65000"],
  [`--max-packet-bytes=256 --label=${"x".repeat(200)}`, 2, "--max-packet-bytes: expected"],
  ["--allow=all", 2, "--allow: expected"],
  ["-event-handler=member-jion=x", 2, "member-jion"],
  ["--keyring=DIR/none", 2, "none does not exist"],
  [`--keyring=DIR/no/keys --encrypt=${KEY} --http-open`, 1, "--keyring: cannot write"],
  ["--record=DIR/no/r", 1, "--record: cannot write"],
  ["--record=DIR", 1, "name a file"],
  ["--serf-snapshot=DIR --secret=false", 1, "--serf-snapshot: cannot read"],
  ["--bind=203.0.113.77:1 --secret=false", 1, "--bind: this machine has no address 203.0.113.77"],
  ["--http=127.0.0.1:7946 --secret=false", 1, "--http: --bind already uses 0.0.0.0:7946"],
  ["--discover=a --discover-interface=none0 --secret=false", 2, "--discover-interface: expected"],
])("case %# ends with the status of a start", async (line, expected, message) => {
  const { status, stdout, stderr } = await check(line);
  expect(status, stderr).toBe(expected);
  expect(stderr).toContain(message);
  expect(stdout.includes("would start")).toBe(expected === 0);
});

const DATABASE = "postgres://me:hunter2@127.0.0.1:1/shop";

it("accepts a database from a flag, a variable, a file and the configuration", async () => {
  writeFileSync(join(folder, "url"), `${DATABASE}\n`, { mode: 0o600 });
  const line = "--bind 127.0.0.1:0 --durable-map flags";
  for (const { status, stdout, stderr } of [
    await check(`${line} --database ${DATABASE}`),
    await check(line, undefined, { HEARSAY_DATABASE: DATABASE }),
    await check(`${line} --database-file DIR/url`),
    await check(`${line} --config DIR/a.json`, { database: DATABASE }),
  ]) {
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
    expect(stdout).toContain("Database:\n  PostgreSQL");
    expect(stdout).not.toContain("hunter2");
  }
});

it.each([
  ["--database mysql://me:hunter2@db", "expected a URL such as postgres://"],
  ["--database postgres://me:12/hunter2@db", "percent-encoded"],
  [
    "--database postgres://me:hunter2@db:port/shop --secret=false",
    "expected a URL such as postgres://",
  ],
  [`--database ${DATABASE}?sslrootcert=DIR/missing --secret=false`, "missing: ENOENT"],
  [`--database-file ${DATABASE}`, "got a URL"],
  ["--database-file DIR/a.json", "expected a URL such as postgres://"],
  [`--database ${DATABASE}`, "HEARSAY_SECRET"],
  [`--database ${DATABASE} --database-schema a'b --secret=false`, "--database-schema: expected"],
  ["--durable-map flags", "a database as well"],
])("refuses %s without showing the password", async (line, args) => {
  const { status, stdout, stderr } = await check(line, { database: DATABASE });
  expect({ status, stdout }).toEqual({ status: 2, stdout: "" });
  expect(stderr).toContain(args);
  expect(stderr).not.toContain("hunter2");
});
