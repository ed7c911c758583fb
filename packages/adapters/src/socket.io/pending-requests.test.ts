/** Servers that have just started, have just made a namespace, or end. */
import { Server } from "socket.io";
import { expect, test } from "vitest";
import { createAdapter } from "../entry/socket.io.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";
import { usableAdapter } from "./base-adapter.ts";
import { decodeMessage, encodeMessage } from "./message-encoding.ts";
import { connect, serverOn } from "./test/servers.ts";

const idsOf = (sockets: readonly { id: string }[]): string[] => sockets.map(({ id }) => id);

test("a server that has not met the others yet gets their answers, and its events arrive", async () => {
  await inVirtualTime(async (cluster) => {
    const [node] = await cluster.form(["web"]);
    const web = serverOn(node);
    const client = connect(web, "tea");
    web.on("who", (answer: (name: string) => void) => answer("web"));
    const late = cluster.createNode({ name: "late", seeds: ["web"] });
    const io = serverOn(late);
    io.to("tea").emit("x", 1);
    const answers = Promise.all([
      io.fetchSockets().then(idsOf),
      io.serverSideEmitWithAck("who"),
      io.timeout(60_000).emitWithAck("x", 2),
    ]);
    await late.start();
    expect(await answers).toEqual([[client.id], ["web"], [client.id]]);
    expect(client.got).toEqual([1, 2]);
  });
});

test("a process that only emits and closes the adapter is heard", async () => {
  await inVirtualTime(async (cluster) => {
    const [node] = await cluster.form(["web"]);
    const client = connect(serverOn(node), "tea");
    const adapter = createAdapter(await cluster.launch({ name: "task", seeds: ["web"] }));
    const io = new Server({ adapter });
    io.to("tea").emit("x", 1);
    io.to(client.id).emit("x", 2);
    io.emit("x", 3);
    await adapter.close();
    await cluster.kill("task");
    await cluster.until(() => client.got.length === 3);
    expect(client.got).toEqual([1, 2, 3]);
  });
});

test("a new dynamic namespace gets the answers of servers that have it, and waits for no other", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const [a, b] = nodes.map((node) => serverOn(node)) as [Server, Server];
    for (const io of [a, b]) io.of(/^\/shop-\d+$/u);
    const client = connect(b.of("/shop-1"));
    b.of("/shop-1").on("who", (answer: (name: string) => void) => answer("b"));
    await cluster.sleep("1s");
    const began = cluster.now();
    const shop = a.of("/shop-1");
    const answers = await Promise.all([
      shop.fetchSockets().then(idsOf),
      shop.serverSideEmitWithAck("who"),
      shop.timeout(60_000).emitWithAck("x"),
      shop.local.timeout(60_000).emitWithAck("x"),
    ]);
    expect(answers).toEqual([[client.id], ["b"], [client.id], []]);
    expect(cluster.now() - began).toBeLessThan(100);
  });
});

test("a server that opens its adapter while a question waits for a silent member does not hold it up", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    cluster.pause("c", 500);
    const sockets = serverOn(a).fetchSockets();
    await cluster.sleep(100);
    serverOn(b);
    expect(await sockets).toEqual([]);
  });
});

test("a server that does not know its cluster in time fails, and does not answer with its own sockets", async () => {
  await inVirtualTime(async (cluster) => {
    await cluster.launch({ name: "gone" });
    await cluster.kill("gone");
    const node = await cluster.launch({ name: "a", seeds: ["gone"] });
    await expect(serverOn(node).fetchSockets()).rejects.toThrow("not known yet");
  });
});

test("an answer that cannot be sent fails the call, and a missing one is a timeout", async () => {
  await withThreeNodes(async (nodes) => {
    const [a, b, c] = nodes.map((node) => serverOn(node)) as [Server, Server, Server];
    b.on("big", (answer: (value: bigint) => void) => answer(1n));
    await expect(a.serverSideEmitWithAck("big")).rejects.toMatchObject({ code: "ERR_HANDLER" });
    c.on("who", (answer: (name: string) => void) => answer("c"));
    await expect(a.serverSideEmitWithAck("who")).rejects.toMatchObject({
      message: "timeout reached: missing 1 responses",
      responses: ["c"],
    });
  });
});

test("two servers of one process can share an adapter, also one that is set twice", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    const adapter = createAdapter(a);
    const servers = [
      new Server({ adapter }).adapter(adapter),
      new Server({ adapter }),
      serverOn(b),
    ];
    const clients = servers.map((io) => connect(io, "tea"));
    for (const io of servers) {
      io.to("tea").emit("x", 1);
      expect(idsOf(await io.fetchSockets()).toSorted()).toEqual(idsOf(clients));
    }
    await cluster.sleep(100);
    expect(clients.map(({ got }) => got.length)).toEqual([3, 3, 3]);
  });
});

test("packets keep dates, bytes and odd numbers, and no text is taken for one of them", () => {
  const value = [new Date(5), Buffer.from([1]), Infinity, "\0b0", "\0", { "\0d1": "\0d1" }];
  expect(decodeMessage(encodeMessage(value, true))).toEqual(value);
  expect(decodeMessage(encodeMessage(value, false))).toEqual([
    "1970-01-01T00:00:00.005Z",
    value[1],
    null,
    ...value.slice(3),
  ]);
});

test("bad options and an old socket.io-adapter are refused", () => {
  const refusal = expect.objectContaining({ code: "ERR_OPTION" });
  for (const options of [{ keys: "a" }, { key: 7 }, null]) {
    expect(() => createAdapter(undefined, options as never)).toThrow(refusal);
  }
  for (const old of [{}, { Adapter: Map }]) {
    expect(() => usableAdapter(old as never)).toThrow("needs socket.io-adapter 2.5.2 or later");
  }
});
