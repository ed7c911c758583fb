/** Runs every exported protocol as a tenant of gossip nodes, and checks the table of docs/toolkit.md. */
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import * as broadcast from "../../../entry/broadcast.ts";
import type { GossipOptions, HearsayError, TenantContext } from "../../../entry/gossip.ts";
import { Sfc32 } from "../../../entry/kernel.ts";
import type { NodeEvent, Tenant } from "../../../entry/kernel.ts";
import { simulated } from "../test/gossip-maps.ts";
import { PUBLISH, SIZE, TRIALS } from "../test/toolkit-trials.ts";
import type { MakeTrial, Trial } from "../test/toolkit-trials.ts";
import type { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const SAMPLING = { viewSize: 6 };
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
    const events: NodeEvent[] = [];
    gossip.on("trouble", ({ error }) => troubles.push(error));
    gossip.on("delivered", (event) => events.push(event));
    const refusal = await gossip.start().catch((error: HearsayError) => error);
    if (refusal) return refusal.code === "ERR_TENANT" ? "built in" : refusal.message;
    if (troubles[0]?.code === "ERR_TENANT") {
      return /needs (?:neighbours|a member list)/u.exec(troubles[0].message)?.[0];
    }
    nodes.push({ gossip, events, ...trial });
  }
  await cluster.sleep("5s");
  for (const { gossip, tenant, commands = [] } of nodes) {
    for (const command of commands) gossip.command(tenant.name, command);
  }
  await cluster.sleep("15s");
  const isDone = nodes.every(({ works, events }, i) => works(events, `n${i}`));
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
  expect(new Set(["NodeMachine", ...Object.keys(TRIALS)])).toEqual(machines);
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
      publisher.command("flood", PUBLISH);
      await cluster.sleep(100);
      await publisher.close();
    }
    expect(received).toEqual(["b", "b"]);
  }),
);
