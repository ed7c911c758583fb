/**
 * Serf's agent and hearsay's replace each other with the same files, and find each other by
 * multicast DNS.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { freePort } from "../scripts/free-port.mjs";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { until } from "./test/until.ts";

const KEY = "MDEyMzQ1Njc4OWFiY2RlZg==";
const NEXT_KEY = "ZmVkY2JhOTg3NjU0MzIxMA==";

/** The agent of hearsay asks several times in its first seconds. */
const ASKS_MS = 5000;

let folder: string;
const running: { kill(signal: "SIGKILL"): void }[] = [];

function started<T extends { kill(signal: "SIGKILL"): void }>(process: T): T {
  running.push(process);
  return process;
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-takeover-"));
});

afterEach(() => {
  for (const process of running.splice(0)) process.kill("SIGKILL");
  removeFolder(folder);
});

describe.skipIf(lacksSerf)("with the files of Serf's agent", () => {
  test("an agent of ours takes its place, and gives it back", async () => {
    const [address, rpc] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    const place = { name: "moving", address, rpc };
    const [snapshot, keyring, tagsFile, config] = ["snapshot", "keys", "tags", "config"].map(
      (name) => join(folder, name),
    ) as [string, string, string, string];
    mkdirSync(config);
    writeFileSync(keyring, JSON.stringify([KEY]), { mode: 0o600 });
    writeFileSync(tagsFile, '{"role":"web"}');
    const own = { node_name: "moving", profile: "local", bind: address, rpc_addr: rpc };
    writeFileSync(join(config, "a.json"), JSON.stringify(own));
    const files = { snapshot_path: snapshot, keyring_file: keyring, tags_file: tagsFile };
    const handler = `user:deploy=cat >> ${folder}/deployed`;
    const rest = { ...files, event_handlers: [handler], statsd_addr: "127.0.0.1:8125" };
    writeFileSync(join(config, "b.json"), JSON.stringify(rest));

    const other = started(await SerfAgent.start("other", {}, `-encrypt=${KEY}`));
    const seen = async (tags: object): Promise<void> => {
      await until("the other sees the moving agent", 15_000, async () => {
        const member = await other.member("moving");
        const given = Object.entries(member?.tags ?? {}).filter(([key]) => key !== "hs");
        const isRight = JSON.stringify(Object.fromEntries(given)) === JSON.stringify(tags);
        return member?.status === "alive" && isRight;
      });
    };
    const theirs = started(await SerfAgent.startFrom(config, place));
    await theirs.join(other.address);
    await seen({ role: "web" });
    // Serf writes its notes when it notes something half a second later.
    await until("the snapshot has both", 10_000, async () => {
      await other.event("another");
      return /^alive: other /mu.test(read(snapshot));
    });
    theirs.kill("SIGKILL");
    await other.event("deploy", "while-away");

    const flags = ["--serf-config", config, "--http=127.0.0.1:0", "--log-level=error"];
    const ours = started(new HearsayCommand((...line) => line, "agent", ...flags));
    await until("our agent runs", 30_000, () => ours.stdout.includes(address));
    await seen({ role: "web" });
    // The other may never have missed the agent, and gossip can overtake the state exchange.
    await until("it has caught up", 10_000, () => read(`${folder}/deployed`) !== "");
    await other.event("deploy", "v2");
    await until("the handler has run", 10_000, () => read(`${folder}/deployed`).includes("v2"));
    expect(read(`${folder}/deployed`)).toBe("while-away\nv2\n");
    await theirs.setTag("colour", "blue");
    await until("the tags are kept", 5000, () => read(tagsFile).includes("blue"));
    for (const [command, key] of [
      ["-install", NEXT_KEY],
      ["-use", NEXT_KEY],
      ["-remove", KEY],
    ] as const) {
      await other.keys(command, key);
    }
    expect(JSON.parse(read(keyring))).toEqual([NEXT_KEY]);
    ours.kill("SIGTERM");
    await until("our agent has ended", 10_000, () => ours.status !== undefined);

    expect(ours.status).toBe(1);

    started(await SerfAgent.startFrom(config, place));
    await seen({ colour: "blue", role: "web" });
  });

  test("of two agents with one name, the one that most members see goes on", async () => {
    const serf = started(await SerfAgent.start("serf"));
    const agent = async (port: number): Promise<HearsayCommand> => {
      const own = [
        "--name=x",
        "--secret=false",
        "--yield-name",
        "--preset=local",
        "--http=127.0.0.1:0",
      ];
      const place = [`--bind=127.0.0.1:${port}`, `--join=${serf.address}`, "--log-level=error"];
      const command = new HearsayCommand((...line) => line, "agent", ...own, ...place);
      await until("the agent runs", 30_000, () => command.stdout.includes(`${port}`));
      return started(command);
    };
    const [firstPort, secondPort] = [await freePort(), await freePort()];
    const first = await agent(firstPort);
    await until("Serf sees it", 10_000, async () => {
      return (await serf.member("x"))?.addr === `127.0.0.1:${firstPort}`;
    });
    const second = await agent(secondPort);
    await until("the second has ended", 20_000, () => second.status !== undefined);
    expect([first.status, second.status]).toEqual([undefined, 1]);
    expect((await serf.member("x"))?.status).toBe("alive");
  });

  test.skipIf(lacksNamespaces)("both find each other on a network", async () => {
    const network = new Namespaces(4);
    const serf = async (name: string, at: number, cluster: string): Promise<SerfAgent> => {
      const place = { address: `${network.address(at)}:7946`, within: network.within(at) };
      return started(await SerfAgent.startWithin(name, place, `-discover=${cluster}`));
    };
    const ours = async (name: string, at: number, cluster: string): Promise<void> => {
      const bind = `${network.address(at)}:7946`;
      const flags = [`--name=${name}`, `--bind=${bind}`, "--preset=local", "--log-level=error"];
      const discover = [`--discover=${cluster}`, "--secret=false"];
      const agent = started(new HearsayCommand(network.within(at), "agent", ...flags, ...discover));
      await until(`${name} runs`, 30_000, () => agent.stdout.includes(bind));
    };
    const seesOnly = (agent: SerfAgent, ...names: string[]): Promise<number> => {
      return until(`${agent.name} sees ${names}`, 20_000, async () => {
        const seen = (await agent.members()).map(({ name }) => name);
        return JSON.stringify(seen.toSorted()) === JSON.stringify(names);
      });
    };
    try {
      for (let at = 0; at < 4; at++) {
        const [program, ...line] = network.within(at)(
          "ip",
          "route",
          "add",
          "default",
          "dev",
          "eth0",
        );
        spawnSync(program, line);
      }
      await ours("waiting", 0, "shop");
      // Serf asks when it starts, and again a minute later, so hearsay finds the other first.
      const asked = await serf("theirs", 1, "bank");
      await ours("asking", 2, "bank");
      await seesOnly(asked, "asking", "theirs");
      // Real time: after this, hearsay does not ask again in this minute, so it must be Serf that finds it.
      await sleep(ASKS_MS);
      await seesOnly(await serf("new", 3, "shop"), "new", "waiting");
    } finally {
      for (const process of running.splice(0)) process.kill("SIGKILL");
      network.remove();
    }
  });
});

function read(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
