/** An unknown peer repeats a recorded offer on real sockets, from another loopback address than the members. */
import { connect } from "node:net";
import type { Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { Wiretap } from "../../../../simulator/src/test/wiretap.ts";
import { HearsayNode } from "../node.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import type { NodeOptions } from "../options/node-options.ts";
import { MAX_UNFINISHED_HANDSHAKES } from "../../core/codec/handshake-budget.ts";
import { nodePorts } from "./node-ports.ts";

const encryption = { keys: [new Uint8Array(32).fill(1)] };
/** Only Linux has more than one loopback address without setup. */
const isLinux = process.platform === "linux";

async function site(options: Partial<NodeOptions> = {}) {
  const tap = new Wiretap();
  const start = async (name: string, own: Partial<NodeOptions> = {}) => {
    const resolved = resolveNodeOptions({ name, ...LOOPBACK, encryption, ...own });
    const node = new HearsayNode(resolved, tap.on(name, nodePorts()));
    onTestFinished(() => node.stop());
    await node.start();
    return node;
  };
  const target = await start("target", options);
  target.handle("name", () => "target");
  const admits = async (name: string): Promise<void> => {
    const node = await start(name);
    await node.join(target.address);
    expect(await node.requestTo("target", "name")).toBe("target");
  };
  const member = await start("member");
  // The offer is recorded even if a short timeout of the target ends the join.
  await member.join(target.address).catch(() => {});
  const offer = tap.streams.find(({ isDialed }) => isDialed)!.sent[0]!;
  /** Resolves with the socket if the offer was answered. */
  const repeat = () =>
    new Promise<Socket | undefined>((resolve) => {
      const port = Number(target.address.split(":")[1]);
      const socket = connect({ host: "127.0.0.1", port, localAddress: "127.0.0.2" });
      onTestFinished(() => void socket.destroy());
      socket.on("error", () => {}).on("close", () => resolve(undefined));
      socket.on("data", (bytes: Buffer) => resolve(bytes[0] === 0xe3 ? socket : undefined));
      socket.write(offer);
    });
  return { target, admits, repeat };
}

const closed = (socket: Socket) => new Promise((resolve) => socket.once("close", resolve));

test.runIf(isLinux)(
  "replayed offers are answered at a limited rate, and members still join",
  async () => {
    const { target, admits, repeat } = await site();
    const began = performance.now();
    let [answered, refused] = [0, 0];
    while (refused < 100 && answered < 10 * MAX_UNFINISHED_HANDSHAKES) {
      for (const socket of await Promise.all(Array.from({ length: 50 }, repeat))) {
        if (socket === undefined) refused++;
        else answered++;
        socket?.destroy();
      }
    }
    const seconds = (performance.now() - began) / 1000;
    expect(answered).toBeLessThanOrEqual(MAX_UNFINISHED_HANDSHAKES + 20 * seconds);
    expect(target.stats().envelopeDrops).toMatchObject({ tooManyHandshakes: refused });
    await admits("newcomer");
  },
);

test.runIf(isLinux)(
  "half-open handshakes are limited in number and size, and members still join",
  async () => {
    const composition = {
      maxAcceptedPerSource: 20,
      streamTimeoutMs: 600_000,
      streamLifeMs: 600_000,
    };
    const { admits, repeat } = await site({ composition });
    const sockets = await Promise.all(Array.from({ length: 100 }, repeat));
    const held = sockets.filter((socket) => socket !== undefined);
    // Each member adds room for its link.
    expect(held.length).toBeGreaterThanOrEqual(20);
    expect(held.length).toBeLessThanOrEqual(21);
    // The largest message, without its last byte.
    for (const socket of held) socket.write(Buffer.alloc(2 + 65_534, 0xff));
    await admits("newcomer");
    expect(held.filter(({ destroyed }) => destroyed)).toEqual([]);
    await Promise.all(held.map((socket) => (socket.write("x"), closed(socket))));
    expect(await repeat()).toBeDefined();
  },
);

test.runIf(isLinux)("a half-open handshake times out, although bytes keep arriving", async () => {
  const { repeat } = await site({ composition: { streamTimeoutMs: 500, streamLifeMs: 600_000 } });
  let socket: Socket | undefined;
  while (socket === undefined) socket = await repeat();
  const drip = setInterval(() => socket.write(Uint8Array.of(0xff)), 20);
  onTestFinished(() => clearInterval(drip));
  await closed(socket);
  expect(socket.bytesWritten).toBeLessThan(65_536);
});
