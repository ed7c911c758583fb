/** How nodes run an application's protocol, and report its mistakes. */
import { describe, expect, expectTypeOf, test } from "vitest";
import type { TenantContext } from "../../../runtime/options/tenant-context.ts";
import { channelMessage, list, record, text } from "../../../core/codec/index.ts";
import { channel, HearsayError, NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type { Tenant } from "../../../core/kernel/index.ts";
import { Speakers } from "../../overlay/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

type Note = { type: "note"; rows: readonly { word: string }[] };
type Order = { type: "send" | "sendLinked"; word: string } | { type: "throw"; error: Error };
type Kind = "createNode" | "plumtree" | "push" | "pull" | "pushpull";

const letter = channel("q");
const note = channelMessage<Note>(letter, 1, "note", { rows: list(record({ word: text(4) }), 1) });

function notes(context: TenantContext, got: string[]): Tenant<Note, Order, never> {
  const peers = new Speakers(letter, context.peers, context.sampler);
  return {
    name: "notes",
    wire: { channel: letter, messages: [note] },
    deadline: NEVER,
    handle(input, _now, rng, effects) {
      if (input.type === "message") got.push(...input.message.rows.map(({ word }) => word));
      if (input.type !== "command") return;
      const { command } = input;
      if (command.type === "throw") throw command.error;
      for (const peer of peers.sample(1, NO_PEER, rng)) {
        effects[command.type](peer, { type: "note", rows: [{ word: command.word }] });
      }
    },
  };
}

/** Gives the orders to one of two nodes, and returns what both have received and reported. */
async function play(kind: Kind, ...orders: Order[]) {
  const cluster = new VirtualCluster({ seed: 1 });
  const got: string[] = [];
  const troubles: HearsayError[] = [];
  const launch = async (name: string) => {
    const options = {
      name,
      seeds: ["a"],
      tenants: (context: TenantContext) => [notes(context, got)],
    };
    const node: {
      on(type: "trouble", listener: (event: { error: HearsayError }) => void): unknown;
      start(): Promise<unknown>;
      command(tenant: "notes", order: Order): void;
    } =
      kind === "createNode"
        ? cluster.createNode(options)
        : cluster.createGossip({ ...options, protocol: kind });
    node.on("trouble", ({ error }) => troubles.push(error));
    await node.start();
    return node;
  };
  await cluster.run(async () => {
    await launch("a");
    const b = await launch("b");
    await cluster.sleep("2s");
    for (const order of orders) b.command("notes", order);
    await cluster.sleep("1s");
  });
  return { got, troubles };
}

const GOOD: Order = { type: "send", word: "good" };
const DROPPED = {
  code: "ERR_DECODE",
  message: expect.stringMatching(/"notes" .* note\.rows\.word: 8 bytes, the limit is 4/u),
};

test.each(["push", "pull", "pushpull"] as const)("Speakers finds peers with %s", async (kind) => {
  expect(await play(kind, GOOD)).toEqual({ got: ["good"], troubles: [] });
});

describe.each(["createNode", "plumtree"] as const)("%s", (kind) => {
  test("an exception names the protocol, and the node continues", async () => {
    const [error, coded] = [new Error("invalid"), new HearsayError("ERR_STATE", "too early")];
    const message = 'the protocol "notes" threw on the input "command": invalid';
    expect(
      await play(kind, { type: "throw", error }, { type: "throw", error: coded }, GOOD),
    ).toMatchObject({
      got: ["good"],
      troubles: [{ code: "ERR_HANDLER", message, cause: error }, coded],
    });
  });

  test("a value beyond its limit is reported once, with its protocol and field", async () => {
    const long: Order = { type: "send", word: "too long" };
    expect(await play(kind, long, long, GOOD)).toMatchObject({
      got: ["good"],
      troubles: [DROPPED],
    });
  });
});

test("an exception that nobody listens for fails the simulation", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const run = cluster.run(async () => {
    const gossip = cluster.createGossip({ name: "a", tenants: (context) => [notes(context, [])] });
    await gossip.start();
    gossip.command("notes", { type: "throw", error: new Error("invalid") });
    await cluster.sleep("1s");
  });
  await expect(run).rejects.toThrow("invalid");
});

test("a message that is dropped on a link is reported, too", async () => {
  const result = await play("plumtree", { type: "sendLinked", word: "too long" });
  expect(result).toMatchObject({ got: [], troubles: [DROPPED] });
});

test("the node's events keep their types if a protocol declares no events", async () => {
  const gossip = new VirtualCluster({ seed: 1 }).createGossip({
    name: "a",
    tenants: (context): [Tenant<Note, Order>] => [notes(context, [])],
  });
  gossip.on("trouble", ({ error }) => void expectTypeOf(error).toExtend<HearsayError>());
  await gossip.stop();
});

test("`node` and `restart` refuse a gossip node, and say what to do", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const message = expect.stringMatching(/^a runs a gossip node: .* call kill\(\)/u);
  const refusal = expect.objectContaining({ code: "ERR_STATE", message });
  return cluster.run(async () => {
    await cluster.createGossip({ name: "a" }).start();
    expect(() => cluster.node("a")).toThrow(refusal);
    await expect(cluster.restart("a")).rejects.toThrow(refusal);
  });
});
