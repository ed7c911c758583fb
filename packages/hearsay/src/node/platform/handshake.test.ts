/** The handshake between whole nodes, on real sockets. */
import { expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { HearsayNode } from "../node.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import type { NodeOptions } from "../options/node-options.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import type { Transport } from "../../runtime/host/transport.ts";
import { STREAM_OPENER } from "../../core/codec/index.ts";
import { keyOfSecret } from "../../runtime/platform/secret-key.ts";
import { nodePorts } from "./node-ports.ts";

const [OLD, NEW] = [1, 2].map((fill) => new Uint8Array(32).fill(fill)) as [Uint8Array, Uint8Array];

/** `answers` has the first byte that the node has received on each stream that it dialed. */
async function start(name: string, options: Partial<NodeOptions> = {}, hasHandshake = true) {
  const answers: number[] = [];
  const troubles: string[] = [];
  const { noise, ...ports } = nodePorts();
  const transport: Ports["transport"] = (...args) => {
    const inner = ports.transport(...args);
    const open: Transport["open"] = (to, listener) => {
      let chunks = 0;
      return inner.open(to, {
        ...listener,
        chunk(bytes, isAll) {
          if (chunks++ === 0) answers.push(bytes[0]!);
          listener.chunk(bytes, isAll);
        },
      });
    };
    return {
      open,
      bind: inner.bind.bind(inner),
      send: inner.send.bind(inner),
      close: inner.close.bind(inner),
    };
  };
  const resolved = resolveNodeOptions({
    name,
    ...LOOPBACK,
    encryption: { keys: [OLD] },
    ...options,
  });
  const node = new HearsayNode(resolved, {
    ...ports,
    transport,
    ...(hasHandshake && { noise: noise! }),
  });
  onTestFinished(() => node.stop());
  node.on("trouble", ({ error }) => troubles.push(error.message));
  node.handle("name", () => name);
  await node.start();
  return { node, answers, troubles };
}

/** A request, a reliable message and a member list: each kind of stream. */
async function talk(from: HearsayNode, to: HearsayNode): Promise<void> {
  await expect.poll(() => from.member(to.name)).toBeDefined();
  expect(await from.requestTo(to.name, "name")).toBe(to.name);
  const received = new Promise((resolve) =>
    to.once("message", ({ payload }) => resolve(payload.length)),
  );
  await from.send(to.name, new Uint8Array(200_000), { reliable: true });
  expect(await received).toBe(200_000);
  expect(await from.seenBy(to.name)).toContain(to.name);
}

test.each([false, true])(
  "every connection has a handshake (requireHandshake: %s)",
  async (requireHandshake) => {
    const [a, b] = [await start("a", { requireHandshake }), await start("b")];
    await b.node.join(a.node.address);
    await talk(a.node, b.node);
    await talk(b.node, a.node);
    expect(new Set([...a.answers, ...b.answers])).toEqual(new Set([STREAM_OPENER.handshake]));
    expect([a.troubles, b.troubles]).toEqual([[], []]);
  },
);

test.each(["new", "old"])(
  "the %s node joins a node of the other kind, and neither complains",
  async (first) => {
    const [a, b] = [await start("new"), await start("old", {}, false)];
    await (first === "new" ? a.node.join(b.node.address) : b.node.join(a.node.address));
    await talk(a.node, b.node);
    await talk(b.node, a.node);
    expect([a.troubles, b.troubles, b.node.stats().envelopeDrops]).toEqual([[], [], {}]);
  },
);

test("requireHandshake keeps an old node out, and says why", async () => {
  const [strict, old] = [
    await start("strict", { requireHandshake: true }),
    await start("old", {}, false),
  ];
  await expect(old.node.join(strict.node.address)).rejects.toThrow("needs hearsay's handshake");
  await expect(strict.node.join(old.node.address)).rejects.toMatchObject({ code: "ERR_JOIN" });
  expect([strict.node.members().length, old.node.members().length]).toEqual([1, 1]);
  expect(strict.node.stats().envelopeDrops).toEqual({ noHandshake: 2 });
  expect(strict.troubles).toEqual([expect.stringContaining("requireHandshake")]);
});

test("a secret requires the handshake by default", async () => {
  const secret = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
  const withSecret = { secret, encryption: undefined as never };
  const [strict, lenient, old] = [
    await start("strict", withSecret),
    await start("lenient", { ...withSecret, requireHandshake: false }),
    await start("old", { encryption: { keys: [keyOfSecret(secret)] } }, false),
  ];
  await expect(old.node.join(strict.node.address)).rejects.toThrow("needs hearsay's handshake");
  expect(strict.troubles).toEqual([expect.stringContaining("use keys instead of a secret")]);
  await old.node.join(lenient.node.address);
  await talk(old.node, lenient.node);
});

test.each([{}, { encryption: { keys: [OLD], verifyIncoming: false } }])(
  "requireHandshake needs full encryption",
  (options) => {
    const resolve = () => resolveNodeOptions({ name: "a", requireHandshake: true, ...options });
    expect(resolve).toThrow(
      expect.objectContaining({ code: "ERR_OPTION", option: "requireHandshake" }),
    );
  },
);

test("removing a key closes its connections at once, and new ones replace them", async () => {
  const encryption = { keys: [OLD, NEW] };
  const [a, b] = [await start("a", { encryption }), await start("b", { encryption })];
  await b.node.join(a.node.address);
  await talk(b.node, a.node);
  for (const { node } of [a, b]) node.keys.use(NEW);
  const dials = a.answers.length + b.answers.length;
  const inFlight = b.node.requestTo("a", "name");
  a.node.keys.remove(OLD);
  expect(await inFlight).toBe("a");
  expect(a.answers.length + b.answers.length).toBeGreaterThan(dials);
  await talk(a.node, b.node);
});
