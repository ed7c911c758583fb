/**
 * A program renews its connection to the arbiter's store, as after a change of the password.
 * @module
 */
import { expect, test } from "vitest";
import type { Arbiter } from "../../../core/kernel/index.ts";
import type { SingleRun } from "../../locks/api/single-options.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualArbiter } from "../../../../../simulator/src/programs/virtual-arbiter.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { VirtualPlatform } from "../../../../../simulator/src/programs/virtual-platform.ts";

class Connection implements Arbiter {
  isEnded = false;
  calls = 0;
  readonly #client: Arbiter;

  constructor(client: Arbiter) {
    this.#client = client;
  }

  read: Arbiter["read"] = async (...args) => this.#use().read(...args);
  swap: Arbiter["swap"] = async (...args) => this.#use().swap(...args);

  #use(): Arbiter {
    if (this.isEnded) throw new Error("the connection has ended");
    this.calls++;
    return this.#client;
  }
}

interface User {
  close(): unknown;
  /** Whether exclusive work succeeds on this node. */
  works(): boolean | Promise<boolean>;
}

type Open = (node: HearsayNode, arbiter: Arbiter) => User;

function openJob(node: HearsayNode, arbiter: Arbiter, name = "billing"): User {
  let latest: SingleRun | undefined;
  const bill = (run: SingleRun) => {
    latest = run;
    return new Promise((end) => run.signal.addEventListener("abort", end));
  };
  const job = node.single(name, bill, { ring: "billing", policy: { arbiter } });
  return { close: () => job.stop(), works: () => latest?.signal.aborted === false };
}

const USERS: Record<string, Open> = {
  "a job": openJob,
  "a ring": (node, arbiter) => {
    const ring = node.ring("billing", { policy: { arbiter } });
    return { close: () => ring.close(), works: () => ring.once("tick", { ttlMs: 60_000 }) };
  },
  "the ring of locks": (node, arbiter) => {
    const lock = () => node.lock("x", () => true, { policy: { arbiter }, timeoutMs: 10_000 });
    const first = lock();
    return { close: () => first.then(() => node.ring("hearsay.locks").close()), works: lock };
  },
  "a map": (node, arbiter) => {
    const map = node.map<number>("m", { policy: { arbiter } });
    return { close: () => map.close(), works: async () => (await map.add("n", 1)) > 0 };
  },
  "a map that is still draining": (node, arbiter) => {
    const map = node.map<number>("m", { policy: { arbiter } });
    return {
      close: () => void Promise.all([map.set("last", 1), map.close()]),
      works: async () => (await map.add("n", 1)) > 0,
    };
  },
  "the ring of all maps": (node, arbiter) => {
    const ring = node.ring("hearsay.maps", { policy: { arbiter } });
    const add = () => node.map<number>("m").add("n", 1);
    const first = ring.ready().then(add);
    return { close: () => first.then(() => ring.close()), works: async () => (await add()) > 0 };
  },
};

async function stage(names: string[]) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.3, 3] } });
  const store = new VirtualArbiter(cluster);
  const platforms = new Map<HearsayNode, VirtualPlatform>();
  const nodes = await cluster.form(names, {}, (node, platform) => {
    node.on("trouble", () => {});
    platforms.set(node, platform);
  });
  const connect = (node: HearsayNode, to = store) =>
    new Connection(to.client(node, platforms.get(node)!));
  return { cluster, nodes, connect };
}

test.each(Object.entries(USERS))("%s is reopened with the new arbiter", async (_, open) => {
  const { cluster, nodes, connect } = await stage(["a", "b", "c"]);
  await cluster.run(async () => {
    const programs = nodes.map((node) => {
      const connection = connect(node);
      return { node, connection, user: open(node, connection) };
    });
    await cluster.sleep("15s");
    for (const program of programs) {
      await program.user.close();
      program.user = open(program.node, connect(program.node));
      program.connection.isEnded = true;
      await cluster.sleep("10s");
    }
    await cluster.sleep("1m");
    expect(await Promise.all(programs.map(async ({ user }) => user.works()))).toContain(true);
  });
});

test("a restarted job continues with a store that has no record", async () => {
  const { cluster, nodes, connect } = await stage(["a"]);
  const [node] = nodes as [HearsayNode];
  await cluster.run(async () => {
    const first = connect(node);
    const old = openJob(node, first);
    await cluster.until(() => old.works() === true);
    await old.close();
    first.isEnded = true;
    const job = openJob(node, connect(node, new VirtualArbiter(cluster)));
    await cluster.sleep("1m");
    expect(job.works()).toBe(true);
  });
});

test("a ring that is still in use keeps its arbiter", async () => {
  const { cluster, nodes, connect } = await stage(["a"]);
  const [node] = nodes as [HearsayNode];
  await cluster.run(async () => {
    const [first, second] = [connect(node), connect(node)];
    const [staying, stopping] = [openJob(node, first, "staying"), openJob(node, first)];
    node.map("m", { policy: { arbiter: first } });
    await node.lock("x", () => {}, { policy: { arbiter: first } });
    await stopping.close();
    const restarted = openJob(node, second);
    await node.map<number>("m", { policy: { arbiter: second } }).add("n", 1);
    await node.lock("x", () => {}, { policy: { arbiter: second } });
    await cluster.sleep("1m");
    expect([staying.works(), restarted.works(), second.calls]).toEqual([true, true, 0]);
  });
});
