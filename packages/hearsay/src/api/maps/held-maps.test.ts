/** A node with `holdAll` that has as many maps as it may have. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { MAX_MAPS } from "./maps.ts";

test("a held map gives way to a new one when no replica has mentioned it for a minute", async () => {
  const cluster = new VirtualCluster();
  const keeper = await cluster.launch({ name: "keeper", maps: { holdAll: true } });
  for (let i = 2; i < MAX_MAPS; i++) keeper.map(`own ${i}`);
  const a = await cluster.launch({ name: "a", seeds: ["keeper"] });
  const held = () => keeper.maps().flatMap(({ name }) => (name.startsWith("own") ? [] : name));
  await cluster.run(async () => {
    for (const name of ["busy", "idle"]) await a.map(name).set("k", 1, { copies: 1 });
    await cluster.sleep("3s");
    await a.map("idle").close();
    await a.map("new").set("k", 1);
  });
  await cluster.sleep("50s");
  expect(held().toSorted()).toEqual(["busy", "idle"]);
  await cluster.sleep("15s");
  expect(held().toSorted()).toEqual(["busy", "new"]);
  expect(keeper.map("new").get("k")).toBe(1);
});
