/**
 * Event handlers of `serf agent` and of `hearsay agent` in one cluster: the same runs, in the same order, with the same environment and
 * standard input.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { isNightly } from "../scripts/gate.mjs";
import { freePort } from "../scripts/free-port.mjs";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksSerf, queryUntil, SerfAgent } from "./test/serf.ts";
import { until } from "./test/until.ts";

/** Both hold changes of members for up to three seconds. What gossip misses comes with a state exchange, every 30 s. */
const DELIVERY_MS = 45_000;

describe.skipIf(lacksSerf)("event handlers", () => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-handlers-"));
  const agents: { kill(signal: "SIGKILL"): void }[] = [];
  let theirs: SerfAgent;
  let other: SerfAgent;

  /** Writes down one run: variables, then standard input. */
  const handler = (name: string): string[] => {
    const report = `(env | grep ^SERF_ | grep -v LTIME | sort; cat /dev/stdin; echo .) >> ${folder}/${name}`;
    const answer =
      "query:load=echo $SERF_SELF_ROLE $SERF_TAG_DATA_CENTER; cat; echo warned >/dev/stderr";
    return [report, answer, "query:fails=echo no; exit 1", "query:quiet=true"];
  };

  /** The runs that an agent has written down, without what differs between any two agents. */
  const runs = (name: string): string[] => {
    const text = existsSync(join(folder, name)) ? readFileSync(join(folder, name), "utf8") : "";
    const own = text.replaceAll(/SERF_SELF_NAME=.*/gu, "SELF").replaceAll(/hs=\w+,?/gu, "");
    // Go takes tags in any order.
    const sorted = own.replaceAll(/[^\t\n]*$/gmu, (cell) => cell.split(",").toSorted().join());
    return sorted.split(/^\.$/mu).map((run) => run.trim());
  };

  /** Both have written down as many runs, and the same. */
  const areSame = async (what: string, words: string): Promise<void> => {
    await until(`both handlers have ${words}`, DELIVERY_MS, () => {
      return ["theirs", "ours"].every((name) => runs(name).some((run) => run.includes(words)));
    });
    // One of the handlers may still be writing.
    await vi.waitFor(() => expect(runs("ours"), what).toEqual(runs("theirs")), DELIVERY_MS);
  };

  /** Waits until the handlers of agents have run for the joins of these members, and have ended. */
  const haveJoined = (members: Record<string, readonly string[]>): Promise<number> => {
    return until("the handlers have the joins", DELIVERY_MS, async () => {
      return Object.entries(members).every(([name, joined]) => {
        const text = readFileSync(join(folder, name), "utf8");
        return text.endsWith("\n.\n") && joined.every((one) => text.includes(`\n${one}\t`));
      });
    });
  };

  beforeAll(async () => {
    const tags = { role: "web", "data-center": "east" };
    const flags = (name: string): string[] => handler(name).map((one) => `-event-handler=${one}`);
    other = await SerfAgent.start("other", {}, "-profile=lan");
    agents.push(other);
    const [bind, rpc] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    const own = ["-node=ours", `-bind=${bind}`, `-rpc-addr=${rpc}`, "-profile=lan"];
    const given = Object.entries(tags).map(([tag, value]) => `-tag=${tag}=${value}`);
    const line = ["agent", ...own, ...given, ...flags("ours"), "--http=127.0.0.1:0"];
    const ours = new HearsayCommand((...words) => words, ...line);
    agents.push(ours);
    theirs = await SerfAgent.start("theirs", tags, "-profile=lan", ...flags("theirs"));
    agents.push(theirs);
    await until("ours runs", 20_000, () => ours.stdout.includes(bind));
    await haveJoined({ theirs: ["theirs"], ours: ["ours"] });
    await Promise.all([theirs.join(other.address), theirs.join(bind)]);
    await until("all know all", DELIVERY_MS, async () => (await other.members()).length === 3);
    await haveJoined({ theirs: ["other", "ours"], ours: ["other", "theirs"] });
    for (const name of ["theirs", "ours"]) rmSync(join(folder, name));
  });

  afterAll(() => {
    for (const agent of agents) agent.kill("SIGKILL");
    removeFolder(folder);
  });

  test("events reach them in order, with text that a shell would carry out", async () => {
    // One by one: gossip may bring the later one first.
    await other.event("first", "no line end");
    await areSame("an event", "SERF_USER_EVENT=first");
    await other.event("$(id) `id`", "a\tb\n");
    await areSame("another event", "SERF_USER_EVENT=$(id) `id`");
    await other.event("empty");
    await areSame("an event without payload", "SERF_USER_EVENT=empty");
  });

  // Only events that arrive within one second are combined.
  test.runIf(isNightly)("of events that may be combined, the latest", async () => {
    for (const version of ["1", "2", "3"]) await other.coalescedEvent("deploy", version);
    await areSame("combined events", "SERF_USER_EVENT=deploy");
    expect(runs("ours").filter((run) => run.includes("deploy"))).toHaveLength(1);
  });

  test("answers have both outputs, and none comes from a handler that fails or is silent", async () => {
    const answers = ["ours", "theirs"].map((name) => `Response from '${name}': web east\nwarned\n`);
    await queryUntil(other.rpc, ["load"], answers);
    await areSame("a query", "SERF_QUERY_NAME=load");
    for (const name of ["fails", "quiet"]) {
      expect(await other.query(name, "-timeout=2s")).toEqual({});
      await areSame("a query without an answer", `SERF_QUERY_NAME=${name}`);
    }
  });

  test("members join, change, fail, leave and are removed", async () => {
    // With the profile `local`, Serf sends the intent to leave only twice, and it can miss a member.
    const flags = ["-profile=lan", `-join=${other.address}`];
    const third = await SerfAgent.start("third", { role: "a\tb" }, ...flags);
    agents.push(third);
    await areSame("a member joins", "SERF_EVENT=member-join");
    await third.setTag("colour", "blue");
    await areSame("a member changes", "SERF_EVENT=member-update");
    await third.leave();
    await areSame("a member leaves", "SERF_EVENT=member-leave");
    const fourth = await SerfAgent.start("fourth", {}, ...flags);
    agents.push(fourth);
    await areSame("another joins", "fourth\t");
    fourth.kill();
    await areSame("a member fails", "SERF_EVENT=member-failed");
    await other.event("last");
    await areSame("nothing else has run", "SERF_USER_EVENT=last");
  });
});
