/**
 * Members of a cluster for `serf.mjs`: agents, each a process, or nodes of the library in two processes.
 *
 * Both kinds send events, note when they arrive, and answer the query `ready`. Events contain the time at which they were sent, by
 * the clock that all processes of a machine share.
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createNode } from "hearsay";
import { askAll, Child, isChild, milliseconds, serve } from "./children.mjs";
import { eventually, RpcClient } from "./serf-rpc.mjs";

const COMMAND = fileURLToPath(new URL("../packages/agent/bin/hearsay.js", import.meta.url));
const HANDLER = "query:ready=printf yes";
/** Every so many agents one notes what arrives. */
const LISTENING = 3;
const PROCESSES = 2;

/** How each program is started as agent `i`, whose ports follow from its number. */
const PROGRAMS = {
  serf: (i, seed) => {
    const own = [`-node=agent-${i}`, `-bind=${gossipAt(i)}`, `-rpc-addr=127.0.0.1:${rpcPort(i)}`];
    const join = seed === undefined ? [] : [`-retry-join=${seed}`, "-retry-interval=1s"];
    return ["serf", "agent", ...own, "-log-level=err", `-event-handler=${HANDLER}`, ...join];
  },
  hearsay: (i, seed) => {
    const own = [
      `--name=agent-${i}`,
      `--bind=${gossipAt(i)}`,
      `--rpc-addr=127.0.0.1:${rpcPort(i)}`,
    ];
    const more = ["--http=127.0.0.1:0", "--log-level=error", `--event-handler=${HANDLER}`];
    const join = seed === undefined ? [] : [`--join=${seed}`];
    return [process.execPath, COMMAND, "agent", ...own, ...more, ...join];
  },
};

export class Agents {
  #agents = [];
  #clients = [];
  #delays = [];

  /**
   * @param program `serf` or `hearsay`
   * @param others agents that they join
   */
  static async start(program, count, others) {
    const agents = new Agents();
    const first = others?.pids.length ?? 0;
    for (let i = first; i < first + count; i++) {
      const [command, ...line] = PROGRAMS[program](i, i === 0 ? undefined : gossipAt(0));
      agents.#agents.push(spawn(command, line, { stdio: "ignore" }));
      await sleep(50);
    }
    // The first sends, and the last of each three listen.
    for (let i = 0; i < count; i += i === 0 ? LISTENING - 1 : LISTENING) {
      agents.#clients.push(await RpcClient.open(rpcPort(first + i)));
    }
    for (const client of agents.#clients.slice(1)) {
      await client.follow("stream", { Type: "user" }, ({ Payload }) => agents.#hear(Payload));
    }
    return agents;
  }

  get pids() {
    return this.#agents.map(({ pid }) => pid);
  }

  /** How many note what arrives. */
  get listeners() {
    return this.#clients.length - 1;
  }

  async sees(members) {
    const [client] = this.#clients;
    const { Members } = await client.ask("members");
    return Members.filter(({ Status }) => Status === "alive").length === members;
  }

  cpuSeconds() {
    return this.pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  }

  send(rate, count) {
    const event = (Name, Payload) => ({ Name, Payload, Coalesce: false });
    return sendAll(rate, count, (...told) => this.#clients[0].tell("event", event(...told)));
  }

  heard() {
    return this.#delays.length;
  }

  /** Ms from the sending of each event to its arrival, of all since the last call. */
  takeDelays() {
    return this.#delays.splice(0);
  }

  /** Ms until all members have answered. */
  async query(members) {
    const start = performance.now();
    await new Promise((resolve) => {
      let answers = 0;
      void this.#clients[0].follow("query", { Name: "ready", Payload: "" }, ({ Type }) => {
        if (Type === "response") answers++;
        if (Type === "done" && answers < members) {
          console.log(`${answers} of ${members} have answered`);
        }
        if (answers === members || Type === "done") resolve();
      });
    });
    return performance.now() - start;
  }

  async stop() {
    for (const agent of this.#agents) agent.kill("SIGKILL");
    await Promise.all(this.#agents.map((agent) => agent.exitCode ?? once(agent, "exit")));
  }

  #hear(payload) {
    this.#delays.push(delayOf(payload));
  }
}

/** The same of nodes. */
export class Nodes {
  #children = [];
  #count = 0;

  static async start(count) {
    const nodes = new Nodes();
    nodes.#count = count;
    let seed;
    for (let i = 0; i < PROCESSES; i++) {
      const child = new Child(fileURLToPath(import.meta.url));
      nodes.#children.push(child);
      const share = Math.floor(((i + 1) * count) / PROCESSES) - Math.floor((i * count) / PROCESSES);
      ({ address: seed } = await child.ask({ type: "start", share, seed }));
    }
    return nodes;
  }

  get listeners() {
    return this.#count;
  }

  async sees(members) {
    const answers = await askAll(this.#children, { type: "sees", members });
    return answers.every(({ all }) => all);
  }

  async cpuSeconds() {
    const answers = await askAll(this.#children, { type: "cpu" });
    return answers.reduce((sum, { seconds }) => sum + seconds, 0);
  }

  send(rate, count) {
    return this.#children[0].ask({ type: "send", rate, count });
  }

  async heard() {
    const answers = await askAll(this.#children, { type: "heard" });
    return answers.reduce((sum, { count }) => sum + count, 0);
  }

  async takeDelays() {
    const answers = await askAll(this.#children, { type: "takeDelays" });
    return answers.flatMap(({ delays }) => delays);
  }

  async query(members) {
    const { ms, answers } = await this.#children[0].ask({ type: "query" });
    if (answers < members) console.log(`${answers} of ${members} have answered`);
    return ms;
  }

  stop() {
    for (const child of this.#children) child.end();
  }
}

/** A process of nodes, from inside. */
function follow() {
  const nodes = [];
  let delays = [];
  serve({
    async start({ share, seed }) {
      for (let i = 0; i < share; i++) {
        const known = seed ?? nodes[0]?.address;
        const seeds = known === undefined ? [] : [known];
        const node = createNode({ name: `node-${process.pid}-${i}`, bind: "127.0.0.1:0", seeds });
        await node.start();
        nodes.push(node);
        node.serf.on("event", ({ payload }) => delays.push(delayOf(payload)));
        node.serf.on("query", (query) => void query.respond("yes"));
      }
      return { address: nodes[0].address };
    },
    sees({ members }) {
      return { all: nodes.every((node) => node.members().length === members) };
    },
    cpu() {
      const { user, system } = process.cpuUsage();
      return { seconds: (user + system) / 1e6 };
    },
    send: ({ rate, count }) => {
      return sendAll(rate, count, (name, payload) => nodes[0].serf.event(name, payload));
    },
    heard: () => ({ count: delays.length }),
    takeDelays() {
      const taken = delays;
      delays = [];
      return { delays: taken };
    },
    async query() {
      const start = performance.now();
      const answers = await nodes[0].serf.query("ready").all();
      return { ms: performance.now() - start, answers: answers.length };
    },
  });
}

/** Timers are no finer than a millisecond: what is due by then is sent in one go. */
async function sendAll(rate, count, send) {
  const start = performance.now();
  const sent = [];
  while (sent.length < count) {
    const due = Math.min(count, 1 + Math.floor(((performance.now() - start) * rate) / 1000));
    while (sent.length < due) {
      const payload = Buffer.alloc(32);
      payload.writeDoubleBE(milliseconds());
      sent.push(send(`${rate}-${sent.length}`, payload));
    }
    await sleep(1);
  }
  await Promise.all(sent);
}

const delayOf = ({ buffer, byteOffset }) => {
  return milliseconds() - new DataView(buffer, byteOffset, 8).getFloat64(0);
};

const gossipAt = (i) => `127.0.0.1:${24_000 + i}`;
const rpcPort = (i) => 26_000 + i;

export function cpuSecondsOf(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ");
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

/** Waits until the cluster is complete. */
export const complete = (parts, members) => {
  return eventually(async () => {
    const seen = await Promise.all(parts.map((part) => part.sees(members)));
    return seen.every(Boolean);
  });
};

if (isChild()) follow();
