/** Closing a store ends its pending calls, whatever they wait for. */
import type { HearsayNode } from "hearsay";
import { VirtualDatabase } from "hearsay/sim";
import type { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { createExpressStore } from "../entry/express-rate-limit.ts";
import { createKeyvStore } from "../entry/keyv.ts";
import { SharedTags } from "../next/shared-tags.ts";
import { SESSION_OPTIONS, Sessions } from "../sessions/sessions.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";
import { programNode } from "./program-node.ts";

interface Opened {
  close(): Promise<void>;
  calls(): Promise<unknown>[];
}

function openSessions(node: HearsayNode): Sessions {
  return new Sessions(programNode(node), SESSION_OPTIONS.resolve({ timeoutMs: 600_000 }));
}

function openValues(node: HearsayNode): Opened {
  const store = createKeyvStore(node, { durable: node.hasDatabase });
  return {
    close: () => store.close(),
    calls: () => [
      store.ready(),
      store.get("k"),
      store.set("k", "v"),
      store.delete("k"),
      store.clear(),
    ],
  };
}

/** Every store of the adapters is one of these. */
const STORES: Record<string, (node: HearsayNode) => Opened> = {
  sessions(node) {
    const store = openSessions(node);
    return {
      close: store.close,
      calls: () => [
        store.ready(),
        store.get("id"),
        store.set("id", {}),
        store.destroy("id"),
        store.all(),
      ],
    };
  },
  values: openValues,
  "values that another adapter keeps open"(node) {
    openValues(node);
    return openValues(node);
  },
  hits(node) {
    const store = createExpressStore(node);
    return { close: () => store.close(), calls: () => [store.increment("k"), store.get("k")] };
  },
  tags(node) {
    const tags = new SharedTags(programNode(node), "next", { updateTags: async () => {} });
    return { close: tags.close, calls: () => [tags.ready(), tags.update(["tag"])] };
  },
};

/** Each returns a store that cannot answer. */
const FAULTS: Record<
  string,
  (cluster: VirtualCluster, open: (node: HearsayNode) => Opened) => Promise<Opened>
> = {
  async "in a partition"(cluster, open) {
    const stores = (await cluster.form(["a", "b", "c"], { discovery: "auto" })).map(open);
    await cluster.sleep("2s");
    cluster.partition(["a", "b"], ["c"]);
    await cluster.sleep("9s");
    return stores[2]!;
  },
  async "before it has found its cluster"(cluster, open) {
    await cluster.launch({ name: "gone" });
    await cluster.kill("gone");
    return open(await cluster.launch({ name: "a", seeds: ["gone"] }));
  },
  async "while the database is down"(cluster, open) {
    const database = new VirtualDatabase(cluster);
    const [node] = await cluster.form(["a"], { database });
    database.isDown = true;
    return open(node);
  },
};

describe.each(Object.entries(STORES))("%s", (_, open) => {
  test.each(Object.entries(FAULTS))("closing a store ends its pending calls %s", (_name, fault) =>
    inVirtualTime(async (cluster) => {
      const store = await fault(cluster, (node) => (node.on("trouble", () => {}), open(node)));
      const pending = new Set(store.calls());
      for (const call of pending) void call.catch(() => {}).then(() => pending.delete(call));
      await cluster.sleep(100);
      const began = cluster.now();
      await store.close();
      await cluster.sleep(1);
      expect(pending.size).toBe(0);
      expect(cluster.now() - began).toBeLessThan(21_000);
    }),
  );
});

test("a save that is in flight completes before its store closes", () =>
  withThreeNodes(async (nodes) => {
    const stores = nodes.map(openSessions);
    await Promise.all(stores.map((store) => store.ready()));
    await Promise.all([stores[2]!.set("id", { user: "ann" }), stores[2]!.close()]);
    expect(await stores[0]!.get("id")).toEqual({ user: "ann" });
    await expect(stores[2]!.get("id")).rejects.toMatchObject({ code: "ERR_STATE" });
  }));

test("a write that a closed store has rejected does not run when the values arrive", () =>
  inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const [node] = await cluster.form(["a"], { database });
    node.on("trouble", () => {});
    database.isDown = true;
    const open = () => createKeyvStore(node, { durable: true });
    const [closed, other] = [open(), open()];
    const [write] = await Promise.allSettled([closed.set("k", "v"), closed.close()]);
    expect(write).toMatchObject({ reason: { code: "ERR_STATE" } });
    database.isDown = false;
    await other.set("later", "v");
    expect(await other.get("k")).toBeUndefined();
  }));
