/** The commands and the metrics of a real node that knows 1,100 other members, of which a zone has crashed. */
import { createNode } from "hearsay";
import type { Finding } from "hearsay";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { runCommand } from "../cli.ts";
import { createApi } from "../http/api.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";
import { SyntheticMember } from "../test/synthetic-members.ts";

const MEMBERS = 1100;
const DEAD = 367;
const HOUR_MS = 3_600_000;
/** Few enough datagrams for the socket's buffer. */
const BATCH = 25;

const node = createNode({
  name: "self",
  bind: "127.0.0.1:0",
  secret: false,
  // With last calls, the node would verify each death for a probe interval.
  membership: { probeIntervalMs: HOUR_MS, pushPullIntervalMs: HOUR_MS, lastCall: false },
});
const members: SyntheticMember[] = [];
let server: HttpServer;

beforeAll(async () => {
  await node.start();
  server = await serveHttp(createApi(node), { host: "127.0.0.1", port: 0 });
  for (let i = 0; i < MEMBERS; i++) members.push(await SyntheticMember.start(i));
  await inBatches(members, "join", (member) => member.announceTo(node.address));
  const zone = members.filter(({ tags }) => tags["az"] === "1b");
  await inBatches(zone, "fail", (one) => one.crash(node.address, members[0] as SyntheticMember));
});

afterAll(async () => {
  await server.close(100);
  await node.stop();
  for (const member of members) member.close();
});

async function inBatches(
  all: readonly SyntheticMember[],
  event: "join" | "fail",
  act: (member: SyntheticMember) => void,
): Promise<void> {
  let seen = 0;
  node.on(event, ({ member }) => void (seen += Number(member.name !== node.name)));
  for (let at = 0; at < all.length; at += BATCH) {
    all.slice(at, at + BATCH).forEach(act);
    const sent = Math.min(at + BATCH, all.length);
    await vi.waitUntil(() => seen === sent, { interval: 1, timeout: 60_000 });
  }
}

async function output(...args: string[]): Promise<string> {
  const terminal = new MemoryTerminal();
  await runCommand([...args, "--http", server.address], terminal);
  expect(terminal.stderr.text).toBe("");
  return terminal.stdout.text;
}

test("`members` lists every member", async () => {
  const table = await output("members");
  expect(table.match(/ alive /gu)).toHaveLength(MEMBERS + 1 - DEAD);
  expect(table.match(/ dead .*az=1b/gu)).toHaveLength(DEAD);
});

test("the doctor names the zone in one short finding", async () => {
  const { findings } = JSON.parse(await output("doctor", "--json")) as { findings: Finding[] };
  const deaths = findings.filter(({ code }) => code === "unreachable" || code === "member-dead");
  const sentence = expect.stringMatching(`^The ${DEAD} dead members all have az=1b: .{1,400}$`);
  expect(deaths).toMatchObject([{ sentence }]);
});

test("the metrics count the members, and have no series for each member", async () => {
  const metrics = await (await fetch(`http://${server.address}/metrics`)).text();
  expect(metrics).toContain(`hearsay_members{state="alive"} ${MEMBERS + 1 - DEAD}\n`);
  expect(metrics).toContain(`hearsay_members{state="dead"} ${DEAD}\n`);
  expect(metrics.split("\n").length).toBeLessThan(400);
});

test("members without hearsay's features do not count towards the limits of those features", async () => {
  expect(await node.work()).toMatchObject({ unanswered: [] });
  expect(node.stats().troubles).not.toHaveProperty("ERR_TOO_MANY_MEMBERS");
});
