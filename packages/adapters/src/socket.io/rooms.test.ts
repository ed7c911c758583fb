/** Where events for rooms go, and what a client gets that has just joined. */
import type { HearsayNode } from "hearsay";
import type { Server } from "socket.io";
import { expect, test } from "vitest";
import { VirtualCluster } from "hearsay/sim";
import { inVirtualTime } from "../test/cluster.ts";
import { connect, receivedDuring, serverOn } from "./test/servers.ts";

type Three<T> = readonly [T, T, T];

function withServers(
  program: (servers: Three<Server>, cluster: VirtualCluster, nodes: Three<HearsayNode>) => unknown,
): Promise<void> {
  const run = async (cluster: VirtualCluster): Promise<void> => {
    const nodes = await cluster.form(["a", "b", "c"]);
    const servers = [serverOn(nodes[0]), serverOn(nodes[1]), serverOn(nodes[2])] as const;
    await cluster.sleep("1s");
    await program(servers, cluster, nodes);
  };
  return inVirtualTime(run, { latencyMs: 10 });
}

test("an event for a room goes only to servers that have a client in it", async () => {
  await withServers(async ([a, b], cluster, nodes) => {
    const client = connect(b, "tea", "cups");
    const emitTen = async (): Promise<void> => {
      for (let i = 0; i < 10; i++) a.to("tea").to("cups").emit("x", i);
      await cluster.sleep(100);
    };
    await cluster.sleep(100);
    expect(await receivedDuring(nodes, emitTen)).toEqual([0, 10, 0]);
    expect(client.got).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    client.disconnect();
    await cluster.sleep(100);
    expect(await receivedDuring(nodes, emitTen)).toEqual([0, 0, 0]);
  });
});

test("an event at the instant of a join arrives once, and before later ones for all", async () => {
  await withServers(async ([a, b], cluster) => {
    const client = connect(b, "old");
    await cluster.sleep(100);
    a.to("tea").emit("x", "long before");
    await cluster.sleep(100);
    client.join(["tea", "cups"]);
    a.to("tea").emit("x", 1);
    a.emit("x", 2);
    a.to("tea").to("cups").emit("x", 3);
    a.to("old").to("tea").emit("x", 4);
    a.to("cups").emit("x", 5);
    await cluster.sleep(100);
    expect(client.got).toEqual([1, 2, 3, 4, 5]);
  });
});

test("a client gets what is emitted after socketsJoin, and not what was before", async () => {
  await withServers(async ([a, b], cluster) => {
    const client = connect(b);
    a.to("tea").emit("x", "before");
    a.in(client.id).socketsJoin("tea");
    a.in("tea").socketsJoin("cups");
    a.to("cups").emit("x", 1);
    a.emit("x", 2);
    await cluster.sleep(200);
    expect(client.got).toEqual([1, 2]);
  });
});

test("a closed server still emits but no longer counts, and a new server can take its place", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const [closing, staying] = [serverOn(a), serverOn(b)];
  const client = connect(staying, "room");
  await cluster.sleep("2s");
  await cluster.run(async () => {
    await closing.of("/").adapter.close();
    closing.to("room").emit("news", "late");
    await cluster.sleep("1s");
    expect([client.got, await staying.of("/").adapter.serverCount()]).toEqual([["late"], 1]);
    const next = connect(serverOn(a), "room");
    await cluster.sleep("1s");
    staying.to("room").emit("news", "again");
    await cluster.sleep("1s");
    expect([next.got, await staying.of("/").adapter.serverCount()]).toEqual([["again"], 2]);
  });
});

test("a closing server waits for a paused server only if an event is unconfirmed", async () => {
  await withServers(async ([idle, emitter, paused], cluster) => {
    const client = connect(paused);
    const pausedAt = cluster.now();
    cluster.pause("c", "3s");
    await idle.of("/").adapter.close();
    expect(cluster.now() - pausedAt).toBeLessThan(100);
    emitter.emit("x", 1);
    await emitter.of("/").adapter.close();
    expect(client.got).toEqual([1]);
  });
});

test("a server that closes right after an event still sends it to a room that was just joined", async () => {
  await withServers(async ([a, b], cluster, [node]) => {
    const client = connect(b, "tea");
    a.to("tea").emit("x", 1);
    await node.close();
    await cluster.sleep(100);
    expect(client.got).toEqual([1]);
  });
});

test("a connection costs no message; its id is reached at once, and then at its server only", async () => {
  await withServers(async ([a, b, c], cluster, nodes) => {
    const passing = async (): Promise<void> => {
      const client = connect(b);
      await cluster.sleep(100);
      b.to(client.id).emit("x", 0);
      client.disconnect();
      await cluster.sleep(100);
    };
    expect(await receivedDuring(nodes, passing)).toEqual([0, 0, 0]);
    const client = connect(b);
    const emit = (value: number) => async (): Promise<void> => {
      a.to(client.id).emit("x", value);
      await cluster.sleep(100);
    };
    await emit(1)();
    expect(await receivedDuring(nodes, emit(2))).toEqual([0, 1, 0]);
    const follower = connect(c, client.id);
    await emit(3)();
    expect([client.got, follower.got]).toEqual([[1, 2, 3], [3]]);
  });
});

test("a room that is announced later than events are kept is a trouble", async () => {
  await withServers(async ([a, b], cluster, [, node]) => {
    const codes: unknown[] = [];
    node.on("trouble", ({ error }) => void codes.push((error as { code?: string }).code));
    connect(b, "tea");
    const large = new Uint8Array(8 << 20);
    for (const room of ["tea", "cups", "cups"]) a.to(room).emit("x", large);
    await cluster.sleep(100);
    expect(codes).toEqual(["ERR_MISSED"]);
  });
});

test("after a partition, the rooms that have changed meanwhile are known", async () => {
  await withServers(async ([a, b], cluster, nodes) => {
    for (const node of nodes) node.on("trouble", () => {});
    const count = () => a.of("/").adapter.serverCount();
    cluster.partition(["a", "c"], ["b"]);
    const client = connect(b, "tea");
    while ((await count()) > 2) await cluster.sleep("1s");
    cluster.repair();
    while ((await count()) < 3) await cluster.sleep("1s");
    a.to("tea").emit("x", 1);
    await cluster.sleep(100);
    expect(client.got).toEqual([1]);
  });
});

test("a sender that is declared dead with a withheld event is named, and sends it in no wrong place", async () => {
  await withServers(async ([a, b], cluster, nodes) => {
    const codes: string[] = [];
    nodes[1].on("trouble", ({ error }) => codes.push(error.code));
    const client = connect(b, "tea");
    a.to("tea").emit("x", 1);
    a.emit("x", 2);
    await cluster.sleep(1);
    cluster.partition(["a"], ["b", "c"]);
    await cluster.sleep("9s");
    cluster.repair();
    await cluster.sleep("40s");
    a.to("tea").emit("x", 3);
    await cluster.sleep("1s");
    expect(client.got).not.toContain(1);
    expect(client.got.at(-1)).toBe(3);
    expect(codes).toContain("ERR_MISSED");
  });
});

test("allSockets lists the sockets of all servers, and fails if one does not answer", async () => {
  await withServers(async ([a, b, c], cluster) => {
    const [here, there, elsewhere] = [connect(a, "tea"), connect(b, "tea"), connect(c)];
    expect(await a.in("tea").allSockets()).toEqual(new Set([here.id, there.id]));
    expect(await a.allSockets()).toEqual(new Set([here.id, there.id, elsewhere.id]));
    cluster.slow("c", "6s");
    await expect(a.allSockets()).rejects.toMatchObject({ code: "ERR_TIMEOUT" });
  });
});
