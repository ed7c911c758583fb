/** Runs every exported protocol as a tenant of gossip nodes, and checks the table of docs/toolkit.md. */
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { Averaging, PushSum } from "../../../entry/aggregation.ts";
import { AntiEntropy, KeyedComparison, KeyedStore } from "../../../entry/anti-entropy.ts";
import * as broadcast from "../../../entry/broadcast.ts";
import { text } from "../../../entry/codec.ts";
import { HeartbeatDetection } from "../../../entry/detection.ts";
import type { GossipOptions, HearsayError, TenantContext } from "../../../entry/gossip.ts";
import { NO_PEER, Sfc32 } from "../../../entry/kernel.ts";
import type { Command, Incarnation, PeerId, Tenant } from "../../../entry/kernel.ts";
import { Membership } from "../../../entry/membership.ts";
import { Messaging } from "../../../entry/messaging.ts";
import { HyParView, PeerSampling, RandomLinks } from "../../../entry/overlay.ts";
import { Requests } from "../../../entry/requests.ts";
import { ThreeWayExchange } from "../../../entry/state.ts";
import { simulated } from "../test/gossip-maps.ts";
import type { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** A protocol on one node: its commands, and whether it has done its job after them. */
interface Trial {
  readonly tenant: Tenant;
  readonly commands?: readonly (Command & Record<string, unknown>)[];
  readonly works?: (origins: ReadonlySet<string>) => boolean;
}
type MakeTrial = (context: TenantContext, earlier: readonly TenantContext[]) => Trial;

/** More nodes than a view holds. */
const SIZE = 10;
const SAMPLING = { viewSize: 6 };
const PUBLISH = { type: "publish", topic: "news", payload: Uint8Array.of(1) };
/** With fewer copies, a rumor may miss a node by design. */
const RUMOR = { k: 12 };
const BRANCHES = new WeakMap<TenantContext, PeerId[]>();

function publishing(tenant: Tenant): Trial {
  return { tenant, commands: [PUBLISH], works: (origins) => origins.size === SIZE };
}

function join(earlier: readonly TenantContext[]) {
  const contacts = earlier.slice(0, 1).map(({ name, address }) => ({ name, address }));
  return [{ type: "join", id: 1, contacts, addresses: contacts.map(({ address }) => address) }];
}

const isMeanIndex = (mean = NaN) => Math.abs(mean - (SIZE - 1) / 2) < 0.01;

const TRIALS: Record<string, MakeTrial> = {
  AntiEntropy(context) {
    const store = new KeyedStore({ replica: context.name, value: text });
    const make = () => ({ store, comparison: new KeyedComparison(store) });
    const mutation = { type: "set", key: context.name, value: "" };
    return {
      tenant: new AntiEntropy({ ...context, make }),
      commands: [
        { type: "open", id: 1, store: "s", kind: "keyed" },
        { type: "mutate", id: 2, store: "s", mutation, wallMs: 1000 * context.epoch },
      ],
      works: () => [...store.entries()].length === SIZE,
    };
  },
  Averaging(context, { length: value }) {
    const tenant = new Averaging(context);
    const commands = [{ type: "contribute", aggregate: "a", value }];
    return { tenant, commands, works: () => isMeanIndex(tenant.result("a", context.now)?.mean) };
  },
  PushSum({ sampler }, { length: value }) {
    const tenant = new PushSum({ aggregate: "a", value, sampler, config: { cycles: 1000 } });
    return { tenant, works: () => isMeanIndex(tenant.mass.sum / tenant.mass.weight) };
  },
  Membership(context, earlier) {
    const tenant = new Membership({ ...context, firstIncarnation: 1 as Incarnation });
    return { tenant, commands: join(earlier), works: () => tenant.aliveCount === SIZE };
  },
  HyParView({ name, address, peers }, earlier) {
    const tenant = new HyParView({ self: { name, address }, peers });
    return { tenant, commands: join(earlier), works: () => tenant.active.size > 1 };
  },
  PeerSampling({ name, address, peers }, earlier) {
    const tenant = new PeerSampling({
      self: { name, address },
      peers,
      config: { intervalMs: 1000 },
    });
    return { tenant, commands: join(earlier), works: () => tenant.size === SIZE - 1 };
  },
  RandomLinks(context) {
    const tenant = new RandomLinks({ ...context, awake: true });
    return { tenant, works: () => tenant.neighbours.size > 1 };
  },
  SpanningTree(context, earlier) {
    // A chain, which each node extends.
    const branches = earlier
      .slice(-1)
      .map(({ name, address }) => context.peers.intern(name, address));
    const parent = earlier.at(-1);
    if (parent) BRANCHES.get(parent)?.push(parent.peers.intern(context.name, context.address));
    BRANCHES.set(context, branches);
    return publishing(new broadcast.SpanningTree({ ...context, branches }));
  },
  Flood: (context) => publishing(new broadcast.Flood(context)),
  Plumtree: (context) => publishing(new broadcast.Plumtree(context)),
  RumorMongering: (context) =>
    publishing(new broadcast.RumorMongering({ ...context, config: RUMOR })),
  LargeRumors: (context) => publishing(new broadcast.LargeRumors({ ...context, config: RUMOR })),
  Repaired: (context) =>
    publishing(new broadcast.Repaired(new broadcast.Flood(context), { sampler: context.sampler })),
  Ordered: (context) => publishing(new broadcast.Ordered(new broadcast.Flood(context))),
  NamedSenders: (context) =>
    publishing(new broadcast.NamedSenders(new broadcast.Flood(context), context)),
  DirectMail: (context) => ({ tenant: new broadcast.DirectMail(context) }),
  Coordinated: (context) => ({
    tenant: new broadcast.Coordinated({ ...context, coordinator: NO_PEER }),
  }),
  HeartbeatDetection: (context) => ({ tenant: new HeartbeatDetection(context) }),
  Messaging: (context) => ({ tenant: new Messaging(context) }),
  Requests: (context) => ({ tenant: new Requests(context) }),
  ThreeWayExchange: (context) => ({ tenant: new ThreeWayExchange(context) }),
};

const ROOT = new URL("../../../../../../", import.meta.url);
const TABLE = readFileSync(new URL("docs/toolkit.md", ROOT), "utf8")
  .split("\n")
  .filter((line) => line.startsWith("| `"))
  .flatMap((line) => {
    const [, names = "", trees, rumors] = line.split("|").map((cell) => cell.trim());
    const listed = names.replaceAll("`", "").split(", ");
    if (listed.includes("Flood")) listed.push("Repaired", "Ordered", "NamedSenders");
    return listed.map((name) => ({ name, trees, rumors }));
  });

/** Returns what a user sees, in the words of the table. */
async function outcomeOf(cluster: VirtualCluster, make: MakeTrial, options: GossipOptions) {
  const contexts: TenantContext[] = [];
  const troubles: HearsayError[] = [];
  const nodes = [];
  for (let i = 0; i < SIZE; i++) {
    let trial!: Trial;
    const tenants = (context: TenantContext): Tenant[] => {
      trial = make(context, contexts);
      contexts.push(context);
      return [trial.tenant];
    };
    const gossip = cluster.createGossip({ ...options, name: `n${i}`, seeds: ["n0"], tenants });
    const origins = new Set([`n${i}`]);
    gossip.on("trouble", ({ error }) => troubles.push(error));
    gossip.on("delivered", (event) => origins.add((event as broadcast.Delivered).origin));
    const refusal = await gossip.start().catch((error: HearsayError) => error);
    if (refusal) return refusal.code === "ERR_TENANT" ? "built in" : refusal.message;
    if (troubles[0]?.code === "ERR_TENANT") {
      return /needs (?:neighbours|a member list)/u.exec(troubles[0].message)?.[0];
    }
    nodes.push({ gossip, origins, ...trial });
  }
  await cluster.sleep("5s");
  for (const { gossip, tenant, commands = [] } of nodes) {
    for (const command of commands) gossip.command(tenant.name, command);
  }
  await cluster.sleep("15s");
  const isDone = nodes.every(({ works, origins }) => works?.(origins));
  return troubles[0]?.message ?? (isDone ? "works" : "fails silently");
}

describe.each(["plumtree", "pushpull"] as const)("%s", (protocol) => {
  test.each(TABLE)("$name works or says why not", ({ name, trees, rumors }) =>
    simulated(async (cluster) => {
      const isTree = protocol === "plumtree";
      const options = isTree ? {} : { protocol, sampling: SAMPLING };
      expect(await outcomeOf(cluster, TRIALS[name]!, options)).toBe(isTree ? trees : rumors);
    })(),
  );
});

test("the table has every exported protocol", async () => {
  const entries = new URL("packages/hearsay/src/entry/", ROOT);
  const machines = new Set<string>();
  // These entries are for tests, and for our own packages.
  for (const file of readdirSync(entries).filter(
    (one) => !/^(?:conformance|internal|sim)\./u.test(one),
  )) {
    const exported = (await import(new URL(file, entries).href)) as object;
    for (const [name, value] of Object.entries(exported)) {
      if (value?.prototype?.handle?.length === 4) machines.add(name);
    }
  }
  expect(new Set(["NodeMachine", ...TABLE.map(({ name }) => name)])).toEqual(machines);
});

test(
  "a publisher with originOfRun is heard after an immediate restart",
  simulated(async (cluster) => {
    const rng = new Sfc32(1);
    const launch = async (name: string) => {
      const flood = new broadcast.Flood({ name: broadcast.originOfRun(name, rng), epoch: 0 });
      const gossip = cluster.createGossip({ name, seeds: ["a"], tenants: () => [flood] });
      await gossip.start();
      await gossip.ready();
      return gossip;
    };
    const received: string[] = [];
    (await launch("a")).on("delivered", ({ origin }) =>
      received.push(broadcast.nameOfOrigin(origin)),
    );
    for (let run = 0; run < 2; run++) {
      const publisher = await launch("b");
      publisher.command("flood", { ...PUBLISH, type: "publish" });
      await cluster.sleep(100);
      await publisher.close();
    }
    expect(received).toEqual(["b", "b"]);
  }),
);
