import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("onAck names each member once, also those that have confirmed before", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  cluster.pause(b, 200);
  const query = a.serf.reach();
  await cluster.until(() => query.acks.length === 1);
  const acks: string[] = [];
  query.onAck((from) => acks.push(from));
  expect([acks, query.isOver]).toEqual([["a"], false]);
  await cluster.run(() => query.all());
  expect([acks, query.isOver]).toEqual([["a", "b"], true]);
});

test("a node knows the coordinate of a member that it has probed, if it keeps any", async () => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a", "b"], { serf: { coordinates: true } });
  await cluster.sleep("5s");
  expect(a.serf.coordinateOf("b")?.height).toBeGreaterThan(0);
  expect(a.serf.coordinateOf("nobody")).toBeUndefined();
  const c = await cluster.launch({ name: "c", serf: { coordinates: false } });
  expect(() => c.serf.coordinateOf("c")).toThrow("serf: { coordinates: true }");
});
