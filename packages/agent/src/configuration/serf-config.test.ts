import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { agentConfig, agentSettings } from "./agent-settings.ts";
import { readSerfConfig } from "./serf-config.ts";
import { readSerfFlags, takeSerfFlags } from "./serf-flags.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-serf-config-"));
});

afterEach(() => rmSync(folder, { recursive: true }));

function write(name: string, json: object): string {
  const path = join(folder, name);
  writeFileSync(path, JSON.stringify(json));
  return path;
}

function settings(flags: Record<string, string>) {
  return agentSettings(flags, {}, agentConfig(flags, {}));
}

it("reads a folder in the order of names; lists and tags are joined", () => {
  write("b.json", { Node_Name: "second", start_join: ["b"], tags: { b: "2" }, log_level: "ERR" });
  write("a.json", { node_name: "first", start_join: ["a:1"], role: "web", bind: "10.0.0.1" });
  writeFileSync(join(folder, "notes.txt"), "not JSON");
  expect(settings({ serfConfig: folder })).toMatchObject({
    name: "second",
    join: ["a:1", "b"],
    tag: { role: "web", b: "2" },
    bind: { host: "10.0.0.1", port: 7946 },
    rpcAddr: { host: "127.0.0.1", port: 7373 },
    logLevel: "error",
    leaveOnInterrupt: true,
    leaveOnTerminate: false,
  });
});

it("gives way to a file of ours, and to flags", () => {
  const serfConfig = write("serf.json", { node_name: "a", profile: "wan", log_level: "warn" });
  const config = write("ours.json", { name: "b", preset: "local" });
  const { name, preset, logLevel } = settings({ serfConfig, config, name: "c" });
  expect([name, preset, logLevel]).toEqual(["c", "local", "warn"]);
});

it("has what no flag has, and tells what is not supported", () => {
  const path = write("serf.json", {
    reconnect_timeout: "1h30m",
    tombstone_timeout: "1.5s",
    user_event_size_limit: 1024,
    query_response_size_limit: 2048,
    broadcast_timeout: "10s",
    statsd_addr: "127.0.0.1:8125",
    enable_syslog: false,
    role: null,
  });
  const { node, notices } = readSerfConfig([path]);
  expect(node).toEqual({
    serf: { maxEventBytes: 1024, maxQueryBytes: 2048, reapDeadMs: 5_400_000, reapLeftMs: 1500 },
    membership: {
      reconnectTimeoutMs: 5_400_000,
      goneMs: 5_400_000,
      leaveTimeoutMs: 10_000,
      updateTimeoutMs: 10_000,
    },
  });
  expect(notices).toEqual([
    `statsd_addr of ${path} is not supported: Prometheus reads /metrics of the HTTP API`,
  ]);
});

it("takes the flags of serf agent, which win over its files", () => {
  write("a.json", { node_name: "a", start_join: ["a:1"], tags: { role: "db", a: "1" } });
  const line = `agent -config-dir ${folder} -node=b --http 127.0.0.1:0 -join b:1 -tag role=web -rejoin -snapshot=s -event-handler user:deploy=a=b`;
  const { ours, serf } = takeSerfFlags(line.split(" "));
  expect(ours).toEqual(["agent", "--http", "127.0.0.1:0"]);
  const flags = { serfFlags: serf };
  expect(agentSettings(flags, {}, agentConfig(flags, {}))).toMatchObject({
    name: "b",
    join: ["a:1", "b:1"],
    tag: { role: "web", a: "1" },
    rejoin: true,
    serfSnapshot: "s",
    eventHandler: ["user:deploy=a=b"],
    leaveOnTerminate: false,
  });
});

it("does as Serf where a port, a key or a file is missing", () => {
  const path = write("serf.json", { rpc_addr: ":7373", rejoin_after_leave: true, protocol: 5.0 });
  expect(settings({ serfConfig: path })).toMatchObject({
    rpcAddr: { host: "0.0.0.0", port: 7373 },
    rpcOpen: true,
    rejoin: false,
    applicationVersions: { least: 2, most: 5, current: 5 },
  });
  expect(readSerfConfig([path]).notices).toEqual([
    `rejoin_after_leave of ${path} needs snapshot_path`,
    `rpc_addr of ${path} accepts anyone who can reach it: set rpc_auth, or a loopback address`,
  ]);
  expect(() => settings({ rpcAddr: "0.0.0.0:7373" })).toThrow(/or a key from --rpc-auth/u);
});

it("takes Serf's flags with two dashes where ours have other names", () => {
  const line = "agent --node=b --bind 10.0.0.1 --mdns-iface=eth0 --discover shop -rejoin=0 -help";
  const { ours, serf } = takeSerfFlags(line.split(" "));
  expect(ours).toEqual(["agent", "--bind", "10.0.0.1", "--discover", "shop", "--help"]);
  expect(readSerfFlags(serf).fields).toEqual({
    node_name: "b",
    mdns: { interface: "eth0" },
    rejoin_after_leave: false,
  });
});

it("takes all of Serf's flags with two dashes after --serf, wherever that stands", () => {
  const line = "agent --bind 10.0.0.1 --http 127.0.0.1:0 --tag=a=b --serf --replay=0";
  const { ours, serf } = takeSerfFlags(line.split(" "));
  expect(ours).toEqual(["agent", "--http", "127.0.0.1:0", "--serf"]);
  expect(serf).toEqual(["bind=10.0.0.1", "tag=a=b", "replay=0"]);
});

it.each([
  ["-node", /^-node: expected a value/u],
  ["-retry-max=some", /^-retry-max: expected a whole number, got "some"/u],
  ["-rejoin=perhaps", /^-rejoin: expected true or false/u],
  ["-tag=role", /^-tag: expected key=value/u],
  ["-profile=moon", /^Serf's flags: profile: expected one of lan, wan, local/u],
])("refuses %s", (flag, message) => {
  const { serf } = takeSerfFlags(["agent", flag]);
  const flags = { serfFlags: serf };
  expect(() => agentSettings(flags, {}, agentConfig(flags, {}))).toThrow(message);
});

it("binds to an address of the interface, if there is no other", () => {
  const [device = ""] = Object.entries(networkInterfaces())
    .filter(([, addresses]) => addresses?.some(({ address }) => address === "127.0.0.1"))
    .map(([name]) => name);
  const bound = (json: object) => {
    return settings({ serfConfig: write("serf.json", { interface: device, ...json }) }).bind;
  };
  // Windows lists the IPv6 address first.
  const host = networkInterfaces()[device]?.[0]?.address;
  expect(bound({})).toEqual({ host, port: 7946 });
  expect(bound({ bind: "0.0.0.0:8000" })).toEqual({ host, port: 8000 });
  expect(() => bound({ bind: "10.255.0.1" })).toThrow(/has no 10\.255\.0\.1/u);
});

it.each([
  [{ node_nme: "a" }, /node_nme/u],
  [{ tags: { a: 1 } }, /tags: a: .*string/u],
  [{ reconnect_timeout: "soon" }, /reconnect_timeout: expected a duration such as 30s/u],
  [{ profile: "moon" }, /profile: expected one of lan, wan, local/u],
  [{ interface: "none0" }, /interface: "none0" has no usable address/u],
])("%j is refused under the name that Serf has for it", (json, message) => {
  const path = write("serf.json", json);
  expect(() => settings({ serfConfig: path })).toThrow(message);
  expect(() => settings({ serfConfig: path })).toThrow(path);
});

it("lets the role win over a tag of that name, and takes seeds with a name", () => {
  const line = "agent -role=web -tag role=db -join=a/10.0.0.1:1 -join=b/[::1] -join=10.0.0.0/8";
  const flags = { serfFlags: takeSerfFlags(line.split(" ")).serf };
  expect(agentSettings(flags, {}, agentConfig(flags, {}))).toMatchObject({
    tag: { role: "web" },
    join: ["10.0.0.1:1", "[::1]", "10.0.0.0/8"],
  });
});

it("takes the nearest limit that the node has, and says so", () => {
  const path = write("serf.json", {
    query_response_size_limit: 100_000,
    reconnect_interval: "1ms",
  });
  const { node, notices } = readSerfConfig([path]);
  expect(node).toMatchObject({
    serf: { maxQueryBytes: 9216 },
    membership: { reconnectIntervalMs: 10 },
  });
  expect(notices).toEqual([
    `query_response_size_limit of ${path} is changed to 9216 bytes, the supported maximum`,
    `reconnect_interval of ${path} is changed to 10 ms, the supported minimum`,
  ]);
});

it("does not let a small limit of answers shorten queries", () => {
  const { node, differences } = readSerfConfig([], { query_response_size_limit: 100 });
  expect(node.serf).toEqual({});
  expect(differences).toEqual([expect.stringContaining("one limit of 1024 bytes")]);
});

it("names a key that was left empty, unless another file has it", () => {
  const path = write("a.json", { encrypt_key: "", rpc_auth: "" });
  write("b.json", { rpc_auth: "sesame" });
  expect(readSerfConfig([folder]).notices).toEqual([
    `encrypt_key of ${path} is empty and has no effect`,
  ]);
});
