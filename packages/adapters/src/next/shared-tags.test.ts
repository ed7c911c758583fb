/** Several instances share what they revalidate. Each has a cache that treats tags as that of Next.js does. */
import { createHash } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import type { HearsayNode } from "hearsay";
import { VirtualDatabase } from "hearsay/sim";
import type { VirtualCluster } from "hearsay/sim";
import { programNode } from "../node/program-node.ts";
import { inVirtualTime } from "../test/cluster.ts";
import type { TagDurations, TagTimes } from "./cache-handler.ts";
import { earlyRevalidations } from "./early-revalidations.ts";
import { SharedTags } from "./shared-tags.ts";
import type { Revalidation } from "./shared-tags.ts";

/** The profile "max" of Next.js. */
const MAX = { expire: 365 * 86_400 };

class Instance {
  readonly node: HearsayNode;
  readonly shared: SharedTags;
  /** Such as `price`, or `price: 60 s more`. */
  readonly told: string[] = [];
  hasStoredPages = true;
  readonly #cluster: VirtualCluster;
  readonly #manifest: Map<string, TagTimes>;

  constructor(cluster: VirtualCluster, node: HearsayNode, manifest = new Map<string, TagTimes>()) {
    this.#cluster = cluster;
    this.#manifest = manifest;
    this.node = node;
    this.shared = new SharedTags(programNode(node), "next", this);
  }

  early(): Revalidation[] {
    return earlyRevalidations(this.#manifest);
  }

  invalidateStored(): void {
    this.hasStoredPages = false;
  }

  async updateTags(tags: string[], durations?: TagDurations): Promise<void> {
    const now = this.#cluster.wallMs();
    const expire = durations === undefined ? 0 : durations.expire;
    for (const tag of tags) {
      this.told.push(durations === undefined ? tag : `${tag}: ${expire} s more`);
      this.#manifest.set(tag, {
        ...this.#manifest.get(tag),
        ...(durations && { stale: now }),
        ...(expire !== undefined && { expired: now + 1000 * expire }),
      });
    }
  }

  /** What has become of a page of the build that has this tag. */
  page(tag: string): "fresh" | "stale" | "expired" {
    const { stale, expired = Infinity } = this.#manifest.get(tag) ?? {};
    if (expired <= this.#cluster.wallMs()) return "expired";
    return stale === undefined ? "fresh" : "stale";
  }
}

async function open(
  cluster: VirtualCluster,
  name: string,
  manifest?: Map<string, TagTimes>,
): Promise<Instance> {
  const instance = new Instance(cluster, cluster.createNode({ name, seeds: ["one"] }), manifest);
  await instance.node.start();
  await instance.shared.ready();
  return instance;
}

test("all instances know when a revalidation is done, and count it once", async () => {
  await inVirtualTime(async (cluster) => {
    const [one, two] = [await open(cluster, "one"), await open(cluster, "two")];
    await one.shared.update(["stock"]);
    expect(two.told).toEqual(["stock"]);
    await two.shared.update(["price"], { expire: 60 });
    expect(one.told).toEqual(["stock", "price: 60 s more"]);
    await two.shared.update(["price"], { expire: Infinity });
    await cluster.sleep("10s");
    const all = ["stock", "price: 60 s more", "price: undefined s more"];
    expect([one.told, two.told]).toEqual([all, all]);
    const late = await open(cluster, "late");
    expect(late.told.toSorted()).toEqual(["price: undefined s more", "stock"]);
  });
});

test.each([
  ["stale, then expired", MAX, undefined],
  ["expired, then stale", undefined, MAX],
  ["expired, then stale for a minute", undefined, { expire: 60 }],
  ["expired by a profile, then stale", { expire: 0 }, MAX],
])("%s: no instance serves the page, however late it learns that", async (_, first, second) => {
  await inVirtualTime(async (cluster) => {
    const one = await open(cluster, "one");
    const [near, cut] = [await open(cluster, "near"), await open(cluster, "cut")];
    const tags = Array.from({ length: 40 }, (_tag, i) => `tag ${i}`);
    cluster.partition(["one", "near"], ["cut"]);
    await one.shared.update(tags, first);
    await one.shared.update(tags, second);
    expect(cut.told).toEqual([]);
    cluster.repair();
    const late = await open(cluster, "late");
    await cluster.until(() => cut.node.map("next tags").size === 80);
    for (const instance of [near, cut, late]) {
      expect(tags.filter((tag) => instance.page(tag) !== "expired")).toEqual([]);
    }
  });
});

test("an instance that starts gives a stale page no new deadline", async () => {
  await inVirtualTime(async (cluster) => {
    const one = await open(cluster, "one");
    await one.shared.update(["soon"], { expire: 5 });
    await one.shared.update(["some day"], MAX);
    expect(one.page("soon")).toBe("stale");
    await cluster.sleep("6s");
    const late = await open(cluster, "late");
    const pages = ["soon", "some day", "never"].map((tag) => late.page(tag));
    expect(pages).toEqual(["expired", "stale", "fresh"]);
  });
});

test("a process that revalidates and ends before it has met the others is heard", async () => {
  await inVirtualTime(async (cluster) => {
    const one = await open(cluster, "one");
    const script = new Instance(cluster, await cluster.launch({ name: "script", seeds: ["one"] }));
    expect(script.node.members()).toHaveLength(1);
    await Promise.all([script.shared.update(["price"]), script.node.close()]);
    expect(one.page("price")).toBe("expired");
  });
});

test("what Next.js has revalidated before it had the handler reaches the others, once", async () => {
  await inVirtualTime(async (cluster) => {
    const one = await open(cluster, "one");
    await one.shared.update(["known"]);
    const now = cluster.wallMs();
    const manifest = new Map<string, TagTimes>([
      ["price", { expired: now }],
      ["stock", { stale: now }],
    ]);
    await open(cluster, "two", manifest);
    await open(cluster, "second handler", manifest);
    await cluster.sleep("5s");
    expect(one.told.toSorted()).toEqual(["known", "price", "stock: undefined s more"]);
  });
});

async function openWith(database: VirtualDatabase, cluster: VirtualCluster, name: string) {
  const instance = new Instance(cluster, await cluster.launch({ name, database }));
  await instance.shared.ready();
  return instance;
}

test("with a database, revalidations survive a crash of all instances", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    // This node keeps the tags in memory although it has the database.
    const plain = (await cluster.launch({ name: "old", database })).map("next tags");
    const key = createHash("sha256").update("expired before").digest("base64url");
    await plain.set(key, { id: "1", tag: "before" });
    const one = await openWith(database, cluster, "one");
    const two = await openWith(database, cluster, "two");
    await cluster.sleep("2s");
    await one.shared.update(["price"]);
    expect(two.told).toEqual(["before", "price"]);
    expect(plain.size).toBe(2);
    await cluster.sleep("10s");
    expect([one.told, two.told]).toEqual([two.told, ["before", "price"]]);
    await Promise.all(["old", "one", "two"].map((name) => cluster.kill(name)));
    const next = await openWith(database, cluster, "next");
    expect(["before", "price"].map((tag) => next.page(tag))).toEqual(["expired", "expired"]);
    expect([one, two, next].map((it) => it.hasStoredPages)).toEqual([true, true, true]);
  });
});

test("without a database, no instance trusts its stored pages after a full restart", async () => {
  await inVirtualTime(async (cluster) => {
    await (await open(cluster, "one")).shared.update(["price"]);
    await cluster.kill("one");
    const again = new Instance(cluster, await cluster.restart("one"));
    await again.shared.ready();
    const late = await open(cluster, "late");
    expect([again, late]).toMatchObject([
      { told: [], hasStoredPages: false },
      { told: [], hasStoredPages: false },
    ]);
  });
});

test.for(["isDown", "isPaused"] as const)(
  "an instance starts in a database outage without its stored pages, and catches up: %s",
  async (fault) => {
    using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    await inVirtualTime(async (cluster) => {
      const database = new VirtualDatabase(cluster);
      const one = await openWith(database, cluster, "one");
      await one.shared.update(["price"]);
      database[fault] = true;
      const node = await cluster.launch({ name: "two", database });
      const startedMs = cluster.wallMs();
      const two = new Instance(cluster, node, new Map([["early", { expired: startedMs }]]));
      await two.shared.ready();
      expect([cluster.wallMs() - startedMs, two.hasStoredPages]).toEqual([5000, false]);
      await cluster.sleep("1m");
      database.mend();
      await cluster.until(() => two.page("price") === "expired" && one.page("early") === "expired");
      await one.shared.update(["stock"]);
      await cluster.until(() => two.page("stock") === "expired");
    });
  },
);

test("a revalidation in a database outage rejects, and reaches the others afterwards", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const one = await openWith(database, cluster, "one");
    const two = await openWith(database, cluster, "two");
    database.isDown = true;
    await expect(one.shared.update(["price"])).rejects.toMatchObject({ code: "ERR_DATABASE" });
    await cluster.sleep("1m");
    database.isDown = false;
    await cluster.sleep("20s");
    expect([one.told, two.told]).toEqual([["price"], ["price"]]);
  });
});

test("the entries of the map have the format that the previous release reads", async () => {
  await inVirtualTime(async (cluster) => {
    const one = await open(cluster, "one");
    const old = await cluster.launch({ name: "old", seeds: ["one"] });
    const map = old.map("next tags");
    await map.ready();
    await one.shared.update(["price"], MAX);
    const key = createHash("sha256").update("stale price").digest("base64url");
    expect([...map]).toEqual([[key, { id: expect.any(String), tag: "price", durations: MAX }]]);
  });
});

test("tags of any length, and many at once, beside a member without Next.js", async () => {
  await inVirtualTime(async (cluster) => {
    const one = await open(cluster, "one");
    await cluster.launch({ name: "other", seeds: ["one"] });
    const two = await open(cluster, "two");
    const tags = Array.from({ length: 100 }, (_, i) => `_N_T_/${"é".repeat(1024)}/${i}`);
    await two.shared.update(tags);
    expect(one.told.toSorted()).toEqual(tags.toSorted());
  });
});
