/**
 * The stored sample of vote files with epochs and successors. It has two disks: `a` counted to 1 and closed the map; `b` continued to
 * 31 and stored a token; then both crashed.
 */
import { readFileSync } from "node:fs";
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";

const sample: Record<string, Record<string, string>> = JSON.parse(
  readFileSync(new URL("snapshots/continued-votes.json", import.meta.url), "utf8"),
);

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
