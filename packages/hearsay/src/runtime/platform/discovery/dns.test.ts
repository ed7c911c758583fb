import { createSocket } from "node:dgram";
import dns from "node:dns/promises";
import { getEventListeners, once } from "node:events";
import fs from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseIp } from "../../../core/kernel/index.ts";
import { queryOf, readPage } from "../test/discovery-query.ts";
import { pretendOwnAddresses } from "../test/own-addresses.ts";
import { dnsDiscovery } from "./dns.ts";
import { providerFromText } from "./provider-text.ts";
import { searchedNames } from "./search-domains.ts";

/** RFC 1035, 3596 and 2782. */
const TYPES: Record<number, string> = { 1: "A", 28: "AAAA", 33: "SRV" };
const SERVFAIL = 2;

const u16 = (value: number) => [value >> 8, value & 0xff];
const ip = (text: string) => [...(parseIp(text) as Uint8Array)];

function srv(port: number, ...labels: string[]): number[] {
  const target = labels.flatMap((label) => [label.length].concat(Array.from(Buffer.from(label))));
  return [0, 0, 0, 0, ...u16(port), ...target, 0];
}

/** A name server on loopback. Its zone has the records for `TYPE name`, an error code, or silence. */
async function nameServer(zone: Record<string, number[][] | number | "silent">) {
  const socket = createSocket("udp4");
  onTestFinished(() => void socket.close());
  socket.on("message", (query, from) => {
    const labels: string[] = [];
    let at = 12;
    for (let size; (size = query.readUInt8(at++)) > 0; at += size) {
      labels.push(query.toString("latin1", at, at + size).toLowerCase());
    }
    const type = query.readUInt16BE(at);
    const entry = zone[`${TYPES[type]} ${labels.join(".")}`] ?? [];
    if (entry === "silent") return;
    const [code, records] = typeof entry === "number" ? [entry, []] : [0, entry];
    const head = [...query.subarray(0, 2), 0x81, 0x80 | code, 0, 1, 0, records.length, 0, 0, 0, 0];
    const answers = records.flatMap((data) => {
      return [0xc0, 12, u16(type), 0, 1, 0, 0, 0, 0, u16(data.length), data].flat();
    });
    const answer = Buffer.from([...head, ...query.subarray(12, at + 4), ...answers]);
    socket.send(answer, from.port, from.address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  return [`127.0.0.1:${socket.address().port}`];
}

test("it lists the addresses of both families, with the port of the target", async () => {
  pretendOwnAddresses("192.0.2.9", "2001:db8::9");
  const servers = await nameServer({
    "A app.test": [ip("192.0.2.1"), ip("192.0.2.2")],
    "AAAA app.test": [ip("2001:db8::6")],
  });
  expect(await dnsDiscovery("app.test:7000", { servers }).find(queryOf())).toEqual([
    "192.0.2.1:7000",
    "192.0.2.2:7000",
    "[2001:db8::6]:7000",
  ]);
});

test("a host without IPv6 lists only the IPv4 addresses of a name or a target with both", async () => {
  pretendOwnAddresses("192.0.2.9", "::1", "fe80::9");
  const servers = await nameServer({
    "SRV app.test": [srv(7001, "app", "test"), srv(7002, "six", "test")],
    "A app.test": [ip("192.0.2.1")],
    "AAAA app.test": [ip("2001:db8::1")],
    "AAAA six.test": [ip("2001:db8::6")],
  });
  expect(await dnsDiscovery("app.test", { servers }).find(queryOf())).toEqual(["192.0.2.1"]);
  const targets = await dnsDiscovery("app.test", { servers, srv: true }).find(queryOf());
  expect(targets.toSorted()).toEqual(["192.0.2.1:7001", "[2001:db8::6]:7002"]);
});

test("each SRV record has its own port, and the target . is no instance", async () => {
  const servers = await nameServer({
    "SRV app.test": [srv(7001, "one", "test"), srv(7002, "two", "test"), srv(7003)],
    "A one.test": [ip("192.0.2.1")],
    "A two.test": [ip("192.0.2.2")],
  });
  const found = await dnsDiscovery("app.test", { servers, srv: true }).find(queryOf());
  expect(found.toSorted()).toEqual(["192.0.2.1:7001", "192.0.2.2:7002"]);
});

/** A service whose name server changes the order of its SRV records. Returns the spy on lookups of targets. */
function serveTargets(length: number, onLookup = () => {}) {
  onTestFinished(() => void vi.restoreAllMocks());
  let records = Array.from({ length }, (_, i) => ({
    name: `p${i}.test`,
    port: 7000 + i,
    priority: 0,
    weight: 1,
  }));
  vi.spyOn(dns.Resolver.prototype, "resolveSrv").mockImplementation(
    async () => (records = records.toReversed()),
  );
  return vi.spyOn(dns, "lookup").mockImplementation((async () => {
    onLookup();
    return [{ address: "192.0.2.1" }];
  }) as never);
}

test("a gossip node resolves 16 SRV targets at a time, and its pages cover every target once", async () => {
  const lookups = serveTargets(100);
  const provider = dnsDiscovery("app.test.", { srv: true });
  let page = await readPage(provider);
  expect(lookups).toHaveBeenCalledTimes(16);
  const ofOtherNode = await readPage(provider, undefined, { address: "192.0.2.2:7946" });
  expect(new Set(ofOtherNode.found)).not.toEqual(new Set(page.found));
  const all = [...page.found];
  while (page.next !== undefined) {
    page = await readPage(provider, page.next);
    all.push(...page.found);
  }
  expect([all.length, new Set(all).size]).toEqual([100, 100]);
});

test("a full SRV lookup adds no abort listener for each target, which would cause a warning", async () => {
  const { signal } = new AbortController();
  const listeners: number[] = [];
  serveTargets(30, () => void listeners.push(getEventListeners(signal, "abort").length));
  expect(await dnsDiscovery("app.test.", { srv: true }).find(queryOf({ signal }))).toHaveLength(30);
  expect(Math.max(...listeners)).toBeLessThan(3);
});

test("a name without records has no instances, but a server that fails is an error", async () => {
  const servers = await nameServer({ "A broken.test": SERVFAIL, "AAAA broken.test": SERVFAIL });
  expect(await dnsDiscovery("app.test", { servers }).find(queryOf())).toEqual([]);
  await expect(dnsDiscovery("broken.test", { servers }).find(queryOf())).rejects.toThrow(
    "expected an answer from a name server, got ESERVFAIL; check this machine's network",
  );
});

test("a lookup ends when its signal aborts", async () => {
  const servers = await nameServer({ "SRV app.test": "silent" });
  const lookup = new AbortController();
  const provider = dnsDiscovery("app.test", { servers, srv: true });
  const found = provider.find(queryOf({ signal: lookup.signal }));
  lookup.abort();
  await expect(found).rejects.toThrow("ECANCELLED");
});

test("without servers it asks the system, which knows search domains", async () => {
  pretendOwnAddresses("192.0.2.9", "2001:db8::9");
  const addresses = [{ address: "192.0.2.1" }, { address: "2001:db8::6" }];
  const lookup = vi.spyOn(dns, "lookup").mockResolvedValue(addresses as never);
  onTestFinished(() => lookup.mockRestore());
  expect(await dnsDiscovery("app.test").find(queryOf())).toEqual(["192.0.2.1", "[2001:db8::6]"]);
  expect(lookup).toHaveBeenCalledWith("app.test", expect.objectContaining({ all: true }));
});

test("a short name has no instances only if every search domain says so", async () => {
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(fs, "readFileSync").mockReturnValue("search svc.test other.test\n");
  vi.spyOn(dns, "lookup").mockImplementation((async (name: string) => {
    if (name === "back.svc.test.") return [{ address: "192.0.2.1" }];
    const code = name === "silent.svc.test." ? "EAI_AGAIN" : "ENOTFOUND";
    throw Object.assign(new Error(code), { code });
  }) as never);
  const find = (name: string) => dnsDiscovery(name).find(queryOf());
  expect(await find("none")).toEqual([]);
  expect(await find("back")).toEqual(["192.0.2.1"]);
  await expect(find("silent")).rejects.toThrow("EAI_AGAIN");
});

test("an SRV name is completed by the search domains, past one that fails", async () => {
  const servers = await nameServer({
    "SRV _gossip._tcp.chat.broken.test": SERVFAIL,
    "SRV _gossip._tcp.chat.svc.test": [srv(7001, "one", "test")],
    "SRV _gossip._tcp.none.broken.test": SERVFAIL,
  });
  const resolver = new dns.Resolver();
  resolver.setServers(servers);
  onTestFinished(() => void vi.restoreAllMocks());
  const resolveSrv = resolver.resolveSrv.bind(resolver);
  vi.spyOn(dns.Resolver.prototype, "resolveSrv").mockImplementation(resolveSrv);
  vi.spyOn(dns, "lookup").mockResolvedValue([{ address: "192.0.2.1" }] as never);
  vi.spyOn(fs, "readFileSync").mockReturnValue("search broken.test empty.test svc.test\n");
  const find = (name: string) => dnsDiscovery(name, { srv: true }).find(queryOf());
  expect(await find("_gossip._tcp.chat")).toEqual(["192.0.2.1:7001"]);
  await expect(find("_gossip._tcp.none")).rejects.toThrow("ESERVFAIL");
});

test.each([
  ["a.b", "search x y # z\noptions edns0 ndots:5", {}, ["a.b.x", "a.b.y", "a.b"]],
  ["a.b", "search x\ndomain y", {}, ["a.b", "a.b.y"]],
  ["a", "search x .", {}, ["a.x", "a"]],
  ["a.b.", "search x", {}, ["a.b."]],
  ["a.b", "search x", { LOCALDOMAIN: "y", RES_OPTIONS: "ndots:2" }, ["a.b.y", "a.b"]],
  ["a.b", "", {}, ["a.b"]],
])("%s with %j and %j is searched as %j", (name, resolvConf, env, names) => {
  expect(searchedNames(name, resolvConf, env)).toEqual(names);
});

test("a name server must be given by its address", () => {
  expect(() => dnsDiscovery("app.test", { servers: ["ns.test"] })).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", option: "servers" }),
  );
});

test.each(["dns:7946", "srv:app:7946"])("the error about %s names the user's option", (text) => {
  expect(() => providerFromText(text, "discovery")).toThrow(/^discovery: expected /u);
});
