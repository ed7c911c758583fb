/** What the agent answers to an update of a map that has neither a database nor a policy. */
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { createNode } from "hearsay";
import { afterAll, beforeAll, expect, it } from "vitest";
import { LOOPBACK } from "../../../../../../scripts/gate.mjs";
import { runCommand } from "../../../cli.ts";
import { createApi } from "../../api.ts";
import { serveHttp } from "../../server/server.ts";
import type { HttpServer } from "../../server/server.ts";

const CHOICES = /--durable-map.*--map-policy majority.*--map-policy all.*--policy/su;

const node = createNode({ ...LOOPBACK, name: "a" });
let server: HttpServer;

beforeAll(async () => {
  await node.start();
  server = await serveHttp(createApi(node), { host: "127.0.0.1", port: 0 });
  await node.map("ids").set("n", 1);
});

afterAll(async () => {
  await server.close(50);
  await node.stop();
});

async function kv(line: string) {
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: server.address });
  const status = await runCommand(["kv", ...line.split(" ")], terminal);
  return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
}

it.each([
  ["POST", "n/add", {}, "{}"],
  ["POST", "n/take", {}, undefined],
  ["PUT", "n", { "if-match": "*" }, "2"],
  ["PUT", "new", { "if-none-match": "*" }, "2"],
  ["DELETE", "n", { "if-match": "*" }, undefined],
])("%s %s %j names the choices, and changes nothing", async (method, path, conditions, body) => {
  const headers = { ...conditions, ...(body && { "content-type": "application/json" }) };
  const url = `http://${server.address}/v1/maps/ids/keys/${path}`;
  const answer = await fetch(url, { method, headers, ...(body && { body }) });
  expect([answer.status, await answer.json()]).toMatchObject([
    400,
    { error: { code: "ERR_OPTION", message: expect.stringMatching(CHOICES) } },
  ]);
  expect(Object.fromEntries(node.map("ids"))).toEqual({ n: 1 });
});

it.each(["add ids n", "set ids new 2 --if-absent", "delete ids n --if-match 0"])(
  "hearsay kv %s prints the choices",
  async (line) => {
    const stderr = expect.stringMatching(CHOICES);
    expect(await kv(line)).toEqual({ status: 1, stdout: "", stderr });
  },
);

it("the policy of a request is a choice, and a different policy gets its own error", async () => {
  expect((await kv("add views n --policy all")).stdout).toBe("1\n");
  expect((await kv("add views n")).stdout).toBe("2\n");
  for (const line of ["add views n", "set views new 1 --if-absent"]) {
    expect((await kv(`${line} --policy majority`)).stderr).toContain(
      "expected all, with which the map was opened",
    );
  }
});
