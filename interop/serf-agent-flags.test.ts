/**
 * `hearsay agent` in the place of `serf agent`: the same flags and files, the same member, and the same exit status after the same signal.
 *
 * Each agent has a network of its own, so both can use Serf's usual ports.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksSerf } from "./test/serf.ts";
import { until } from "./test/until.ts";
import type { CommandLine } from "./test/within.ts";

const isMissing = lacksSerf || lacksNamespaces;

const HEARSAY = fileURLToPath(new URL("../packages/agent/bin/hearsay.js", import.meta.url));
const PROGRAMS: readonly CommandLine[] = [["serf"], [process.execPath, HEARSAY]];
const KEY = "MDEyMzQ1Njc4OWFiY2RlZg==";

interface Row {
  /** `DIR` stands for a folder of the agent. */
  readonly flags: string;
  /** Whether our agent also gets `--serf`. */
  readonly hasSwitch?: true;
  /** What is asked of the running agent, if not `serf members`. */
  readonly ask?: string;
  readonly signal?: NodeJS.Signals;
  /** The content of `DIR/a.json`. */
  readonly config?: object;
}

const TABLE: readonly Row[] = [
  { flags: "-node=n" },
  { flags: "-node n -tag a=b=c", signal: "SIGINT" },
  { flags: "--node=n --bind=127.0.0.1 --tag=a=b --log-level=WARN" },
  { flags: "-node=n -bind=127.0.0.1:8000 -advertise=127.0.0.9" },
  { flags: "--bind 0.0.0.0:7946 --join 127.0.0.1 --tag a=b", hasSwitch: true },
  { flags: "-node=n -bind=[::1]" },
  { flags: "-node=n -iface=lo -role=db" },
  { flags: "-node=n -bind=localhost -advertise=localhost:7946 -role=web -tag role=db" },
  { flags: "-node=n -rpc-addr=:7373" },
  { flags: "-node=n -rejoin" },
  { flags: "-node=n -rejoin=T -snapshot=DIR/snapshot", signal: "SIGINT" },
  { flags: "-node=n -protocol=5 -profile=wan", ask: "members -detailed" },
  { flags: "-node=n -protocol=4", ask: "members -detailed" },
  { flags: `-node=n -encrypt=${KEY} -disable-compression`, ask: "keys -list" },
  { flags: "-node=n -tags-file=DIR/tags", ask: "tags -set a=b" },
  { flags: "-node=n -discover=shop -broadcast-timeout=1s -retry-join=127.0.0.1:1 -retry-max=9" },
  { flags: "-node=n -join=127.0.0.1 -replay" },
  { flags: "-config-dir=DIR", config: { node_name: "n", protocol: 5, tags: { a: "b" } } },
  { flags: "-config-file DIR/a.json -node=n", config: { leave_on_terminate: true } },
  {
    flags: "-config-file=DIR/a.json -node=n",
    config: { skip_leave_on_interrupt: true, event_handlers: [], rpc_addr: "" },
    signal: "SIGINT",
  },
  { flags: "-config-file=DIR/a.json -node=n", config: { rpc_auth: "sesame" } },
  { flags: "-config-file=DIR/a.json", config: { node_nme: "n" } },
  { flags: "-node=n -event-handler=member-jion=true" },
  { flags: "-nosuch" },
  { flags: "-help" },
];

describe.skipIf(isMissing)("serf agent and hearsay agent with the same flags", () => {
  let network: Namespaces;
  let folder: string;
  const running = new Set<TestProcess>();

  beforeAll(() => {
    network = new Namespaces(2);
    folder = mkdtempSync(join(tmpdir(), "hearsay-flags-"));
  });

  afterAll(() => {
    for (const child of running) child.kill("SIGKILL");
    network?.remove();
    removeFolder(folder);
  });

  /** What an operator sees of one agent. */
  const outcome = async (at: number, row: Row): Promise<object> => {
    const own = mkdtempSync(join(folder, "agent-"));
    if (row.config !== undefined) writeFileSync(join(own, "a.json"), JSON.stringify(row.config));
    const flags = row.flags.replaceAll("DIR", own).split(" ");
    if (at === 1 && row.hasSwitch) flags.push("--serf");
    const child = new TestProcess([...PROGRAMS[at]!, "agent", ...flags], {
      within: network.within(at),
    });
    running.add(child);
    await until(
      () => `the agent runs or ends: ${child.output}`,
      20_000,
      () => {
        return (
          child.status !== undefined || /Log data will now stream|is up at/u.test(child.output)
        );
      },
    );
    // Which status says that the flags are wrong is each program's own.
    if (child.status !== undefined) return { isRefused: child.status !== 0 };
    const printed = await new Promise<string>((resolve) => {
      const [serf, ...words] = network.within(at)("serf", ...(row.ask ?? "members").split(" "));
      execFile(serf, words, { timeout: 120_000 }, (error, stdout, stderr) => {
        resolve(`${error === null ? 0 : String(error.code)} ${stdout}${stderr}`);
      });
    });
    child.kill(row.signal ?? "SIGTERM");
    await until("the agent has ended", 20_000, () => child.status !== undefined);
    running.delete(child);
    const answer = printed.replaceAll(network.address(at), "ADDRESS").replaceAll(/ +/gu, " ");
    return { answer, status: child.status, ...written(own) };
  };

  test.each(TABLE.map((row) => [`${row.flags} ${JSON.stringify(row.config ?? "")}`, row] as const))(
    "%s",
    async (_, row) => {
      const [theirs, ours] = await Promise.all([outcome(0, row), outcome(1, row)]);
      expect(ours).toEqual(theirs);
    },
  );

  test("several agents share a machine if Serf's ports differ", async () => {
    const agents = [1, 2].map((port) => {
      const flags = [`-node=n${port}`, `-bind=127.0.0.1:${port}`, `-rpc-addr=127.0.0.1:5${port}`];
      return new HearsayCommand(network.within(1), "agent", ...flags);
    });
    await until("both run", 20_000, () => agents.every(({ stdout }) => stdout.includes("is up")));
    const ports = agents.map(({ stdout }) => /http:\/\/127\.0\.0\.1:(\d+)/u.exec(stdout)?.[1]);
    for (const agent of agents) agent.kill("SIGKILL");
    expect(ports).toContain("7980");
    expect(new Set(ports).size).toBe(2);
  });
});

/** Files that the agent keeps, without the address that it has in its own network. */
function written(folder: string): object {
  const read = (name: string): string => {
    try {
      return readFileSync(join(folder, name), "utf8");
    } catch {
      return "";
    }
  };
  const tags: unknown = JSON.parse(read("tags") || "{}");
  const hasLeft = /^leave$/mu.test(read("snapshot"));
  return { tags, hasLeft, isKept: /^alive: n /mu.test(read("snapshot")) };
}
