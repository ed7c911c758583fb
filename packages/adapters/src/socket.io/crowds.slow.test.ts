/** Many servers, random joins, and a server that does not read. */
import type { Server } from "socket.io";
import { afterEach, expect, test, vi } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";
import { connect, receivedDuring, serverOn } from "./test/servers.ts";
import type { Client } from "./test/servers.ts";

afterEach(() => void vi.restoreAllMocks());

const SERVERS = sized(8, 100);

test(`${SERVERS} servers reach each other, and an event for a room costs one message`, async () => {
  await inVirtualTime(async (cluster) => {
    const nodes = await cluster.form(Array.from({ length: SERVERS }, (_, i) => `n${i}`));
    const servers = nodes.map((node) => serverOn(node));
    const clients = servers.map((io, i) => connect(io, `room ${i}`));
    const [first] = servers as [Server];
    expect(await first.fetchSockets()).toHaveLength(SERVERS);
    await cluster.sleep("1s");
    const received = await receivedDuring(nodes, async () => {
      for (const [i, io] of servers.entries()) {
        for (let j = 0; j < 20; j++) connect(io).disconnect();
        io.to(`room ${(i + 1) % SERVERS}`).emit("x", "next");
      }
      await cluster.sleep(100);
    });
    expect(received).toEqual(nodes.map(() => 1));
    expect(await first.timeout(600_000).emitWithAck("x", "all")).toHaveLength(SERVERS);
    expect(clients.map(({ got }) => got)).toEqual(clients.map(() => ["next", "all"]));
  });
});

test("with random joins and delays, a client gets each event since its join once and in order", async () => {
  await inVirtualTime(
    async (cluster) => {
      const nodes = await cluster.form(["a", "b", "c", "d"]);
      const servers = nodes.map((node) => serverOn(node));
      const pick = (count: number): number => Math.floor(cluster.random() * count);
      const clients: { client: Client; room: string; by?: number; due: number[] }[] = [];
      const senders: number[] = [];
      await cluster.sleep("2s");
      for (let step = 0; step < sized(1000, 15_000); step++) {
        const at = pick(servers.length);
        const io = servers[at] as Server;
        // The rooms move on, so that most joins are the first at their server.
        const [room, other] = [0, 1].map(() => `${Math.floor(step / 20) + pick(3)}`) as [
          string,
          string,
        ];
        const kind = pick(100);
        if (kind < 10) clients.push({ client: connect(io, room), room, due: [] });
        else if (kind < 15) {
          // Only the events of the server that has ordered the join are sure to come after it.
          const client = connect(servers[pick(servers.length)] as Server, `user ${step}`);
          io.in(`user ${step}`).socketsJoin(room);
          clients.push({ client, room, by: at, due: [] });
        } else if (kind < 35) await cluster.sleep(pick(15));
        else if (kind === 35) cluster.links.clog(undefined, 100);
        else {
          const rooms = kind < 42 ? [] : [room, other];
          const number = senders.push(at) - 1;
          io.to(rooms).emit("x", number);
          for (const one of clients) {
            const isMeant = rooms.length === 0 || rooms.includes(one.room);
            if (isMeant && (one.by ?? at) === at) one.due.push(number);
          }
        }
      }
      await cluster.sleep("3s");
      for (const { client, due } of clients) {
        const got = client.got as number[];
        for (const at of servers.keys()) {
          const [own, wanted] = [got, due].map((all) => all.filter((n) => senders[n] === at)) as [
            number[],
            number[],
          ];
          expect(own).toEqual([...new Set(own)].toSorted((x, y) => x - y));
          // Events that were under way at the join may come first.
          expect(own.slice(own.length - wanted.length)).toEqual(wanted);
        }
      }
    },
    { latencyMs: [1, 30] },
  );
});

test("a server that is 64 MiB behind is given up with a trouble, costs others nothing, and returns", async () => {
  vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await withThreeNodes(async (nodes, cluster) => {
    const [a, b, c] = nodes.map((node) => serverOn(node)) as [Server, Server, Server];
    const codes = new Set<unknown>();
    nodes[0].on("trouble", ({ error }) => void codes.add((error as { code?: string }).code));
    const [slow, other] = [connect(b, "tea"), connect(c, "cups")];
    await cluster.sleep("1s");
    cluster.pause("b", "2s");
    const large = new Uint8Array(8 << 20);
    for (let i = 0; i < 10; i++) a.to("tea").emit("x", large);
    a.to("cups").emit("x", 1);
    await cluster.sleep(100);
    expect([other.got, [...codes].toSorted()]).toEqual([[1], ["ERR_QUEUE_FULL", "ERR_SEND"]]);
    await cluster.sleep("10s");
    expect(slow.got.length).toBeLessThan(10);
    a.to("tea").emit("x", "again");
    await cluster.until(() => slow.got.at(-1) === "again");
  });
});
