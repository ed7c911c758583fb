/** The application's protocols between today's nodes and the real code of the previous release. */
import type { HearsayNode, TenantContext } from "hearsay";
import * as current from "hearsay/anti-entropy";
import { channelMessage, text } from "hearsay/codec";
import { channel, NEVER, NO_PEER } from "hearsay/kernel";
import type { Tenant } from "hearsay/kernel";
import { Speakers } from "hearsay/overlay";
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { previousAntiEntropy, previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const previous = await previousAntiEntropy();

const LETTER = channel("q");
const WAVE = channelMessage<{ type: "wave" }>(LETTER, 1, "wave", {});

function waving({ peers, sampler }: TenantContext): Tenant {
  const speakers = new Speakers(LETTER, peers, sampler);
  return {
    name: "waving",
    wire: { channel: LETTER, messages: [WAVE] },
    deadline: NEVER,
    handle(input, _now, rng, effects) {
      if (input.type === "message") effects.notify({ type: "waved" });
      if (input.type !== "command") return;
      for (const peer of speakers.sample(9, NO_PEER, rng)) effects.send(peer, { type: "wave" });
    },
  };
}

function mixedCluster() {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  onTestFinished(() => cluster.close());
  const sizes = new Map<string, () => number>();
  const replicating = (context: TenantContext): Tenant => {
    const { AntiEntropy, KeyedComparison, KeyedStore } =
      context.name === "old" ? previous : current;
    const store = new KeyedStore({ replica: context.name, value: text(8) });
    sizes.set(context.name, () => [...store.entries()].length);
    const make = () => ({ store, comparison: new KeyedComparison(store) });
    return new AntiEntropy({ ...context, make });
  };
  const write = (node: HearsayNode): void => {
    const mutation = { type: "set", key: node.name, value: "" };
    node.command("antiEntropy", { type: "open", id: 1, store: "s", kind: "keyed" });
    node.command("antiEntropy", { type: "mutate", id: 2, store: "s", mutation, wallMs: 1 });
  };
  const haveTwo = (): boolean => [...sizes.values()].every((size) => size() === 2);
  return { cluster, replicating, write, haveTwo };
}

test("a free letter, and AntiEntropy with maps: false, work between both releases", async () => {
  const { cluster, replicating, write, haveTwo } = mixedCluster();
  const nodes = await cluster.form(["old", "new"], {
    maps: false,
    tenants: (context) => [replicating(context), waving(context)],
  });
  const waved = new Set<string>();
  for (const node of nodes) {
    node.on("tenant", ({ event }) => event.type === "waved" && waved.add(node.name));
    node.command("waving", { type: "wave" });
    write(node);
  }
  await cluster.until(() => waved.size === 2 && haveTwo(), { within: "30s" });
  for (const node of nodes) expect(node.stats().drops).toEqual({});
});

test("the previous release shares maps with nodes that also run their own AntiEntropy", async () => {
  const { cluster, replicating, write, haveTwo } = mixedCluster();
  const nodes = await cluster.form(["old", "a", "b"], (name) =>
    name === "old" ? {} : { tenants: (context: TenantContext) => [replicating(context)] },
  );
  const maps = nodes.map((node) => node.map("s"));
  for (const node of nodes.slice(1)) write(node);
  await cluster.run(() => Promise.all(maps.map((map, i) => map.set(`${i}`, i))));
  await cluster.sleep("30s");
  expect(haveTwo()).toBe(true);
  for (const map of maps) expect([...map.keys()].sort()).toEqual(["0", "1", "2"]);
});
