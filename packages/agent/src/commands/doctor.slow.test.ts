import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { NodeReport } from "hearsay";
import { runCommand } from "../cli.ts";
import { createApi } from "../http/api.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";
import { FakeNode } from "../test/fake-node.ts";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";

type Path = NodeReport["paths"][number];

const WELL: Path = {
  name: "b",
  address: "10.0.0.2:7946" as Path["address"],
  packets: { sent: 10, answered: 10 },
  largePackets: { sent: 10, answered: 10 },
  rttMs: 1,
  stream: "answered",
  heard: true,
};

let node: FakeNode;
let server: HttpServer;

beforeEach(async () => {
  node = new FakeNode();
  server = await serveHttp(createApi(node), { host: "127.0.0.1", port: 0 });
});

afterEach(() => server.close(100));

async function doctor(...args: string[]) {
  const terminal = new MemoryTerminal();
  const http = args.includes("--http") ? [] : ["--http", server.address];
  const status = await runCommand(["doctor", ...http, ...args], terminal);
  const { stdout, stderr } = terminal;
  return { status, stdout: stdout.text, stderr: stderr.text };
}

describe("hearsay doctor", () => {
  it("says so when nothing is wrong, and ends with 0", async () => {
    node.report = { ...node.report, paths: [WELL] };
    expect(await doctor()).toEqual({
      status: 0,
      stdout: "No problem found: 1 agent asked, 1 member tried.\n",
      stderr: "",
    });
  });

  it("goes on if one of several agents has ended, and names it", async () => {
    const ended = await serveHttp(createApi(node), { host: "127.0.0.1", port: 0 });
    await ended.close(100);
    expect(await doctor("--http", server.address, "--http", ended.address)).toEqual({
      status: 3,
      stdout: expect.stringContaining("1 agent asked"),
      stderr: expect.stringContaining(`skipped an agent: no agent answers at ${ended.address}`),
    });
  });

  it("says what it cannot see of members that were not asked", async () => {
    const members = ["a", "b", "c"].map((name, at) => {
      return {
        name,
        address: `10.0.0.${at}:1` as Path["address"],
        state: "alive" as const,
        agoMs: 0,
        tags: {},
      };
    });
    node.report = { ...node.report, members };
    expect((await doctor()).stdout).toMatch(
      /\n2 members not asked\. A blocked link .* `--http`\.\n$/u,
    );
  });

  it("passes on seeds, tags and measured sizes", async () => {
    const largePackets = { sent: 10, answered: 0 };
    const members = ["c", "d"].map((name, at) => {
      const address = `10.0.0.${at}:1` as Path["address"];
      return {
        name,
        address,
        state: "dead",
        agoMs: 0,
        tags: { az: "1b" },
        port: "silent",
      } as const;
    });
    node.report = {
      ...node.report,
      members: [
        ...members,
        { name: "b", address: WELL.address, state: "alive", agoMs: 0, tags: {} },
      ],
      paths: [{ ...WELL, largePackets, fittingBytes: 800 }],
      seeds: [{ address: "10.9.9.9:7946", reason: "timedOut" }],
    };
    const { stdout } = await doctor();
    expect(stdout).toContain("`--max-packet-bytes 800`");
    expect(stdout).toMatch(/The 2 dead members all have az=1b.*Connections get no answer/u);
    expect(stdout).toContain("could not join 10.9.9.9:7946 (timedOut)");
  });

  it("prints the problem and its remedy, and exits with 3", async () => {
    const packets = { sent: 10, answered: 0 };
    const path = { ...WELL, packets, largePackets: packets, rttMs: undefined, heard: false };
    node.report = { ...node.report, paths: [path] };
    const { status, stdout } = await doctor();
    expect(status).toBe(3);
    expect(stdout).toMatch(/^udp-blocked: a and b reach each other over TCP, but no UDP packet/u);
    expect(stdout).toMatch(/\n {2}Open UDP as well as TCP, in both directions.*--tcp-only/u);
    expect(stdout).toMatch(/\n1 finding: 1 agent asked, 1 member tried\.\n$/u);
    const { stdout: json } = await doctor("--json");
    expect(JSON.parse(json)).toMatchObject({
      findings: [{ code: "udp-blocked", about: ["a", "b"] }],
      reports: [{ name: "a", paths: [{ name: "b", packets }] }],
      silent: [],
    });
  });

  it("ends with 0 when there are only notes: an old death is no new alarm", async () => {
    const member = (name: string, state: "alive" | "dead", agoMs: number) => {
      return {
        name,
        address: `10.0.0.2:${name.charCodeAt(0)}` as Path["address"],
        state,
        agoMs,
        tags: {},
      };
    };
    const live = ["a", "b", "d"].map((name) => member(name, "alive", 1));
    node.report = { ...node.report, members: [...live, member("c", "dead", 2 * 3_600_000)] };
    const { status, stdout } = await doctor();
    expect(status).toBe(0);
    expect(stdout).toMatch(/^note, member-dead: c at 10\.0\.0\.2:99 has been dead for 2 hours/u);
    expect(stdout).toMatch(/\nNo new problem found, 1 note: 1 agent asked, 0 members tried\.\n$/u);
    expect(await doctor("--recent", "180")).toMatchObject({
      status: 3,
      stdout: expect.stringMatching(/^member-dead: /u),
    });
  });

  it("shows no control characters of others", async () => {
    const conflict = { address: WELL.address, claimed: WELL.address, agoMs: 1 };
    node.report = { ...node.report, conflicts: [{ name: "\u001B[2J", ...conflict }] };
    expect((await doctor()).stdout).toContain("have the name \\u{1b}[2J:");
  });

  it("tells an agent that accepts the connection and does not answer from one that is not there", async () => {
    const deaf = createServer((socket) => socket.resume());
    await new Promise<void>((resolve) => deaf.listen(0, "127.0.0.1", resolve));
    const at = `127.0.0.1:${(deaf.address() as AddressInfo).port}`;
    const { status, stdout } = await doctor("--http", server.address, "--http", at);
    deaf.close();
    expect(status).toBe(3);
    expect(stdout).toMatch(`agent-silent: The agent at ${at} accepts the connection`);
    const none = await doctor("--http", at);
    expect(none).toMatchObject({ status: 1, stdout: "" });
    expect(none.stderr).toMatch(/^hearsay: no agent answers at /u);
  });
});
