/**
 * One host of `recovery.mjs`. It is a network namespace that runs either nodes of `createNode`,
 * which share this process, or Serf agents. It records when their member lists change.
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { milliseconds, serve } from "../harness/children.mjs";
import { connectHost } from "../harness/switch.mjs";

const FIRST_RPC_PORT = 20_000;

/** For each node, the sorted names of the members that it has not declared dead, as one string. */
const lists = new Map();
let changedAt = 0;
const agents = [];

function record(name, members) {
  const list = [...members].toSorted().join();
  if (lists.get(name) !== list) changedAt = milliseconds();
  lists.set(name, list);
}

const SYSTEMS = {
  async hearsay({ name, bind, seeds }) {
    const { createNode } = await import("hearsay");
    const node = createNode({ name, bind, seeds, secret: false });
    const read = () => {
      const listed = node.members().filter(({ state }) => state === "alive" || state === "suspect");
      record(
        name,
        listed.map((member) => member.name),
      );
    };
    for (const event of ["join", "fail", "leave"]) node.on(event, read);
    await node.start();
    read();
  },
  /**
   * Read Serf's log, because Serf logs each change immediately, whereas it delays event handlers to
   * coalesce their events.
   */
  serf: ({ name, bind, seeds }) =>
    new Promise((resolve) => {
      const rpc = `-rpc-addr=127.0.0.1:${FIRST_RPC_PORT + agents.length}`;
      const joins = seeds.map((seed) => `-join=${seed}`);
      const agent = spawn("serf", ["agent", `-node=${name}`, `-bind=${bind}`, rpc, ...joins], {
        stdio: ["ignore", "pipe", "inherit"],
      });
      agents.push(agent);
      agent.on("exit", (status, signal) => {
        if (!agent.killed) throw new Error(`the Serf agent ${name} exited: ${status ?? signal}`);
      });
      const members = new Set();
      createInterface(agent.stdout).on("line", (line) => {
        const [, event, member] = /EventMember(Join|Failed|Leave): (\S+)/.exec(line) ?? [];
        if (event === undefined) return;
        if (event === "Join") members.add(member);
        else members.delete(member);
        record(name, members);
        resolve();
      });
    }),
};

function killAgents() {
  for (const agent of agents) agent.kill("SIGKILL");
}

process.on("exit", killAgents);
for (const event of ["SIGINT", "SIGTERM", "disconnect"]) process.on(event, () => process.exit(0));
serve({
  pid: () => ({ pid: process.pid }),
  connect: ({ host, hosts }) => connectHost(host, hosts),
  start: ({ system, ...node }) => SYSTEMS[system](node),
  lists: () => ({ lists: [...lists.values()], changedAt }),
  killAgents,
});
