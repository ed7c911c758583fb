/**
 * An agent as a container has it, beside Serf's: Serf's files, each mounted by itself, host names, and a key for the RPC.
 *
 * Both have a network of their own, and the mounts end with the agent's process.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { lacksProgram } from "../scripts/gate.mjs";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { lacksSerf, SerfAgent } from "./test/serf.ts";
import { until } from "./test/until.ts";
import type { CommandLine, Within } from "./test/within.ts";

const HEARSAY = fileURLToPath(new URL("../packages/agent/bin/hearsay.js", import.meta.url));
const [KEY, NEXT_KEY] = ["MDEyMzQ1Njc4OWFiY2RlZg==", "EREREREREREREREREREREQ=="];
const RPC_KEY = "sesame";

/** 512 bytes when encoded. */
const MAX_TAGS = { k: "x".repeat(505) };

const isMissing = lacksSerf || lacksNamespaces || lacksProgram("curl");

describe.skipIf(isMissing)("an agent with Serf's files in a container", () => {
  let network: Namespaces;
  let folder: string;
  let theirs: SerfAgent;
  let ours: HearsayCommand;

  const run = (...line: CommandLine) => {
    const [program, ...words] = network.within(0)("env", `SERF_RPC_AUTH=${RPC_KEY}`, ...line);
    return new Promise<{ isOk: boolean; text: string }>((resolve) => {
      execFile(program, words, (error, out, err) => resolve({ isOk: !error, text: out + err }));
    });
  };
  const read = (name: string): unknown => JSON.parse(readFileSync(join(folder, name), "utf8"));

  beforeAll(async () => {
    network = new Namespaces(2);
    folder = mkdtempSync(join(tmpdir(), "hearsay-container-"));
    const place = { address: `${network.address(1)}:7946`, within: network.within(1) };
    theirs = await SerfAgent.startWithin("theirs", place, `-encrypt=${KEY}`);
    mkdirSync(join(folder, "etc"));
    const files = {
      tags: MAX_TAGS,
      "etc/keyring": [KEY],
      "serf.json": {
        node_name: "ours",
        bind: "[::]",
        advertise: network.address(0),
        rpc_auth: RPC_KEY,
        tags_file: join(folder, "tags"),
        keyring_file: join(folder, "etc/keyring"),
        start_join: [`theirs/${theirs.address}`],
        query_response_size_limit: 100_000,
      },
    };
    for (const [name, json] of Object.entries(files)) {
      writeFileSync(join(folder, name), JSON.stringify(json), { mode: 0o600 });
    }
    // The keyring lies in a read-only folder, too.
    const mounts = `mount --bind etc etc && mount --bind tags tags && mount --bind etc/keyring etc/keyring && mount -o remount,bind,ro etc`;
    const script = `cd "$0" && ${mounts} && exec "$@"`;
    const within: Within = (...line) => network.within(0)("sh", "-c", script, folder, ...line);
    ours = new HearsayCommand(within, "agent", `-config-dir=${folder}`);
    await until(
      () => `the agent runs: ${ours.stderr}`,
      20_000,
      () => ours.stdout.includes("is up"),
    );
  });

  afterAll(() => {
    ours?.kill();
    theirs?.kill();
    network?.remove();
    removeFolder(folder);
  });

  test("logs first that traffic is encrypted", () => {
    const [first = ""] = ours.stderr.split("\n");
    expect(JSON.parse(first)).toMatchObject({ msg: "traffic between members is encrypted" });
  });

  test("joins a seed with a name, and Serf sees 512 bytes of tags", async () => {
    await until("Serf lists it", 20_000, async () => (await theirs.member("ours")) !== undefined);
    expect((await theirs.member("ours"))?.tags).toMatchObject(MAX_TAGS);
  });

  test("takes IPv4 at [::], and seeds with a name by RPC and HTTP", async () => {
    await theirs.join(`${network.address(0)}:7946`);
    const seed = `theirs/${theirs.address}`;
    expect((await run("serf", "join", seed)).text).toContain("contacting 1 nodes");
    const joined = await run(process.execPath, HEARSAY, "join", seed);
    expect(joined.text).toBe(`joined ${theirs.address}\n`);
  });

  test("wants the key of the RPC at its HTTP API", async () => {
    const post = async (...more: string[]): Promise<string> => {
      const url = "http://127.0.0.1:7980/v1/serf/events/deploy";
      const quiet = ["-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}"];
      return (await run("curl", ...quiet, "-X", "POST", ...more, url)).text;
    };
    expect(await post()).toBe("401");
    expect(await post("-H", `Authorization: Bearer ${RPC_KEY}`)).toMatch(/^20\d$/u);
  });

  test("writes keys and tags in place, and refuses tags that it cannot save", async () => {
    await theirs.keys("-install", NEXT_KEY);
    expect(read("etc/keyring")).toEqual([KEY, NEXT_KEY]);
    expect(await run("serf", "tags", "-delete=k", "-set=a=1")).toMatchObject({ isOk: true });
    expect(read("tags")).toEqual({ a: "1" });

    const readOnly = ["mount", "-o", "remount,bind,ro", join(folder, "tags")];
    const remounted = await run("nsenter", `--target=${ours.pid}`, "--mount", ...readOnly);
    expect(remounted).toEqual({ isOk: true, text: "" });
    const refused = { isOk: false, text: expect.stringContaining("nothing was changed") };
    expect(await run("serf", "tags", "-set=a=2")).toEqual(refused);
    expect(await run(process.execPath, HEARSAY, "tags", "--set", "a=2")).toEqual(refused);
    expect((await run("serf", "members", "-name=ours")).text).toContain("a=1");
  });
});
