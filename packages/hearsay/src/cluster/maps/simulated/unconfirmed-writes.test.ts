/** A write with `copies: "all"` says which replicas have not confirmed it. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const ALL = { copies: "all" } as const;
const STRICT = { copies: "all", strict: true } as const;

function play(
  count: number,
  tell: (cluster: VirtualCluster, writer: HearsayNode) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const nodes = await cluster.form([
      "writer",
      ...Array.from({ length: count }, (_, i) => `n${i}`),
    ]);
    for (const node of nodes) node.on("trouble", () => {});
    await Promise.all(
      nodes.flatMap((node) =>
        [node.map("m"), node.set("s"), node.counter("c")].map((one) => one.ready()),
      ),
    );
    await tell(cluster, nodes[0]);
  });
}

test.each([0, 2])("every kind of write counts its %i copies", (copies) =>
  play(copies, async (_, writer) => {
    const results = await Promise.all([
      writer.map("m").set("k", 1, STRICT),
      writer.map("m").delete("k", ALL),
      writer.set("s").add("e", ALL),
      writer.set("s").delete("e", ALL),
      writer.set("s").delete("missing", ALL),
      writer.counter("c").add(1, ALL),
    ]);
    for (const result of results) expect(result).toEqual({ copies, unconfirmed: [] });
    await expect(writer.map("m").set("k", 1)).resolves.toBeUndefined();
  }),
);

test.each([4, 20])("paused replicas among %i are named, also behind relays", (count) =>
  play(count, async (cluster, writer) => {
    const unconfirmed = ["n0", "n1", "n3"];
    for (const name of unconfirmed) cluster.pause(name, 4000);
    expect(await writer.map("m").set("k", 1, ALL)).toEqual({ copies: count - 3, unconfirmed });
    const refusal = { code: "ERR_TIMEOUT", received: unconfirmed };
    await expect(writer.map("m").set("k", 2, STRICT)).rejects.toMatchObject(refusal);
    expect(cluster.node("n2").map("m").get("k")).toBe(2);
    await cluster.sleep("20s");
    expect(await writer.map("m").set("k", 3, STRICT)).toEqual({ copies: count, unconfirmed: [] });
  }),
);

test("an isolated node names the other replicas, also after it has declared them dead", () =>
  play(2, async (cluster, writer) => {
    await writer.set("s").add("e", ALL);
    cluster.partition(["writer"], ["n0", "n1"]);
    for (const wait of ["0s", "1m"] as const) {
      await cluster.sleep(wait);
      expect(await writer.map("m").set("k", 1, ALL)).toEqual({
        copies: 0,
        unconfirmed: ["n0", "n1"],
      });
      // The second deletion changes nothing here.
      await expect(writer.set("s").delete("e", STRICT)).rejects.toMatchObject({
        code: "ERR_TIMEOUT",
      });
    }
  }));

test("a replica that has left, or has crashed while another one confirms, is not named", () =>
  play(2, async (cluster, writer) => {
    await cluster.node("n0").close();
    const late = await cluster.launch({ name: "late", seeds: ["writer"] });
    await late.map("m").ready();
    await cluster.kill("n1");
    await cluster.sleep("1m");
    expect(await writer.map("m").set("k", 1, STRICT)).toEqual({ copies: 1, unconfirmed: [] });
  }));

test("`strict` needs copies: all", () =>
  play(0, async (_, writer) => {
    await expect(writer.map("m").set("k", 1, { strict: true })).rejects.toMatchObject({
      code: "ERR_OPTION",
    });
    expect(writer.map("m").has("k")).toBe(false);
  }));
