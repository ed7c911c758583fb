/**
 * Serf's own command line against `serf agent` and against `hearsay agent`: the same arguments,
 * output and exit status.
 *
 * Both agents are members of one cluster. Names, ports and times are made equal before the
 * comparison, and lines are sorted, because members answer in any order. With only two members,
 * gossip cannot miss one.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { Command } from "@hearsay/terminal/test/processes";
import { freePort } from "../scripts/free-port.mjs";
import { isNightly } from "../scripts/gate.mjs";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksSerf, queryUntil, SerfAgent } from "./test/serf.ts";
import type { SerfMember } from "./test/serf.ts";
import { until } from "./test/until.ts";

const KEY = "MDEyMzQ1Njc4OWFiY2RlZg==";
const NEXT_KEY = "ZmVkY2JhOTg3NjU0MzIxMA==";

interface Printed {
  readonly status: number;
  readonly text: string;
}

interface Outcome {
  readonly status: number;
  readonly lines: readonly string[];
}

const RPC_KEY = "sesame";
const HANDLERS = [
  "-event-handler=query:load=echo $SERF_SELF_ROLE",
  '-event-handler=query:half=test "$SERF_SELF_NAME" = ours && echo yes',
];

/** What `serf info` says of Go, and how often coordinates began anew. */
const NOT_OURS = new Set(["runtime.goroutines", "runtime.max_procs", "serf.coordinate_resets"]);

const UNKNOWN_KEY = "MDAwMDAwMDAwMDAwMDAwMA==";

/** Marks a command whose output depends on which responses arrive within a timeout of a few seconds. Only the nightly run has it. */
const timed = (...words: string[]): string[][] => (isNightly ? [words] : []);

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
  ...timed("query", "-timeout=1s", "none"),
  ...timed("query", "-timeout=1s", "-no-ack", "none", "payload"),
  ...timed("query", "-timeout=1s", "-node=theirs", "-tag=role=web", "none"),
  ...timed("query", "-timeout=1s", "-relay-factor=1", "none"),
  ["query", "-timeout=1s", "none", "x".repeat(1100)],
  ["query", "_serf_other"],
  ...timed("query", "_serf_ping"),
  ["query", "_serf_ping", "payload"],
  ...timed("query", "-timeout=1s", "-format=json", "load"),
  ["query", "-timeout=1s", "-node=nobody", "load"],
  ["query", "-timeout=1s", "-tag=role=none", "load"],
  ["query", "-timeout=soon", "load"],
  ["query", "-relay-factor=256", "load"],
  ...timed("query", "-timeout=1s", "-format=json", "none"),
  ["query", "too", "many", "words"],
  ["query"],
  ...timed("reachability"),
  ...timed("reachability", "-verbose"),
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
  ...timed("keys", "-list"),
  ...timed("keys", `-install=${NEXT_KEY}`),
  ...timed("keys", `-install=${NEXT_KEY}`),
  ...timed("keys", `-remove=${KEY}`),
  ...timed("keys", `-remove=${UNKNOWN_KEY}`),
  ["keys", "-list", `-use=${NEXT_KEY}`],
  ...timed("keys", `-use=${NEXT_KEY}`),
  ...timed("keys", `-remove=${KEY}`),
  ...timed("keys", "-list"),
  ["keys"],
  ["members", "-detailed", "-format=json"],
  ["version"],
  ["monitor", "-log-level=nonsense"],
  ["leave"],
];

describe.skipIf(lacksSerf)("serf's command line", () => {
  let theirs: SerfAgent;
  let ours: Command;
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

  /** Waits until gossip has brought each agent the current tags of the other. */
  const agree = async (): Promise<void> => {
    const view = async (address: string): Promise<string> => {
      const { text } = await print(address, ["members", "-format=json"]);
      const { members } = JSON.parse(text) as { members: SerfMember[] };
      const rows = members.flatMap(({ name, status, tags }) => {
        const given = Object.entries(tags).filter(([tag]) => tag !== "hs");
        return [status, ...given].map((fact) => `${name} ${String(fact)}`);
      });
      return rows.toSorted().join();
    };
    await until("both list the same members", 30_000, async () => {
      return (await view(theirs.rpc)) === (await view(rpc));
    });
  };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "hearsay-serf-commands-"));
    const file = join(folder, "serf.json");
    // Only a file can have it.
    writeFileSync(file, JSON.stringify({ rpc_auth: RPC_KEY }));
    vi.stubEnv("SERF_RPC_AUTH", RPC_KEY);
    const flags = [`-encrypt=${KEY}`, "-profile=lan", `-config-file=${file}`, ...HANDLERS];
    theirs = await SerfAgent.start("theirs", { role: "web" }, ...flags);
    rpc = `127.0.0.1:${await freePort()}`;
    const options = ["--name=ours", "--bind=127.0.0.1:0", "--http=127.0.0.1:0", "--preset=lan"];
    const more = [
      `--join=${theirs.address}`,
      `--rpc-addr=${rpc}`,
      "--tag=role=web",
      ...HANDLERS.map((flag) => `-${flag}`),
    ];
    ours = new Command(["agent", ...options, ...more], {
      HEARSAY_ENCRYPT: KEY,
      HEARSAY_RPC_AUTH: RPC_KEY,
    });
    let lists: Outcome[] = [];
    const found = (): string => `both list both, not ${JSON.stringify(lists)}\n${ours.output}`;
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

  test("serf query prints acknowledgments and responses as they arrive", async () => {
    const lines = ["Ack from 'ours'\n", "Ack from 'theirs'\n", "Response from 'ours': yes\n"];
    const expected = await queryUntil(theirs.rpc, ["half"], lines);
    expect(comparable(await queryUntil(rpc, ["half"], lines))).toEqual(comparable(expected));
  });

  test("serf keys installs and removes a key on both members", async () => {
    const bothHave = (...keys: string[]): Promise<number> => {
      return until(`both have ${keys.join()}`, 30_000, async () => {
        const { lines } = await run(rpc, ["keys", "-list"]);
        const rows = lines.filter((line) => line.endsWith("/2]"));
        return rows.join() === keys.map((key) => `${key} [2/2]`).join();
      });
    };
    await run(rpc, ["keys", `-install=${NEXT_KEY}`]);
    await bothHave(KEY, NEXT_KEY);
    await run(rpc, ["keys", `-remove=${NEXT_KEY}`]);
    await bothHave(KEY);
  });

  for (const words of TABLE) {
    test(`serf ${words.join(" ").slice(0, 60)}`, async () => {
      const line = words.map((word) => (word === "MEMBER" ? theirs.address : word));
      // One after another, because some change the cluster.
      const expected = await run(theirs.rpc, line);
      expect(await run(rpc, line)).toEqual(expected);
      if (words[0] === "force-leave") await rejoin();
      if (words[0] === "tags") await agree();
    });
  }
});

/** Without the parts that differ between any two agents. */
function comparable(output: string): string[] {
  const plain = output
    .replaceAll(/,hs=\w+|hs=\w+,?|"hs": "\w+",?/gu, "")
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
