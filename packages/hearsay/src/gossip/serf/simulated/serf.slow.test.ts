/** Serf's events and queries as applications use them, in virtual time. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { SerfUserEvent } from "../api/node-serf.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const local = { preset: "local" } as const;
const NAMES = Array.from({ length: 16 }, (_, i) => `n${i}`);

function respondToAll(node: HearsayNode): void {
  node.serf.on("query", (query) => void query.respond("x"));
}

describe("events", () => {
  test("reach every node once, also those that were cut off", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c", "d"], local);
      const received = new Map(nodes.map(({ name }) => [name, [] as string[]]));
      for (const node of nodes) {
        node.serf.on("event", ({ name }) => received.get(node.name)?.push(name));
      }
      const names = Array.from({ length: 40 }, (_, i) => `e${i}`);
      await Promise.all(names.map((name, i) => (nodes[i % 4] as HearsayNode).serf.event(name)));
      await cluster.sleep("40s");
      for (const list of received.values()) expect(list.toSorted()).toEqual(names.toSorted());
    });
  });

  test("reach the first node of a cluster, too, that was cut off and finds the others again", async () => {
    const cluster = new VirtualCluster({ seed: 5 });
    await cluster.run(async () => {
      const a = await cluster.launch({ ...local, name: "a" });
      // Only the first node looks for lost ones, which is the first exchange that it asks for.
      const waiting = { ...local, seeds: ["a"], membership: { reconnectIntervalMs: 3_600_000 } };
      const b = await cluster.launch({ ...waiting, name: "b" });
      const c = await cluster.launch({ ...waiting, name: "c" });
      await cluster.until(() => [a, b, c].every((node) => node.members().length === 3));
      const received: string[] = [];
      a.serf.on("event", ({ name }) => received.push(name));
      cluster.partition(["a"], ["b", "c"]);
      await cluster.sleep("1m");
      await b.serf.event("missed");
      await cluster.sleep("5s");
      expect([a.members().length, received]).toEqual([1, []]);
      cluster.repair();
      await cluster.sleep("1m");
      expect([a.members().length, received]).toEqual([3, ["missed"]]);
    });
  });

  test("arrive by state exchanges if all packets are lost, also after a restart", async () => {
    const cluster = new VirtualCluster({ seed: 14 });
    await cluster.run(async () => {
      const received = new Map<string, string[]>();
      const listen = (node: HearsayNode): void => {
        const names = received.get(node.name) ?? [];
        received.set(node.name, names);
        node.serf.on("event", ({ name }) => names.push(name));
      };
      const [a, b, c] = await cluster.form(["a", "b", "c"], local);
      for (const node of [a, b, c]) listen(node);
      cluster.links.block("udp");
      // At the same Lamport time.
      await Promise.all([a, b, c].map((node) => node.serf.event(`of ${node.name}`)));
      await cluster.sleep("1m");
      const first = ["of a", "of b", "of c"];
      for (const names of received.values()) expect(names.toSorted()).toEqual(first);
      const again = await cluster.restart("b");
      listen(again);
      await cluster.until(() => again.members().length === 3);
      await Promise.all([a, again, c].map((node) => node.serf.event(`again of ${node.name}`)));
      await cluster.sleep("1m");
      const all = ["again of a", "again of b", "again of c", ...first];
      for (const names of received.values()) expect(names.toSorted()).toEqual(all);
    });
  });

  test("that happened before a node joined are not delivered to it, unless it asks", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b"], local);
      await a.serf.event("before");
      await cluster.sleep("20s");
      const late = cluster.createNode({ ...local, name: "c", seeds: ["a"] });
      const received: string[] = [];
      late.serf.on("event", ({ name }) => received.push(name));
      await late.start();
      const curious = cluster.createNode({ ...local, name: "d" });
      const replayed: string[] = [];
      curious.serf.on("event", ({ name }) => replayed.push(name));
      await curious.start();
      await curious.serf.replay();
      await curious.join(a.address);
      await cluster.sleep("5s");
      await a.serf.event("after");
      await cluster.sleep("40s");
      expect(received).toEqual(["after"]);
      expect(replayed).toEqual(["before", "after"]);
    });
  });

  test("that a node missed while it was away come with its next join, and no others", async () => {
    const cluster = new VirtualCluster({ seed: 12 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], local);
      await a.serf.event("known");
      await cluster.sleep("2s");
      const { clocks } = b.serf;
      await b.stop();
      await a.serf.event("missed");
      const again = cluster.createNode({ ...local, name: "b2" });
      const received: string[] = [];
      again.serf.on("event", ({ name }) => received.push(name));
      await again.start();
      await again.serf.resume(clocks);
      await again.serf.replay();
      expect(again.serf.clocks).toEqual(clocks);
      await again.join(a.address);
      await cluster.sleep("5s");
      expect(received).toEqual(["missed"]);
      await expect(again.serf.resume({ ...clocks, events: 0 })).rejects.toThrow(/clocks\.events/u);
    });
  });

  test("carry bytes, and are refused above the limit", async () => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], local);
      const received: SerfUserEvent[] = [];
      b.serf.on("event", (event) => received.push(event));
      const payload = Uint8Array.from({ length: 400 }, (_, i) => i % 256);
      await a.serf.event("bytes", payload, { coalesce: true });
      await cluster.sleep("5s");
      expect(received).toMatchObject([{ name: "bytes", payload, coalesce: true, ltime: 1 }]);
      await expect(a.serf.event("large", "x".repeat(512))).rejects.toMatchObject({
        code: "ERR_MESSAGE_TOO_LARGE",
      });
      await expect(a.serf.event("", "")).rejects.toMatchObject({ code: "ERR_OPTION" });
    });
  });
});

describe("queries", () => {
  test("end when all have answered, and name those that have not", async () => {
    const cluster = new VirtualCluster({ seed: 4 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"], local);
      const [a, b, c] = nodes;
      for (const node of [a, b]) {
        node.serf.on("query", (query) => void query.respond(`${node.name}: ${query.name}`));
      }
      const query = a.serf.query("load", "", { timeoutMs: 4000, acks: true });
      const answers = await query.all();
      expect(answers.map(({ text }) => text).toSorted()).toEqual(["a: load", "b: load"]);
      expect(query.unanswered).toEqual(["c"]);
      expect(query.acks.toSorted()).toEqual(["a", "b", "c"]);
      c.serf.on("query", (asked) => void asked.respond("c"));
      const startedAt = cluster.wallMs();
      expect(await a.serf.query("load", "", { timeoutMs: 60_000 }).all()).toHaveLength(3);
      expect(cluster.wallMs() - startedAt).toBeLessThan(20_000);
    });
  });

  test.each([false, true])(
    "get every response though packets are lost, and run each handler once (acks: %s)",
    async (acks) => {
      const cluster = new VirtualCluster({ seed: 1 });
      await cluster.run(async () => {
        const nodes = await cluster.form(NAMES);
        let handled = 0;
        for (const node of nodes) {
          node.serf.on("query", (query) => void query.respond(`${++handled}`));
        }
        cluster.links.setLoss(0.02);
        for (const node of nodes) {
          const query = node.serf.query("task", "", { acks });
          expect(await query.all()).toHaveLength(nodes.length);
          expect(query.acks).toHaveLength(acks ? nodes.length : 0);
        }
        expect(handled).toBe(nodes.length ** 2);
      });
    },
  );

  test.each([{}, { timeoutMs: 200 }])(
    "of a member that has just joined get every response (%o)",
    async (options) => {
      const cluster = new VirtualCluster({ seed: 1 });
      await cluster.run(async () => {
        const nodes = await cluster.form(NAMES);
        await cluster.sleep("10s");
        const newcomer = await cluster.launch({ name: "newcomer", seeds: ["n0"] });
        for (const node of [...nodes, newcomer]) {
          node.serf.on("query", (query) => void query.respond("done"));
        }
        await newcomer.ready();
        expect(await newcomer.serf.query("task", "", options).all()).toHaveLength(nodes.length + 1);
      });
    },
  );

  // With these seeds, the responses use up the gossip about the join before all members have it.
  test.each([1, 4])("in a burst from a new member get every response (seed %i)", async (seed) => {
    const cluster = new VirtualCluster({ seed });
    await cluster.run(async () => {
      const names = Array.from({ length: 20 }, (_, i) => `n${i}`);
      await cluster.form(names, {}, respondToAll);
      const newcomer = await cluster.launch({ name: "new", seeds: ["n0"] }, respondToAll);
      await newcomer.ready();
      const queries = Array.from({ length: 10 }, () => newcomer.serf.query("q", ""));
      await Promise.all(queries.map((query) => query.all()));
      expect(queries.flatMap(({ unanswered }) => unanswered)).toEqual([]);
    });
  });

  test("no longer keep a caller that gives up", async () => {
    const cluster = new VirtualCluster({ seed: 6 });
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b"], local);
      const caller = new AbortController();
      const waits = [
        a.serf.query("silence", "", { timeoutMs: 60_000, signal: caller.signal }).all(),
        a.serf.locate("b", caller),
        a.serf.keys.list(caller),
      ];
      caller.abort(new Error("enough"));
      for (const wait of waits) await expect(wait).rejects.toThrow("enough");
      await expect(a.leave(caller)).rejects.toThrow("enough");
      expect(a.members().map(({ state }) => state)).toEqual(["alive", "alive"]);
    });
  });

  test("go to those whom the filter matches", async () => {
    const cluster = new VirtualCluster({ seed: 5 });
    await cluster.run(async () => {
      const serf = { matchPattern: (pattern: string, text: string) => pattern === `${text}+` };
      const nodes = [
        await cluster.launch({ ...local, name: "a", tags: { role: "web" }, serf }),
        await cluster.launch({ ...local, name: "b", seeds: ["a"], tags: { role: "web" }, serf }),
        await cluster.launch({ ...local, name: "c", seeds: ["a"], tags: { role: "db" }, serf }),
      ];
      await cluster.sleep("5s");
      for (const node of nodes) node.serf.on("query", (query) => void query.respond(""));
      const asked = async (filter: object): Promise<string[]> => {
        const answers = await (nodes[0] as HearsayNode).serf.query("q", "", { filter }).all();
        return answers.map(({ from }) => from).toSorted();
      };
      expect(await asked({ nodes: ["a", "c"] })).toEqual(["a", "c"]);
      expect(await asked({ tags: { role: "^we" } })).toEqual(["a", "b"]);
      expect(await asked({ tags: { role: "db+" } })).toEqual(["c"]);
      expect(await asked({ tags: { role: "web" }, nodes: ["c"] })).toEqual([]);
      expect(await asked({ tags: { zone: "^$" } })).toEqual(["a", "b", "c"]);
    });
  });

  test("with a filter that no member could read are refused", async () => {
    const cluster = new VirtualCluster({ seed: 11 });
    await cluster.run(async () => {
      const matchPattern = (pattern: string): boolean | undefined => {
        return pattern.includes("(") ? undefined : false;
      };
      const node = await cluster.launch({ ...local, name: "a", serf: { matchPattern } });
      const refused = async (filter: object, message: RegExp): Promise<void> => {
        const ask = async (): Promise<unknown> => node.serf.query("q", "", { filter }).all();
        await expect(ask()).rejects.toMatchObject({
          code: "ERR_OPTION",
          message: expect.stringMatching(message) as unknown,
        });
      };
      await refused({ tags: { role: "(web" } }, /filter\.tags\.role: .*RE2.*\(web/u);
      await refused({ tags: { role: "x".repeat(1025) } }, /at most 1024 bytes/u);
      await refused({ tags: { role: 5 } }, /filter\.tags/u);
      await refused({ nodes: ["x".repeat(129)] }, /at most 128 bytes, got "x/u);
      await refused({ nodes: "a" }, /a list of names/u);
      await refused({ tag: {} }, /did you mean tags/u);
      const many = Array.from({ length: 64 }, (_, i) => [`t${i}`, "x"]);
      await refused({ tags: Object.fromEntries(many) }, /fewer than 64, got 64/u);
    });
  });

  test("are answered once, in time, and within the limit", async () => {
    const cluster = new VirtualCluster({ seed: 6 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], local);
      const codes: string[] = [];
      b.serf.on("query", (query) => {
        const respond = (text: string): Promise<void> => {
          return query
            .respond(text)
            .catch((error: { code: string }) => void codes.push(error.code));
        };
        void respond("x".repeat(1024))
          .then(() => respond("small"))
          .then(() => respond("again"));
      });
      const answers = await a.serf.query("q", "", { filter: { nodes: ["b"] } }).all();
      await cluster.sleep("1s");
      expect(answers.map(({ text }) => text)).toEqual(["small"]);
      expect(codes).toEqual(["ERR_MESSAGE_TOO_LARGE", "ERR_TIMEOUT"]);
      await expect(a.serf.query("q", "x".repeat(1024)).all()).rejects.toMatchObject({
        code: "ERR_MESSAGE_TOO_LARGE",
      });
      expect(() => a.serf.query("_serf_ping")).toThrow(/_serf_/);
    });
  });
});

test("calls with wrong arguments are refused, and name them", async () => {
  const cluster = new VirtualCluster({ seed: 13 });
  await cluster.run(async () => {
    const { serf } = await cluster.launch({ ...local, name: "a", serf: { coordinates: true } });
    const calls: [RegExp, () => unknown][] = [
      [/coalesc: .*did you mean coalesce/u, () => serf.event("e", "", { coalesc: true } as object)],
      [/coalesce: .*true or false/u, () => serf.event("e", "", { coalesce: "yes" as never })],
      [/timeout: .*did you mean timeoutMs/u, () => serf.query("q", "", { timeout: 5 } as object)],
      [/acks: .*true or false/u, () => serf.query("q", "", { acks: 1 as never })],
      [/name: expected text/u, () => serf.forceLeave("")],
      [/name: expected text/u, () => serf.locate(7 as never)],
      [/rttMs: /u, () => serf.within(Number.NaN)],
      [/type: expected event or query/u, () => serf.on("events" as never, () => {})],
      [/listener: expected a function/u, () => serf.on("event", 5 as never)],
    ];
    for (const [message, call] of calls) {
      const made = async (): Promise<unknown> => call();
      await expect(made()).rejects.toMatchObject({
        code: "ERR_OPTION",
        message: expect.stringMatching(message) as unknown,
      });
    }
  });
});

test("a node beside another application on memberlist has no such layer", async () => {
  const cluster = new VirtualCluster({ seed: 7 });
  await cluster.run(async () => {
    const applicationVersions = { least: 0, most: 0, current: 0 };
    const node = await cluster.launch({ ...local, name: "a", applicationVersions });
    expect(() => node.serf).toThrow(/applicationVersions/);
  });
});

test("coordinates estimate round-trip times, and a payload of the program's own wins", async () => {
  const cluster = new VirtualCluster({ seed: 8 });
  await cluster.run(async () => {
    const options = { ...local, serf: { coordinates: true } };
    const [a, b, c] = await cluster.form(["a", "b", "c"], options);
    c.setAckPayload(Uint8Array.of(1, 2, 3));
    await cluster.sleep("3m");
    const reached = a.serf.reach();
    expect(await reached.all()).toEqual([]);
    expect([reached.acks.toSorted(), reached.unanswered]).toEqual([["a", "b", "c"], []]);
    const { rttMs } = await a.ping("b");
    expect(a.serf.rtt("b")).toBeGreaterThan(rttMs / 5);
    expect(a.serf.rtt("b")).toBeLessThan(rttMs * 5);
    expect(a.serf.rtt("b", "a")).toBeCloseTo(a.serf.rtt("a", "b"), 9);
    expect(a.serf.nearest(5).map(({ name }) => name)).toEqual(["b"]);
    expect(a.serf.within(1e4)).toHaveLength(1);
    expect(a.serf.within(0)).toEqual([]);
    expect(() => b.serf.rtt("c")).toThrow(/ack payload/);
    const plain = await cluster.launch({ ...local, name: "d" });
    expect(() => plain.serf.rtt("a")).toThrow(/coordinates: true/);
  });
});

test("keys are rotated on all members from one of them", async () => {
  const cluster = new VirtualCluster({ seed: 9 });
  await cluster.run(async () => {
    const [old, next] = [new Uint8Array(16).fill(1), new Uint8Array(32).fill(2)];
    const encryption = { keys: [old] };
    const nodes = await cluster.form(["a", "b", "c"], { ...local, encryption });
    const { keys } = nodes[0].serf;
    await expect(keys.use(next)).rejects.toMatchObject({ code: "ERR_KEY" });
    expect(await keys.install(next)).toMatchObject({ members: 3, answered: 3, failed: 0 });
    expect([...(await keys.list()).keys.values()]).toEqual([3, 3]);
    expect(await keys.use(next)).toMatchObject({ answered: 3, failed: 0 });
    expect(await keys.remove(next)).toMatchObject({ answered: 3, failed: 3 });
    expect(await keys.remove(old)).toMatchObject({ answered: 3, failed: 0 });
    for (const node of nodes) {
      expect(node.keys.list()).toMatchObject([{ bytes: 32, primary: true }]);
    }
  });
});

test("keys are not told while packets in clear are accepted", async () => {
  const cluster = new VirtualCluster({ seed: 10 });
  await cluster.run(async () => {
    const encryption = { keys: [new Uint8Array(16)], verifyIncoming: false };
    const [a] = await cluster.form(["a", "b"], { ...local, encryption });
    const { failed, keys, messages } = await a.serf.keys.list();
    expect([failed, keys.size]).toEqual([2, 0]);
    expect(messages.get("b")).toMatch(/unencrypted packets/);
  });
});

test("a pruned member is listed nowhere, until it is back", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  const options = { preset: "local" } as const;
  const [a, b, c, d] = await cluster.form(["a", "b", "c", "d"], options);
  const names = (node: HearsayNode) => node.members({ gone: true }).map(({ name }) => name);
  await cluster.kill(c);
  await cluster.run(() => d.leave());
  await cluster.run(() => d.stop());
  await cluster.until(() => a.member("c")?.state === "dead" && b.member("c")?.state === "dead");
  await cluster.run(() => a.serf.forceLeave("c", { prune: true }));
  await cluster.run(() => b.serf.forceLeave("d", { prune: true }));
  await cluster.sleep("1s");
  expect([names(a), names(b)]).toEqual([
    ["a", "b"],
    ["a", "b"],
  ]);
  await cluster.sleep("2m");
  expect(names(a)).toEqual(["a", "b"]);
  await cluster.restart("c");
  await cluster.until(() => names(b).includes("c"));
  expect(names(b)).toEqual(["a", "b", "c"]);
});
