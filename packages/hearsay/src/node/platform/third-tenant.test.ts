/** The third tenant beside membership and messages, on real UDP and TCP. */
import { afterEach, expect, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { Toy } from "../../core/composition/test/toy.ts";
import type { ToyEvent } from "../../core/composition/test/toy.ts";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode, NodeOptions } from "../../entry/index.ts";
import { channel, NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

const nodes: HearsayNode[] = [];

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

test("a tenant given to createNode waves, asks, links and spreads updates on real sockets", async () => {
  const received = new Map<string, Set<string>>();
  for (const name of ["a", "b"]) {
    const node = createNode({
      name,
      ...LOOPBACK,
      // The one line of registration.
      tenants: ({ peers, sampler }) => [new Toy(name, peers, sampler, 20, 0 as Instant)],
    });
    const words = new Set<string>();
    received.set(name, words);
    node.on("tenant", ({ event }) => {
      const { what, from } = event as ToyEvent;
      words.add(`${what} ${from}`.trim());
    });
    nodes.push(node);
    await node.start();
  }
  const [a, b] = nodes as [HearsayNode, HearsayNode];
  await b.join(a.address);
  const expected = (other: string) =>
    [
      `wave ${other}`,
      `waveBack ${other}`,
      `greeting ${other}`,
      `linkUp ${other}`,
      `whisper ${other}`,
      "answer",
    ].sort();
  await expect.poll(() => [...(received.get("a") as Set<string>)].sort()).toEqual(expected("b"));
  await expect.poll(() => [...(received.get("b") as Set<string>)].sort()).toEqual(expected("a"));
});

test("a command reaches a protocol of one's own, and no other", async () => {
  const seen: unknown[] = [];
  const node = createNode({
    name: "a",
    bind: "127.0.0.1:0",
    tenants: () => [
      {
        name: "votes",
        wire: { messages: [] },
        deadline: NEVER,
        handle: (input) => {
          if (input.type === "command") seen.push(input.command);
        },
      },
    ],
  });
  nodes.push(node);
  const vote = { type: "vote", for: "b" };
  expect(() => node.command("votes", vote)).toThrow(expect.objectContaining({ code: "ERR_STATE" }));
  await node.start();
  node.command("votes", vote);
  expect(seen).toEqual([vote]);
  for (const other of ["membership", "vote"]) {
    const refused = expect.objectContaining({ code: "ERR_OPTION", received: other });
    expect(() => node.command(other, vote)).toThrow(refused);
  }
});

test("two tenants of one letter: start rejects, and its port is free again", async () => {
  let address = "";
  const options: NodeOptions = {
    name: "a",
    bind: "127.0.0.1:0",
    tenants: (context) => {
      ({ address } = context);
      const toy = new Toy("a", context.peers, context.sampler, 20, 0 as Instant);
      return [toy, { name: "locks", wire: toy.wire, deadline: NEVER, handle: () => {} }];
    },
  };
  await expect(createNode(options).start()).rejects.toMatchObject({
    code: "ERR_TENANT",
    received: "t",
  });
  const again = createNode({ name: "a", bind: address });
  nodes.push(again);
  await again.start();
});

test("a letter of a protocol of hearsay's that the node does not run is reported as trouble", async () => {
  const node = createNode({
    name: "a",
    bind: "127.0.0.1:0",
    tenants: () => [
      {
        name: "votes",
        wire: { channel: channel("a"), messages: [] },
        deadline: NEVER,
        handle: () => {},
      },
    ],
  });
  nodes.push(node);
  const troubles: Error[] = [];
  node.on("trouble", ({ error }) => troubles.push(error));
  await node.start();
  expect(troubles).toEqual([expect.objectContaining({ code: "ERR_TENANT", received: "a" })]);
});
