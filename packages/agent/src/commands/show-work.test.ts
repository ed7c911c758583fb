import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import type { ClusterWork } from "hearsay";
import { expect, it } from "vitest";
import { runCommand } from "../cli.ts";
import { createApi } from "../http/api.ts";
import { serveHttp } from "../http/server/server.ts";
import { FakeNode } from "../test/fake-node.ts";

const TOKENS = { token: "the-admin-token-of-the-test", readToken: "the-read-token-of-the-test" };
const JOB = { name: "mail", runner: "b", halt: undefined };
const failure = {
  member: "b",
  isFailing: true,
  count: 25,
  agoMs: 4000,
  message: "no\n\u001B[2Jroute",
};
const WORK: ClusterWork = {
  jobs: [{ ...JOB, ring: "mail", heldMs: 1_200_000, waiting: ["c"], failure }],
  locks: [
    {
      name: "invoices",
      ring: "hearsay.locks",
      holder: "b",
      heldMs: 9000,
      waiting: [{ member: "c", calls: 2, forMs: 5000 }],
    },
    { name: "private", ring: "hearsay.maps", holder: undefined, heldMs: undefined, waiting: [] },
  ],
  rings: [
    {
      name: "mail",
      policy: "majority",
      coordinator: "b",
      voters: ["b", "c"],
      halt: undefined,
      seenBy: "b",
      haltedAt: ["c"],
    },
  ],
  unanswered: [{ member: "d\n", reason: "too old" }],
  truncated: ["b"],
};

async function run(line: string, { token = TOKENS.readToken, work = async () => WORK } = {}) {
  const node = Object.assign(new FakeNode(), { work, jobs: () => [JOB] });
  const server = await serveHttp(createApi(node, { access: TOKENS }), {
    host: "127.0.0.1",
    port: 0,
  });
  const terminal = new MemoryTerminal({ HEARSAY_HTTP: server.address, HEARSAY_HTTP_TOKEN: token });
  const status = await runCommand(line.split(" "), terminal).finally(() => server.close(0));
  const stdout = terminal.stdout.text;
  const rows = stdout.trim().replaceAll(/ {2,}/gu, "|").split("\n").slice(1);
  return { status, stdout, rows, stderr: terminal.stderr.text };
}

it.each([
  ["jobs", "mail|b|20m|c|FAILING, 25 times in a row; 4s ago on b: no\\u{a}\\u{1b}[2Jroute"],
  ["locks", "invoices|hearsay.locks|b|9s|c (2 calls, 5s)"],
  ["ring", "mail|majority|b|2|c"],
])("%s shows other members' work as plain text, and says what is missing", async (line, row) => {
  expect(await run(line)).toMatchObject({
    status: 0,
    rows: [row],
    stderr:
      "hearsay: the work of d\\u{a} is missing: too old\nhearsay: the work of b is too much to list in full\n",
  });
});

it("only the admin token shows the locks of reserved rings", async () => {
  expect((await run("locks --json")).stdout).not.toContain("private");
  expect(JSON.parse((await run("locks --json", { token: TOKENS.token })).stdout)).toEqual({
    locks: [WORK.locks[0], { ...WORK.locks[1], holder: null }],
    unanswered: WORK.unanswered,
    truncated: ["b"],
  });
});
