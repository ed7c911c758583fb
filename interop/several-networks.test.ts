/**
 * Hosts with two networks, as Docker Swarm's tasks have: eth0 reaches the other instances, and the default route on eth1 does not.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { TestContext } from "vitest";
import { evaluating, TestProcess } from "@hearsay/terminal/test/test-process";
import { lacksNamespaces, Namespaces } from "./test/namespaces.ts";
import { removeFolder } from "./test/remove-folder.ts";

const AGENT = join(import.meta.dirname, "../packages/agent/bin/hearsay.js");
const DISCOVERY = { HEARSAY_DISCOVERY: "dns:tasks.chat" };

/** Prints the advertised address of each member that answers a ping there. */
const PROGRAM = `
import { createNode } from "hearsay";
const node = createNode(JSON.parse(process.argv[1]));
node.on("trouble", ({ error }) => console.log(error.message));
await node.start();
console.log(node.name, "is up at", node.address);
setInterval(() => {
  for (const { name, address } of node.members()) {
    node.ping(name).then(() => console.log("reached", address), () => {});
  }
}, 200);
`;

/** Creates the hosts 10.77.0.1, 10.77.0.2, … with the second addresses 172.18.0.1, 172.18.0.2, … */
function swarm({ onTestFinished }: TestContext, count: number) {
  const network = new Namespaces(count);
  const folder = mkdtempSync(join(tmpdir(), "hearsay-networks-"));
  const stops: (() => Promise<unknown>)[] = [];
  onTestFinished(async () => {
    await Promise.all(stops.map((stop) => stop()));
    network.remove();
    removeFolder(folder);
  });
  for (let at = 0; at < count; at++) {
    const [program, ...args] = network.within(at)("ip", "-batch", "-");
    const commands = [
      "link add eth1 type veth peer name gateway",
      `address add 172.18.0.${at + 1}/16 dev eth1`,
      "link set gateway up",
      "link set eth1 up",
      "route add default via 172.18.0.254",
    ];
    execFileSync(program, args, { input: commands.join("\n") });
  }
  const setHosts = (...lines: string[]): void =>
    writeFileSync(join(folder, "hosts"), `${lines.join("\n")}\n`);
  setHosts();
  writeFileSync(join(folder, "nsswitch.conf"), "hosts: files\n");
  const run = (at: number, line: string[], variables: Record<string, string>) => {
    const mounts = ["hosts", "nsswitch.conf"].map((f) => `mount --bind ${folder}/${f} /etc/${f}`);
    const script = `${mounts.join(" && ")} && hostname task${at + 1} && exec "$@"`;
    const shell = ["-mu", "sh", "-c", script, "sh"];
    const HEARSAY_SECRET = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
    const env = { PATH: process.env["PATH"], HEARSAY_SECRET, ...variables };
    const place = { within: network.within(at), env, cwd: import.meta.dirname };
    return new TestProcess(["unshare", ...shell, ...line], place).killedBy((stop) =>
      stops.push(stop),
    );
  };
  return {
    setHosts,
    node: (at: number, variables: Record<string, string> = DISCOVERY, options: object = {}) =>
      run(at, evaluating(PROGRAM, JSON.stringify(options)), variables),
    agent: (at: number, ...flags: string[]) =>
      run(at, [process.execPath, AGENT, "agent", "--http-open", ...flags], {}),
  };
}

describe.skipIf(lacksNamespaces)("on a host with two networks", () => {
  test("instances that start together advertise their listed addresses", async (context) => {
    const { setHosts, node, agent } = swarm(context, 3);
    setHosts("10.77.0.1 tasks.chat", "10.77.0.2 tasks.chat", "10.77.0.3 tasks.chat");
    const [first, second] = [node(0), node(1)];
    await agent(2, "--discovery", "dns:tasks.chat").logs("is up at 10.77.0.3:7946");
    await first.logs("reached 10.77.0.2:7946");
    await second.logs("reached 10.77.0.1:7946");
  });

  test("the first starts alone, and unlisted instances follow their routes to it", async (context) => {
    const { setHosts, node, agent } = swarm(context, 3);
    setHosts("10.77.0.1 tasks.chat");
    const first = node(0);
    await first.logs("is up at 10.77.0.1:7946");
    node(1);
    await first.logs("reached 10.77.0.2:7946");
    await agent(2, "--join", "10.77.0.1").logs("is up at 10.77.0.3:7946");
  });

  test("an instance waits for DNS to list it, says so, and obeys a signal meanwhile", async (context) => {
    const { setHosts, node, agent } = swarm(context, 2);
    const [late, stopped] = [node(0), agent(1, "--discovery", "dns:never.chat")];
    for (const one of [late, stopped]) await one.logs("start() waits up to 30000 ms");
    stopped.child.kill("SIGTERM");
    setHosts("10.77.0.1 tasks.chat");
    await late.logs("is up at 10.77.0.1:7946");
    expect(await stopped.ended).toEqual({ status: 0, signal: null });
  });

  test("without a list, the address of the host name wins over the default route", async (context) => {
    const { setHosts, node } = swarm(context, 2);
    setHosts("10.77.0.1 task1");
    const [named, unnamed] = [0, 1].map((at) => node(at, DISCOVERY, { aloneAfterMs: 100 }));
    await named?.logs("is up at 10.77.0.1:7946");
    await unnamed?.logs("is up at 172.18.0.2:7946");
    setHosts("10.77.0.2 tasks.chat");
    await unnamed?.logs("now lists this host as 10.77.0.2");
  });

  test("an explicit address wins", async (context) => {
    const { setHosts, node, agent } = swarm(context, 2);
    setHosts("10.77.0.1 tasks.chat", "10.77.0.2 tasks.chat");
    const first = node(0, { ...DISCOVERY, HEARSAY_ADVERTISE: "172.18.0.1:7946" });
    const second = agent(1, "--discovery", "dns:tasks.chat", "--advertise", "172.18.0.2:7946");
    await first.logs("is up at 172.18.0.1:7946");
    await second.logs("is up at 172.18.0.2:7946");
  });
});
