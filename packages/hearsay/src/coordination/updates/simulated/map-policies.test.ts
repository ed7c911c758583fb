/** Maps with a policy of their own. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";

const MAJORITY = { policy: "majority" } as const;

test("a map that is open gets a policy once, and then the minority reports its halt", async () => {
  const cluster = new VirtualCluster();
  const [a, b, c] = await cluster.form(["a", "b", "c"], {}, (node) => node.map("stock"));
  for (const node of [a, b, c]) node.map("stock", MAJORITY);
  expect(() => a.map("stock", { policy: "oldest" })).toThrow(
    "majority, with which the map was opened",
  );
  const troubles = troublesOf(c);
  await cluster.sleep("5s");
  expect(await cluster.run(() => c.map<number>("stock").add("nails", 3))).toBe(3);
  cluster.partition([a, b], [c]);
  await cluster.until(() => troubles.some((one) => one.startsWith("ERR_HALTED")));
  expect(troubles).toContainEqual(
    expect.stringMatching(
      /^ERR_HALTED: updates of map "stock" have been unavailable on this node for \d+ s: .*a, b/u,
    ),
  );
});

test("an addition to a text fails, and leaves the text", async () => {
  const cluster = new VirtualCluster();
  const stock = (await cluster.launch({ name: "a" })).map<number>("stock", MAJORITY);
  await cluster.run(async () => {
    await stock.update("nails", () => "many" as never);
    await expect(stock.add("nails")).rejects.toMatchObject({ code: "ERR_HANDLER" });
    expect(await stock.latest("nails")).toBe("many");
  });
});
