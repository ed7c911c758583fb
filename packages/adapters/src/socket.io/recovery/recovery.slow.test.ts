/** Connection state recovery between real socket.io servers, in virtual time. */
import type { HearsayNode } from "hearsay";
import type { VirtualCluster } from "hearsay/sim";
import { Server } from "socket.io";
import { expect, onTestFinished, test, vi } from "vitest";
import { sized } from "../../../../../scripts/gate.mjs";
import { createAdapter } from "../../entry/socket.io.ts";
import { inVirtualTime } from "../../test/cluster.ts";
import { ReturningClient } from "../test/returning-client.ts";
import { receivedDuring, serverOn } from "../test/servers.ts";
import { MAX_JOURNAL_BYTES } from "./journal.ts";

interface Scene {
  readonly cluster: VirtualCluster;
  readonly a: Server;
  readonly b: Server;
  readonly c: Server;
  /** Connected to `a` and in the room "tea", with one event received. */
  readonly client: ReturningClient;
  /** Reconnects the client, and resolves with `recovered`. */
  returnTo(server: Server): Promise<boolean | undefined>;
  launch(name: string, make?: (node: HearsayNode) => Server): Promise<Server>;
}

function recovering(node: HearsayNode): Server {
  node.on("trouble", () => {});
  const connectionStateRecovery = { skipMiddlewares: false };
  return new Server({ adapter: createAdapter(node), connectionStateRecovery });
}

function withScene(program: (scene: Scene) => Promise<void>, jitterMs = 0): Promise<void> {
  const run = async (cluster: VirtualCluster): Promise<void> => {
    const nodes = await cluster.form(["a", "b", "c"]);
    const [a, b, c] = [recovering(nodes[0]), recovering(nodes[1]), recovering(nodes[2])];
    await cluster.sleep("1s");
    const client = new ReturningClient();
    const returnTo = async (server: Server): Promise<boolean | undefined> => {
      client.connect(server);
      await cluster.until(() => client.recovered !== undefined);
      expect(client.socket.recovered).toBe(client.recovered);
      return client.recovered;
    };
    const launch = async (name: string, make = recovering): Promise<Server> => {
      const seeds = cluster.nodes.map(({ address }) => address);
      const node = cluster.createNode({ name, seeds });
      const server = make(node);
      await node.start();
      await cluster.sleep("1s");
      return server;
    };
    await returnTo(a);
    void client.socket.join("tea");
    client.socket.data = { user: "ann" };
    client.socket.emit("x", 0);
    client.got.length = 0;
    await program({ cluster, a, b, c, client, returnTo, launch });
  };
  return inVirtualTime(run, { latencyMs: 10, jitterMs });
}

function warnings(): string[] {
  const messages: string[] = [];
  const spy = vi
    .spyOn(process, "emitWarning")
    .mockImplementation((e) => void messages.push(`${e}`));
  onTestFinished(() => spy.mockRestore());
  return messages;
}

test.each(["a", "b"] as const)("a client of a gets its state and its events at %s", (name) =>
  withScene(async (scene) => {
    const { a, c, client, cluster, returnTo } = scene;
    const { id } = client;
    client.drop();
    c.to("tea").emit("x", 1);
    c.to("cups").emit("x", "another room");
    c.emit("x", 2);
    c.except("tea").emit("x", "excluded");
    c.volatile.emit("x", "volatile");
    c.of("/other").emit("x", "another namespace");
    c.to(id).emit("x", 3);
    await cluster.sleep(100);
    a.local.emit("x", 4);
    expect(await returnTo(scene[name])).toBe(true);
    c.to("tea").emit("x", 5);
    await cluster.sleep(100);
    expect(client.got).toEqual([1, 2, 3, 4, 5]);
    expect(client.socket).toMatchObject({ id, data: { user: "ann" }, rooms: new Set([id, "tea"]) });
  }),
);

test.each(["has not noticed the break", "shuts down"])(
  "events in flight are replayed by the rooms of their time, if the server %s",
  (what) =>
    withScene(async ({ a, b, client, cluster, returnTo }) => {
      const { socket } = client;
      client.capacity = 0;
      socket.emit("x", 1);
      a.to("tea").emit("x", 2);
      a.to("cups").emit("x", "before the join");
      void socket.leave("tea");
      void socket.join("cups");
      a.to("tea").emit("x", "after the leave");
      a.to("cups").emit("x", 3);
      if (what === "shuts down") await cluster.node("a").close();
      expect(await returnTo(b)).toBe(true);
      expect([client.got, socket.connected]).toEqual([[1, 2, 3], false]);
    }),
);

test("events during a slow middleware are not lost", () =>
  withScene(async ({ b, c, client, cluster, returnTo }) => {
    b.use((_, next) => {
      c.to("tea").emit("x", 2);
      cluster.setTimeout(next, 100);
    });
    b.on("connection", (socket) => socket.emit("x", 3));
    client.drop();
    c.emit("x", 1);
    expect(await returnTo(b)).toBe(true);
    expect(client.got).toEqual([1, 2, 3]);
  }));

test("a session follows two shutdowns, and reaches a server that started after them", () =>
  withScene(async ({ a, b, c, client, cluster, returnTo, launch }) => {
    client.capacity = 0;
    client.socket.emit("x", 1);
    await cluster.node("a").close();
    expect(client.isOpen).toBe(false);
    a.local.emit("x", "too late");
    const d = await launch("d");
    for (const [i, name] of ["b", "c"].entries()) {
      [b, c][i]?.to("tea").emit("x", i + 2);
      await cluster.node(name).close();
    }
    d.emit("x", 4);
    expect(await returnTo(await launch("e"))).toBe(true);
    expect([client.got, client.socket.data]).toEqual([[1, 2, 3, 4], { user: "ann" }]);
  }));

test("a script that emits and exits at once does not prevent recovery", () =>
  withScene(async ({ b, client, cluster, returnTo }) => {
    client.drop();
    const node = cluster.createNode({ name: "script", seeds: [cluster.node("a").address] });
    recovering(node).to("tea").emit("x", 1);
    await node.start();
    await node.close();
    expect([await returnTo(b), client.got]).toEqual([true, [1]]);
  }));

test("a server that is created long after its adapter takes part", () =>
  withScene(async ({ c, client, cluster, returnTo }) => {
    const node = await cluster.launch({ name: "d", seeds: [cluster.node("a").address] });
    const adapter = createAdapter(node);
    await cluster.sleep("2s");
    const d = new Server({ adapter, connectionStateRecovery: {} });
    client.drop();
    c.emit("x", 1);
    expect([await returnTo(d), client.got]).toEqual([true, [1]]);
  }));

test("an idle client recovers again and again, but not after maxDisconnectionDuration", () =>
  withScene(async ({ a, b, c, client, cluster, returnTo }) => {
    for (const server of [b, c]) {
      await cluster.sleep("200s");
      a.to("cups").emit("x", "expires the journal");
      client.drop();
      await cluster.sleep("20s");
      expect(await returnTo(server)).toBe(true);
    }
    client.drop();
    await cluster.sleep("121s");
    expect([await returnTo(a), client.got]).toEqual([false, []]);
  }));

test("a dynamic namespace recovers at a server that does not have it yet", () =>
  withScene(async ({ a, b, cluster }) => {
    const [shops] = [a, b].map((server) => server.of(/^\/shop-\d$/u));
    const client = new ReturningClient("/shop-1").connect(a);
    await cluster.until(() => client.recovered !== undefined);
    shops?.emit("x", 1);
    client.drop();
    shops?.emit("x", 2);
    client.connect(b);
    await cluster.until(() => client.recovered !== undefined);
    expect([client.recovered, client.got]).toEqual([true, [1, 2]]);
  }));

test("the last argument of a volatile event is never taken for an offset", () =>
  withScene(async ({ a, b, client, returnTo }) => {
    for (const server of [b, a]) {
      client.socket.emit("x", 1);
      client.socket.volatile.emit("x", "typing");
      client.drop();
      expect(await returnTo(server)).toBe(false);
    }
    expect(client.got).toEqual([1, "typing", 1, "typing"]);
  }));

test("an event that overtakes another one from a listener of outgoing events prevents recovery", () =>
  withScene(async ({ b, client, returnTo }) => {
    const { socket } = client;
    socket.onAnyOutgoing((_, value) => value === 2 && socket.emit("x", 1));
    client.capacity = 1;
    socket.emit("x", 2);
    expect([await returnTo(b), client.got]).toEqual([false, [1]]);
  }));

const LOSSES: Record<string, (scene: Scene) => unknown> = {
  "its server has crashed": ({ cluster }) => cluster.kill("a"),
  "a sender has just crashed": ({ cluster }) => cluster.kill("c"),
  "a sender was declared dead": async ({ cluster }) => {
    await cluster.kill("c");
    await cluster.sleep("30s");
  },
  "a partition has lost an event": async ({ c, cluster }) => {
    cluster.partition(["a", "b"], ["c"]);
    await cluster.sleep("30s");
    c.emit("x", 1);
    cluster.repair();
    await cluster.sleep("60s");
  },
  "a sender crashes during the middlewares": ({ b, cluster }) =>
    b.use((_, next) => {
      void cluster.kill("c");
      cluster.setTimeout(next, "30s");
    }),
  "it has missed more than the journal holds": ({ a }) => {
    for (let i = 0; i < 2; i++) a.local.emit("x", new Uint8Array(MAX_JOURNAL_BYTES / 2));
  },
  "its offset is not of its session": ({ client }) => (client.offset = "abcdefgh~1"),
  "its replay broke off": async ({ a, c, client, cluster }) => {
    for (const value of [1, 2]) a.emit("x", value);
    client.connect(c, 2);
    await cluster.sleep("1s");
    expect(client.got.splice(0)).toEqual([1]);
  },
  "newer sessions have filled the memory": async ({ a, cluster }) => {
    for (let i = 0; i < 4; i++) {
      const other = new ReturningClient().connect(a);
      await cluster.until(() => other.recovered !== undefined);
      other.socket.data = new Uint8Array(8 << 20);
      other.drop();
    }
  },
};

test.each(Object.keys(LOSSES))("a client is not recovered if %s, and is the next time", (loss) =>
  withScene(async (scene) => {
    const { b, client, cluster, returnTo } = scene;
    const { id } = client;
    client.drop();
    await LOSSES[loss]?.(scene);
    expect([await returnTo(b), client.got]).toEqual([false, []]);
    if (loss.includes("middlewares")) return;
    expect(client.id).not.toBe(id);
    await cluster.sleep("30s");
    b.emit("x", 1);
    client.drop();
    b.emit("x", 2);
    expect([await returnTo(await scene.launch("d")), client.got]).toEqual([true, [1, 2]]);
  }),
);

test("a server without the option suspends recovery, with a warning, and sees no offsets", () =>
  withScene(async ({ a, b, client, cluster, returnTo, launch }) => {
    const messages = warnings();
    const plain = await launch("plain", serverOn);
    const other = new ReturningClient().connect(plain);
    await cluster.sleep(100);
    a.emit("x", 1);
    await cluster.sleep(100);
    expect([other.got, other.offset]).toEqual([[1], undefined]);
    client.drop();
    await cluster.sleep(100);
    plain.to("tea").emit("x", 2);
    expect(await returnTo(b)).toBe(false);
    expect(messages).toEqual([expect.stringContaining("set the option on all servers")]);
  }));

test("a transfer that times out is reported", () =>
  withScene(async ({ cluster }) => {
    const messages = warnings();
    const closed = cluster.node("a").close();
    // After the successor's first answer has left, and before the sessions arrive.
    await cluster.sleep(25);
    for (const name of ["b", "c"]) cluster.pause(name, "2500ms");
    await closed;
    expect(messages).toContainEqual(expect.stringContaining("while transferring sessions"));
  }));

test("a socket that cannot be saved is reported", () =>
  withScene(async ({ a, b, client, returnTo }) => {
    const messages = warnings();
    client.socket.data = { big: 1n };
    client.drop();
    expect(await returnTo(b)).toBe(false);
    void client.socket.join("Socket00000000000001");
    client.drop();
    expect(await returnTo(a)).toBe(false);
    expect(messages).toEqual([
      expect.stringMatching(/not JSON/u),
      expect.stringMatching(/prefix/u),
    ]);
  }));

test("socket.emit and a disconnection cost no message", () =>
  withScene(async ({ client, cluster }) => {
    void client.socket.leave("tea");
    await cluster.sleep(100);
    const received = await receivedDuring(cluster.nodes, async () => {
      client.socket.emit("x", 1);
      client.drop();
      await cluster.sleep(100);
    });
    expect(received).toEqual([0, 0, 0]);
  }));

test.each([false, true])(
  "under traffic and restarts (crashes: %s), a recovered client has each sender's events once and in order",
  (crashes) =>
    withScene(async ({ a, b, c, client, cluster, returnTo, launch }) => {
      const servers = new Map(Object.entries({ a, b, c }));
      const sent = new Map<string, number>();
      const pick = (): string =>
        [...servers.keys()][Math.floor(cluster.random() * servers.size)] as string;
      let stop = (): void => {};
      const tick = (): void => {
        const name = pick();
        sent.set(name, (sent.get(name) ?? 0) + 1);
        const to = cluster.random() < 0.5 ? "tea" : client.id;
        servers
          .get(name)
          ?.to(to)
          .emit("x", [name, sent.get(name)]);
        stop = cluster.setTimeout(tick, 1 + 10 * cluster.random());
      };
      const expectNoGap = (): void => {
        for (const name of sent.keys()) {
          const got = (client.got as [string, number][]).filter(([from]) => from === name);
          const counts = got.map(([, count]) => count);
          expect(counts).toEqual(counts.map((_, i) => (counts[0] as number) + i));
        }
      };
      tick();
      let recoveries = 0;
      const rounds = sized(20, 100);
      for (let round = 0; round < rounds; round++) {
        client.capacity = Math.floor(3 * cluster.random());
        await cluster.sleep(100 * cluster.random());
        if (cluster.random() < 0.7) client.drop();
        if (round % 5 === 4) {
          const name = pick();
          servers.delete(name);
          await (crashes && round % 10 === 9 ? cluster.kill(name) : cluster.node(name).close());
          servers.set(`n${round}`, await launch(`n${round}`));
        }
        if (await returnTo(servers.get(pick()) as Server)) recoveries++;
        else {
          void client.socket.join("tea");
          stop();
          await cluster.sleep("10s");
          tick();
          client.got.length = 0;
        }
        await cluster.sleep(50);
        expectNoGap();
      }
      stop();
      await cluster.sleep("1s");
      expect(recoveries).toBeGreaterThanOrEqual(crashes ? rounds / 2 : rounds);
      if (!crashes) expect(client.got.length).toBe([...sent.values()].reduce((x, y) => x + y));
    }, 15),
);

test("a closing server refuses a client before any middleware, and the session survives", () =>
  withScene(async ({ a, b, c, client, cluster, returnTo }) => {
    const middleware = vi.fn<() => void>();
    a.use(middleware);
    const closed = cluster.nodes[0]?.close();
    await cluster.until(() => !client.isOpen);
    client.connect(a);
    await closed;
    expect([client.isOpen, client.recovered]).toEqual([false, undefined]);
    expect(middleware).not.toHaveBeenCalled();
    c.to("tea").emit("x", 1);
    expect(await returnTo(b)).toBe(true);
    await cluster.sleep("1s");
    expect(client.got).toEqual([1]);
  }));

test("a session that a server is claiming when it begins to close survives", () =>
  withScene(async ({ b, c, client, cluster, returnTo }) => {
    Object.assign(b["opts"].connectionStateRecovery as object, { skipMiddlewares: true });
    client.drop();
    client.connect(b);
    await cluster.sleep(1);
    await cluster.nodes[1]?.close();
    expect(client.isOpen).toBe(false);
    expect(await returnTo(c)).toBe(true);
  }));

test("a client that leaves the middlewares of a closed server is disconnected", () =>
  withScene(async ({ a, cluster }) => {
    const entered = new Promise<() => void>((resolve) => void a.use((_, next) => resolve(next)));
    const late = new ReturningClient().connect(a);
    const next = await entered;
    await cluster.nodes[0]?.close();
    next();
    await cluster.sleep("1s");
    expect(late.isOpen).toBe(false);
  }));
