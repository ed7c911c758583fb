/** Commands that speak to Serf agents too, between two agents on real sockets. */
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, beforeAll, expect, it } from "vitest";
import { PATIENCE_MS, LOOPBACK } from "../../../../scripts/gate.mjs";
import { runCommand } from "../cli.ts";
import { createApi } from "../http/api.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { until } from "@hearsay/terminal/test/processes";

const nodes: HearsayNode[] = [];
let server: HttpServer;

beforeAll(async () => {
  for (const name of ["a", "b"]) {
    const tags = { role: name === "a" ? "db" : "web" };
    const node = createNode({
      name,
      ...LOOPBACK,
      serf: { coordinates: true },
      tags,
    });
    await node.start();
    nodes.push(node);
  }
  server = await serveHttp(createApi(nodes[0]!), { host: "127.0.0.1", port: 0 });
  await nodes[1]!.join(nodes[0]!.address);
});

afterAll(async () => {
  await server.close(50);
  await Promise.all(nodes.map((node) => node.stop()));
});

async function run(...line: string[]) {
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: server.address });
  const status = await runCommand(line, terminal);
  return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
}

it("sends an event to all", async () => {
  const received: string[] = [];
  const flags: boolean[] = [];
  nodes[1]!.serf.on("event", ({ name, payload }) =>
    received.push(`${name} ${Buffer.from(payload)}`),
  );
  // At the sender: a state exchange may reach the other node first, and it has no field for the flag.
  nodes[0]!.serf.on("event", ({ coalesce }) => flags.push(coalesce));
  expect(await run("event", "deploy", "v1", "now")).toEqual({
    status: 0,
    stdout: "sent event deploy with 6 bytes\n",
    stderr: "",
  });
  expect((await run("event", "reload", "--coalesce")).status).toBe(0);
  await until(() => expect(received.toSorted()).toEqual(["deploy v1 now", "reload "]));
  expect(flags).toEqual([false, true]);
  const refused = await run("event", "large", "x".repeat(600));
  expect(refused.status).toBe(1);
  expect(refused.stderr).toMatch(/512/u);
});

it("asks all members, or some, and names those that are silent", async () => {
  nodes[1]!.serf.on("query", (question) => {
    if (question.name === "load") void question.respond(`${Buffer.from(question.payload)} 0.5\n`);
  });
  const patiently = ["--timeout", String(PATIENCE_MS / 1000)];
  expect(await run("query", ...patiently, "--tag", "role=^web$", "load", "cpu")).toEqual({
    status: 0,
    stdout: "b: cpu 0.5\n",
    stderr: "",
  });
  const silent = await run("query", "load", "--node", "a", "--timeout", "0.2");
  expect(silent).toEqual({ status: 1, stdout: "no answer from a\n", stderr: "" });
  expect((await run("query", "load", "--timeout", "soon")).stderr).toMatch(/--timeout/u);
  expect((await run("query", "load", "--tag", "role")).stderr).toMatch(/--tag/u);
});

it("estimates round-trip times", async () => {
  await until(async () => {
    const { stdout } = await run("rtt");
    expect(stdout).toMatch(/^MEMBER +RTT FROM a\nb +\d+\.\d{3} ms\n$/u);
  });
  expect((await run("rtt", "b")).stdout).toMatch(/^b +\d+\.\d{3} ms$/mu);
  expect(JSON.parse((await run("rtt", "b", "a", "--json")).stdout)).toEqual({
    from: "b",
    members: [{ name: "a", rttMs: expect.any(Number) }],
  });
  expect((await run("rtt", "nobody")).status).toBe(1);
});
