/**
 * Serf's own command line against `serf agent` and against `hearsay agent`: the same arguments,
 * output and exit status.
 *
 * Both agents are members of one cluster. Names, ports and times are made equal before the
 * comparison, and lines are sorted, because members answer in any order.
 */
import { execFile, spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { freePort } from "../scripts/free-port.mjs";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { QUERY } from "./test/chance.ts";
import { until } from "./test/until.ts";

const KEY = "MDEyMzQ1Njc4OWFiY2RlZg==";
const NEXT_KEY = "ZmVkY2JhOTg3NjU0MzIxMA==";
const COMMAND = fileURLToPath(new URL("../packages/agent/bin/hearsay.js", import.meta.url));

interface Printed {
  readonly status: number;
  readonly text: string;
}

interface Outcome {
  readonly status: number;
  readonly lines: readonly string[];
}

const RPC_KEY = "sesame";
const HANDLER = "-event-handler=query:load=echo $SERF_SELF_ROLE";

/** What `serf info` says of Go, and how often coordinates began anew. */
const NOT_OURS = new Set(["runtime.goroutines", "runtime.max_procs", "serf.coordinate_resets"]);

const UNKNOWN_KEY = "MDAwMDAwMDAwMDAwMDAwMA==";

/** Each with its arguments; `MEMBER` is the address of one. The address of the agent and its key are in the environment. */
const TABLE: readonly (readonly string[])[] = [
  ["members"],
  ["members", "-detailed"],
  ["members", "-status=alive", "-tag=role=w.b"],
  ["members", "-name=the.*", "-format=json"],
  ["members", "-status=failed"],
  ["members", "-role=none"],
  ["members", "-name=the|nobody"],
  ["members", "-name=(?i)THEIRS", "-tag=none="],
  ["members", "-status=al"],
  ["members", "-tag=role"],
  ["members", "-format=xml"],
  ["members", "-rpc-auth=wrong"],
  ["members", "-nonsense"],
  ["event", "deploy", "v1.2.3"],
  ["event", "-coalesce=false", "deploy"],
  ["event", "two words", "ü\tü"],
  ["event"],
  ["event", "too", "many", "words"],
  ["event", "deploy", "x".repeat(600)],
  ["query", "-timeout=1s", "none"],
  ["query", "-timeout=1s", "-no-ack", "none", "payload"],
  ["query", "-timeout=1s", "-node=theirs", "-tag=role=web", "none"],
  ["query", "-timeout=1s", "-relay-factor=1", "none"],
  ["query", "-timeout=1s", "none", "x".repeat(1100)],
  ["query", "_serf_other"],
  ["query", "_serf_ping"],
  ["query", "_serf_ping", "payload"],
  ["query", "-timeout=1s", "-format=json", "load"],
  ["query", "-timeout=1s", "-node=nobody", "load"],
  ["query", "-timeout=1s", "-tag=role=none", "load"],
  ["query", "-timeout=soon", "load"],
  ["query", "-relay-factor=256", "load"],
  ["query", "-timeout=300ms", "-format=json", "none"],
  ["query", "too", "many", "words"],
  ["query"],
  ["reachability"],
  ["reachability", "-verbose"],
  ["info", "-format=xml"],
  ["join"],
  ["join", "MEMBER"],
  ["join", "-replay", "127.0.0.1:1", "MEMBER"],
  ["rtt", "theirs", "ours"],
  ["rtt", "nobody"],
  ["rtt", "theirs", "ours", "both"],
  ["rtt"],
  ["force-leave"],
  ["force-leave", "theirs"],
  ["force-leave", "ours"],
  ["force-leave", "nobody"],
  ["force-leave", "-prune", "nobody"],
  ["tags", "-set=color=blue", "-set=size=1"],
  ["tags", "-set=size=2", "-delete=size"],
  ["members", "-tag=size=2", "-format=json"],
  ["tags", "-delete=size"],
  ["tags", "-delete=none"],
  ["tags", "-set=none"],
  ["tags", "-set=empty="],
  ["tags", "-set=empty=1", "-delete=empty"],
  ["tags", `-set=long=${"x".repeat(600)}`],
  ["tags"],
  ["keys", "-list"],
  ["keys", `-install=${NEXT_KEY}`],
  ["keys", `-install=${NEXT_KEY}`],
  ["keys", `-remove=${KEY}`],
  ["keys", `-remove=${UNKNOWN_KEY}`],
  ["keys", "-list", `-use=${NEXT_KEY}`],
  ["keys", `-use=${NEXT_KEY}`],
  ["keys", `-remove=${KEY}`],
  ["keys", "-list"],
  ["keys"],
  ["members", "-detailed", "-format=json"],
  ["version"],
  ["monitor", "-log-level=nonsense"],
  ["leave"],
];

describe.skipIf(lacksSerf)("serf's command line", () => {
  let theirs: SerfAgent;
  let ours: ChildProcess;
  let rpc: string;
  let folder: string;

  const print = (address: string, line: readonly string[]): Promise<Printed> => {
    return new Promise((resolve) => {
      const env = { ...process.env, SERF_RPC_ADDR: address };
      execFile("serf", line, { timeout: 120_000, env }, (error, stdout, stderr) => {
        resolve({ status: error === null ? 0 : Number(error.code ?? -1), text: stdout + stderr });
      });
    });
  };

  const run = async (address: string, line: readonly string[]): Promise<Outcome> => {
    const { status, text } = await print(address, line);
    return { status, lines: comparable(text) };
  };

  const info = async (address: string): Promise<string[]> => {
    const { text } = await print(address, ["info", "-format=json"]);
    const sections = Object.entries(JSON.parse(text) as Record<string, object>);
    return sections.flatMap(([name, rows]) => Object.keys(rows).map((row) => `${name}.${row}`));
  };

  /**
   * Serf's agent tells nobody that a member is to leave if it has no other member. So that member cannot contradict, and is
   * listed as leaving until it joins again.
   */
  const rejoin = async (): Promise<void> => {
    await until("both list both as alive", 30_000, async () => {
      await run(rpc, ["join", theirs.address]);
      const lists = await Promise.all([theirs.rpc, rpc].map((at) => run(at, ["members"])));
      return lists.every(({ lines }) => lines.every((line) => line.includes(" alive ")));
    });
  };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "hearsay-serf-commands-"));
    const file = join(folder, "serf.json");
    // Only a file can have it.
    writeFileSync(file, JSON.stringify({ rpc_auth: RPC_KEY }));
    vi.stubEnv("SERF_RPC_AUTH", RPC_KEY);
    const flags = [`-encrypt=${KEY}`, "-profile=lan", `-config-file=${file}`, HANDLER];
    theirs = await SerfAgent.start("theirs", { role: "web" }, ...flags);
    rpc = `127.0.0.1:${await freePort()}`;
    const options = ["--name=ours", "--bind=127.0.0.1:0", "--http=127.0.0.1:0", "--preset=local"];
    const more = [`--join=${theirs.address}`, `--rpc-addr=${rpc}`, "--tag=role=web", `-${HANDLER}`];
    const env = { ...process.env, HEARSAY_ENCRYPT: KEY, HEARSAY_RPC_AUTH: RPC_KEY };
    ours = spawn(process.execPath, [COMMAND, "agent", ...options, ...more], {
      env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let log = "";
    for (const stream of [ours.stdout, ours.stderr]) stream?.on("data", (text) => (log += text));
    let lists: Outcome[] = [];
    const found = (): string => `both list both, not ${JSON.stringify(lists)}\n${log}`;
    await until(found, 30_000, async () => {
      lists = await Promise.all([theirs.rpc, rpc].map((at) => run(at, ["members"])));
      return lists.every(({ lines }) => lines.length === 2);
    });
    // Coordinates come with the first probes.
    await until("both know coordinates", 30_000, async () => {
      const rows = await Promise.all(
        [theirs.rpc, rpc].map((at) => run(at, ["rtt", "theirs", "ours"])),
      );
      return rows.every(({ status }) => status === 0);
    });
  });

  afterAll(() => {
    theirs?.kill();
    ours?.kill("SIGKILL");
    vi.unstubAllEnvs();
    removeFolder(folder);
  });

  test("serf info names the same figures, but for those of Go", async () => {
    const [expected, own] = await Promise.all([theirs.rpc, rpc].map((at) => info(at)));
    expect(own).toEqual(expected?.filter((name) => !NOT_OURS.has(name)));
  });

  test("an invalid expression fails with both, and ours says why", async () => {
    const [expected, own] = await Promise.all(
      [theirs.rpc, rpc].map((at) => print(at, ["members", "-name=["])),
    );
    expect([expected?.status, own?.status]).toEqual([1, 1]);
    expect(own?.text).toContain("expected a regular expression of RE2");
  });

  for (const words of TABLE) {
    // `keys` is a query too, and the others depend on gossip or on a time limit.
    const isQuery = /^(?:query|reachability|keys|members|join)$/u.test(words[0] ?? "");
    test(`serf ${words.join(" ").slice(0, 60)}`, isQuery ? QUERY : {}, async () => {
      const line = words.map((word) => (word === "MEMBER" ? theirs.address : word));
      // One after another, because some change the cluster.
      const expected = await run(theirs.rpc, line);
      expect(await run(rpc, line)).toEqual(expected);
      if (words[0] === "force-leave") await rejoin();
    });
  }
});

/** Without the parts that differ between any two agents. */
function comparable(output: string): string[] {
  const plain = output
    .replaceAll(/,hs=[a-zA-Z]+|hs=[a-zA-Z]+,?|"hs": "[a-zA-Z]+",?/gu, "")
    .replaceAll(/\b(?:ours|theirs)\b/gu, "NODE")
    .replaceAll(/127\.0\.0\.1:\d+|"port": \d+/gu, "ADDRESS")
    .replaceAll(/Protocol Version: \d|"version": \d/gu, "VERSION")
    .replaceAll(/[\d.]+ (?:ms|sec)/gu, "TIME")
    .replaceAll(/[ \t]+/gu, " ");
  return plain
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "")
    .toSorted();
}
