/** Runs the list of constructions in docs/toolkit.md. */
import { readFileSync } from "node:fs";
import { runInThisContext } from "node:vm";
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import * as aggregation from "../../entry/aggregation.ts";
import * as antiEntropy from "../../entry/anti-entropy.ts";
import * as broadcast from "../../entry/broadcast.ts";
import * as detection from "../../entry/detection.ts";
import type { TenantContext } from "../../entry/index.ts";
import type { Tenant } from "../../entry/kernel.ts";
import * as membership from "../../entry/membership.ts";
import * as overlay from "../../entry/overlay.ts";
import * as state from "../../entry/state.ts";
import { PUBLISH, TRIALS } from "../../gossip/node/test/toolkit-trials.ts";

const PAGE = readFileSync(new URL("../../../../../docs/toolkit.md", import.meta.url), "utf8");
const SECTION = PAGE.slice(PAGE.indexOf("## On a node"), PAGE.indexOf("## On a gossip node"));
const ENTRIES = [aggregation, antiEntropy, broadcast, detection, membership, overlay, state];

function tenantsOfPage(context: TenantContext): Tenant[] {
  const [, body] = /^export function tenants.*\n([^]*?)^\}/mu.exec(SECTION) ?? [];
  const exported: object = Object.assign({}, ...ENTRIES);
  const source = `(context, { ${Object.keys(exported).join()} }) => { ${body} }`;
  return runInThisContext(source)(context, exported);
}

test("the manual says how to construct every protocol", () => {
  const missing = Object.keys(TRIALS).filter(
    (name) => !new RegExp(`\\b${name}\\b`, "u").test(SECTION),
  );
  expect(missing).toEqual([]);
});

test("the manual's constructions work on a node", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"], { tenants: tenantsOfPage });
  const troubles: unknown[] = [];
  const delivering = new Set<string>();
  for (const node of [a, b]) node.on("trouble", ({ error }) => troubles.push(error));
  b.on("tenant", ({ tenant, event }) => event.type === "delivered" && delivering.add(tenant));
  const { address } = a.local;
  const join = { type: "join", id: 1, contacts: [{ address }], addresses: [address] };
  for (const name of ["membership", "peerSampling"]) b.command(name, join);
  await cluster.sleep("15s");
  const broadcasts = ["flood", "plumtree", "rumor", "mail"];
  for (const name of broadcasts) a.command(name, PUBLISH);
  await cluster.sleep("5s");
  expect(troubles).toEqual([]);
  expect(delivering).toEqual(new Set(broadcasts));
  expect(b.tenant("membership")).toMatchObject({ aliveCount: 2 });
  expect(b.tenant("peerSampling")).toMatchObject({ size: 1 });
});
