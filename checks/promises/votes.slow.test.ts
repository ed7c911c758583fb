/** The stored samples of vote files with updates of maps. Each has the disks of several nodes. */
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { jsonSample } from "./samples.mjs";

/** `a` counted to 1 and closed the map; `b` continued to 31 and stored a token; then both crashed. */
const sample: Record<string, Record<string, string>> = jsonSample("votes/epochs.json");

function diskOf(name: string) {
  const files = new Map(
    Object.entries(sample[name]!).map(([file, text]) => [file, Buffer.from(text, "base64")]),
  );
  return {
    isExclusive: true,
    maps: async () => [...files.keys()],
    read: async (file: string) => files.get(file),
    write: async (file: string, pieces: Iterable<Uint8Array>) =>
      void files.set(file, Buffer.concat([...pieces])),
  };
}

test("the outdated replica waits for its successor, and the count and the token survive", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  const troubles: unknown[] = [];
  const open = async (name: string, seeds: string[]) => {
    const node = cluster.createNode({ name, seeds, maps: { snapshots: diskOf(name) } });
    node.on("trouble", ({ error }) => troubles.push((error as { code?: string }).code));
    await node.start();
    return node.map<number>("orders", { policy: "majority" });
  };
  await cluster.run(async () => {
    // The sample was written in the first two minutes of the same virtual clock.
    await cluster.sleep(120_000);
    const a = await open("a", []);
    await expect(a.add("number")).rejects.toMatchObject({ code: "ERR_TIMEOUT" });
    const b = await open("b", ["a"]);
    await b.ready();
    expect([await b.add("number"), await a.take("token")]).toEqual([32, 7]);
  });
  expect(troubles.filter((code) => code !== "ERR_HALTED")).toEqual([]);
});

// Three nodes stored two tokens, took one, and closed, within two seconds of the same virtual clock.
test("tokens survive in votes with the time of the last update", async () => {
  const disks: Record<string, Record<string, string>> = jsonSample("votes/update-times.json");
  const names = Object.keys(disks);
  const tokens = (node: HearsayNode) => node.map<string>("tokens", { policy: "majority" });
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    await cluster.sleep("2s");
    const start = async (name: string) => {
      const node = cluster.createNode({ name, seeds: names, maps: { snapshots: "data" } });
      const files = Object.entries(disks[name]!);
      cluster
        .disk(name)
        .replace(new Map(files.map(([file, text]) => [file, Buffer.from(text, "base64")])));
      await node.start();
      await tokens(node).ready();
    };
    await Promise.all(names.map(start));
    const map = tokens(cluster.node("a"));
    expect(await map.take("kept")).toBe("kept");
    expect([await map.take("kept"), await map.take("taken")]).toEqual([undefined, undefined]);
  });
});
