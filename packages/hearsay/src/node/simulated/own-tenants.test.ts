/** The compiler checks a part of this file: an unused `@ts-expect-error` fails the type check. */
import { expect, expectTypeOf, test } from "vitest";
import { Averaging } from "../../entry/aggregation.ts";
import { Flood } from "../../entry/broadcast.ts";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode, TenantContext } from "../../entry/index.ts";
import { channel, NEVER, NO_PEER, Sfc32 } from "../../entry/kernel.ts";
import type { Message, Tenant } from "../../entry/kernel.ts";
import { Speakers } from "../../entry/overlay.ts";
import { readRecording } from "../../core/recording/index.ts";
import { replayNode } from "../machine/replayed-node.ts";
import { simulated } from "../../gossip/node/test/gossip-maps.ts";
import { Crowd } from "../../../../simulator/src/crowd/index.ts";
import { runCampaign } from "../../../../simulator/src/campaign/program-campaign.ts";
import { runTrial } from "../../../../simulator/src/campaign/trial.ts";

type Rack = { rack: number };
type Look = { type: "look"; name: string };
type Found = { type: "found"; zone: string | undefined; rack: number | undefined };
type Lookout = Tenant<Message, Look, Found> & { name: "lookout" };

/** Reports the zone and the rack of each member that joins, or that a command names. */
function lookout({ tagsOf, metadataOf }: TenantContext<Rack>): Lookout {
  return {
    name: "lookout",
    wire: { messages: [] },
    deadline: NEVER,
    handle(input, _now, _rng, effects) {
      const isUp = input.type === "signal" && input.signal.type === "peerUp";
      const member = isUp ? input.signal.peer : input.type === "command" && input.command.name;
      if (member === false) return;
      const zone = tagsOf(member)?.get("zone");
      effects.notify({ type: "found", zone, rack: metadataOf(member)?.rack });
    },
    save: () => 0,
    restore: () => {},
  };
}

const refusal = (received: string): unknown =>
  expect.objectContaining({ code: "ERR_OPTION", received });

test(
  "a protocol reads the current tags and metadata of members, and its recording replays",
  simulated(async (cluster) => {
    let text = "";
    const sink = { begin: () => {}, write: (more: string) => void (text += more) };
    const metadataCodec = {
      encode: ({ rack }: Rack) => `#${rack}`,
      decode: (encoded: string) => ({ rack: Number(encoded.slice(1)) }),
    };
    const tenants = (context: TenantContext<Rack>) => [lookout(context), new Flood(context)];
    const common = { metadataCodec, tenants, seeds: ["a"] };
    const a = await cluster.launch({
      ...common,
      name: "a",
      metadata: { rack: 1 },
      recording: { sink },
    });
    const found: unknown[] = [];
    a.on("tenant", ({ event }) => {
      found.push(event.type === "found" ? [event.zone, event.rack] : event.type);
    });
    const b = await cluster.launch({
      ...common,
      name: "b",
      tags: { zone: "x" },
      metadata: { rack: 2 },
    });
    await cluster.sleep("2s");
    await b.setMetadata({ rack: 3 });
    b.command("flood", { type: "publish", topic: "t", payload: new TextEncoder().encode("x") });
    await cluster.sleep("2s");
    for (const name of ["b", "a", "nobody"]) a.command("lookout", { type: "look", name });
    await cluster.sleep(1);
    await a.stop();
    expect(found).toEqual([
      ["x", 2],
      "delivered",
      ["x", 3],
      [undefined, 1],
      [undefined, undefined],
    ]);

    const { replayer } = replayNode(readRecording(text), tenants, metadataCodec);
    let events = 0;
    for (let step = replayer.step(); step !== undefined; step = replayer.step()) {
      expect(step.difference).toBeUndefined();
      events += step.events.filter(({ type }) => type === "tenant").length;
    }
    expect(events).toBe(found.length);
  }),
);

test(
  "a protocol with a letter of the node sees only the members that run it in the same way",
  simulated(async (cluster) => {
    const contexts = new Map<string, TenantContext>();
    const tenants = (context: TenantContext) => {
      contexts.set(context.name, context);
      return [new Averaging(context)];
    };
    const troubles: string[] = [];
    await cluster.form(
      ["a", "b", "plain", "off"],
      (name) => ({
        ...(name !== "plain" && { tenants }),
        ...(name === "off" && { aggregates: false }),
      }),
      (node) => node.on("trouble", ({ error }) => troubles.push(`${node.name}: ${error.message}`)),
    );
    expect(troubles).toEqual([
      expect.stringMatching(/^off: tenant "averaging" cannot reach the member/u),
    ]);
    const { peers, sampler } = contexts.get("a")!;
    const speakers = new Speakers(channel("g"), peers, sampler).sample(9, NO_PEER, new Sfc32(1));
    expect(speakers.map((peer) => peers.nameOf(peer))).toEqual(["b"]);
  }),
);

test(
  "both kinds of node return a protocol with its type, and refuse other names",
  simulated(async (cluster) => {
    const tenants = (context: TenantContext<Rack>) => [lookout(context), new Averaging(context)];
    const node = await cluster.launch({ name: "a", metadata: { rack: 1 }, tenants });
    expectTypeOf(node.tenant("lookout")).toEqualTypeOf<Lookout>();
    expectTypeOf(node.tenant("averaging")).toEqualTypeOf<Averaging>();
    expect(node.tenant("averaging")).toBeInstanceOf(Averaging);
    // @ts-expect-error: the node's own protocols are not the program's
    expect(() => node.tenant("membership")).toThrow(refusal("membership"));
    // @ts-expect-error: no such protocol
    expect(() => node.command("look", { type: "look", name: "a" })).toThrow(refusal("look"));
    // @ts-expect-error: the command of another protocol
    node.command("lookout", { type: "contribute", name: "a" });
    node.on("tenant", (emitted) => {
      if (emitted.tenant === "lookout") expectTypeOf(emitted.event).toEqualTypeOf<Found>();
    });
    for await (const emitted of node.events({ signal: AbortSignal.abort() })) {
      if (emitted.type === "tenant")
        expectTypeOf(emitted.tenant).toEqualTypeOf<"lookout" | "averaging">();
    }
    expectTypeOf(node).toExtend<HearsayNode>();

    const gossip = cluster.createGossip({ name: "g", tenants: (it) => [new Averaging(it)] });
    expect(() => gossip.tenant("averaging")).toThrow(
      expect.objectContaining({ code: "ERR_STATE" }),
    );
    await gossip.start();
    expectTypeOf(gossip.tenant("averaging")).toEqualTypeOf<Averaging>();
    expect(gossip.tenant("averaging")).toBeInstanceOf(Averaging);
    // @ts-expect-error: the node's own protocols are not the program's
    expect(() => gossip.tenant("plumtree")).toThrow(refusal("plumtree"));
  }),
);

test(
  "simulated nodes keep the types of their metadata and protocols",
  simulated(async (cluster) => {
    const real = () => createNode({ metadata: { rack: 1 }, tenants: (it) => [lookout(it)] });
    type Typed = ReturnType<typeof real>;
    expectTypeOf<ReturnType<Typed["metadataOf"]>>().toEqualTypeOf<Rack | undefined>();
    const [a] = await cluster.form(
      ["a"],
      { metadata: { rack: 1 }, tenants: (it) => [lookout(it)] },
      (node) => expectTypeOf(node.tenant("lookout")).toEqualTypeOf<Lookout>(),
    );
    const again = await cluster.restart(a);
    expectTypeOf(again.tenant("lookout")).toEqualTypeOf<Lookout>();
    expect(again.metadataOf(again.local)?.rack).toBe(1);
  }),
);

test("trials and campaigns keep the types of metadata and protocols", async () => {
  const racks: number[] = [];
  const report = await runTrial(
    {
      options: (name) => ({
        metadata: { rack: name.length },
        tenants: (it: TenantContext<Rack>) => [lookout(it)],
      }),
      program: (node) => expectTypeOf(node.tenant("lookout")).toEqualTypeOf<Lookout>(),
      check: ({ nodes }) => racks.push(...nodes.map((it) => it.metadataOf(it.local)?.rack ?? 0)),
    },
    "cluster n1..n2 seed=1",
  );
  expect(report.error).toBeUndefined();
  await runCampaign(
    () => ({
      options: { metadata: { rack: 5 }, tenants: (it) => [lookout(it)] },
      check(cluster) {
        const node = cluster.node("n1");
        expectTypeOf(node.tenant("lookout")).toEqualTypeOf<Lookout>();
        racks.push(node.metadataOf(node.local)?.rack ?? 0);
      },
    }),
    { seeds: 1, plan: () => "cluster n1..n2 seed=1" },
  );
  expect(racks).toEqual([2, 2, 5]);
});

test("a generic function over a crowd infers its protocols", () => {
  const first = <T extends Tenant>(crowd: Crowd<T>): T => crowd.tenant(crowd.live[0]!, 0);
  const quiet = new Crowd({
    seed: 1,
    size: 2,
    tenants: ({ oracle }) => [new Averaging({ sampler: oracle })],
  });
  const heard = new Crowd({
    seed: 1,
    size: 2,
    tenants: ({ oracle }) => [new Averaging({ sampler: oracle })],
    onEvent: () => {},
  });
  expectTypeOf(first(quiet)).toEqualTypeOf<Averaging>();
  expectTypeOf(first(heard)).toEqualTypeOf<Averaging>();
  expect(first(quiet)).toBeInstanceOf(Averaging);
});
