/**
 * Nodes whose seeds or lists have a name with an IPv4 and an IPv6 address, on real hosts with and
 * without IPv6.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, test } from "vitest";
import type { TestContext } from "vitest";
import { evaluating, TestProcess } from "@hearsay/terminal/test/test-process";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { removeFolder } from "./test/remove-folder.ts";

const HOSTS = "127.0.0.1 localhost\n::1 localhost\n10.77.0.1 one.test\nfd77::1 one.test\n";

/** The commands that give a host with only ::1 each kind of IPv6. */
const IPV6 = {
  "no IPv6": "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6",
  "only link-local IPv6": "ip address add fe80::1/64 dev eth0 nodad",
  IPv6: "ip address add fd77::1/64 dev eth0 nodad",
};

/** Starts the groups concurrently, and the nodes of a group in order. Prints the results. */
const PROGRAM = `
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import { createGossip } from "hearsay/gossip";
const results = JSON.parse(process.argv[1]).map(async (group) => {
  let result;
  for (const { kind, ...options } of group) {
    const node = (kind === "gossip" ? createGossip : createNode)({ secret: false, ...options });
    const troubles = [];
    node.on("trouble", ({ error }) => troubles.push(error.code));
    await node.start();
    const reason = await Promise.race([node.ready(), sleep(25_000, "waiting")]);
    result = [reason ?? "ready", ...new Set(troubles)].join(" ");
  }
  return result;
});
console.log(JSON.stringify(await Promise.all(results)));
process.exit(0);
`;

/** Returns the result of the last node of each group. */
async function run(
  { onTestFinished }: TestContext,
  ipv6: keyof typeof IPV6,
  groups: object[][],
): Promise<string[]> {
  const network = new Namespaces(1);
  const folder = mkdtempSync(join(tmpdir(), "hearsay-families-"));
  const end = new AbortController();
  onTestFinished(() => {
    end.abort();
    network.remove();
    removeFolder(folder);
  });
  writeFileSync(join(folder, "hosts"), HOSTS);
  writeFileSync(join(folder, "nsswitch.conf"), "hosts: files\n");
  writeFileSync(join(folder, "host.conf"), "multi on\n");
  const mounts = ["hosts", "nsswitch.conf"].map((f) => `mount --bind ${folder}/${f} /etc/${f}`);
  const script = [IPV6[ipv6], ...mounts, 'exec "$@"'].join(" && ");
  const node = [process.execPath, "--input-type=module", "--eval", PROGRAM, JSON.stringify(groups)];
  const [program, ...args] = network.within(0)("unshare", "-m", "sh", "-c", script, "sh", ...node);
  const env = { PATH: process.env["PATH"], RESOLV_HOST_CONF: join(folder, "host.conf") };
  const options = { env, cwd: import.meta.dirname, signal: end.signal };
  return JSON.parse((await promisify(execFile)(program, args, options)).stdout) as string[];
}

describe.skipIf(lacksNamespaces)("a name with both IP families", () => {
  test.for(["no IPv6", "only link-local IPv6", "IPv6"] as const)(
    "does not delay the only node on a host with %s",
    async (ipv6, context) => {
      const lists = [
        ["0.0.0.0", "seeds", "localhost"],
        ["127.0.0.1", "seeds", "localhost"],
        ["0.0.0.0", "seeds", "one.test"],
        ["10.77.0.1", "seeds", "one.test"],
        ["0.0.0.0", "discovery", "list:one.test"],
        ipv6 === "IPv6"
          ? ["[fd77::1]", "seeds", "one.test"]
          : ["0.0.0.0", "discovery", "dns:one.test"],
      ] as const;
      const groups = ["gossip", "node"].flatMap((kind, k) =>
        lists.map(([host, option, name], i) => {
          const port = 7000 + 10 * k + i;
          const list = option === "seeds" ? [`${name}:${port}`] : `${name}:${port}`;
          return [{ kind, bind: `${host}:${port}`, [option]: list }];
        }),
      );
      const expected = ["ready", "first"].flatMap((reason) => lists.map(() => reason));
      expect(await run(context, ipv6, groups)).toEqual(expected);
    },
  );

  test("still leads to another node that listens on this host's other family", async (context) => {
    const pair = [
      { name: "six", bind: "[fd77::1]:7000" },
      { name: "four", bind: "10.77.0.1:7000", seeds: ["one.test:7000"] },
    ];
    expect(await run(context, "IPv6", [pair])).toEqual([expect.stringMatching(/^joined/u)]);
  });
});

/** Prints the addresses of its peers when it is ready and has a peer, and keeps running. */
const LISTED_GOSSIP = `
import { setTimeout as sleep } from "node:timers/promises";
import { createGossip } from "hearsay/gossip";
const { listed, bind } = JSON.parse(process.argv[1]);
const gossip = createGossip({ secret: false, discovery: listed, bind });
await gossip.start();
await gossip.ready();
while (gossip.peers().length === 0) await sleep(50);
console.log(gossip.peers().map(({ address }) => address).join());
`;

describe.skipIf(lacksNamespaces)("gossip nodes on hosts with both IP families", () => {
  const [four, six] = [
    ["10.77.0.1:7946", "10.77.0.2:7946"],
    ["[fd77::1]:7946", "[fd77::2]:7946"],
  ];

  // A peer may listen only on 0.0.0.0, so a node must not prefer IPv6 if the list has IPv4.
  test.for([
    { list: "IPv6", listed: six, expected: six, binds: [] },
    { list: "IPv4", listed: four, expected: four, binds: ["0.0.0.0:7946"] },
    { list: "both", listed: [...six, ...four], expected: four, binds: ["0.0.0.0:7946"] },
  ])("join through a list of $list", async ({ listed, expected, binds }, { onTestFinished }) => {
    const network = new Namespaces(2);
    onTestFinished(() => network.remove());
    const peers = [0, 1].map(async (at) => {
      const script = `ip address add fd77::${at + 1}/64 dev eth0 nodad && exec "$@"`;
      const options = JSON.stringify({ listed, bind: binds[at] });
      const line = ["sh", "-c", script, "sh", ...evaluating(LISTED_GOSSIP, options)];
      const place = { within: network.within(at), cwd: import.meta.dirname, showsErrors: true };
      return new TestProcess(line, place).killedBy(onTestFinished).firstLine();
    });
    expect(await Promise.all(peers)).toEqual(expected.toReversed());
  });
});
