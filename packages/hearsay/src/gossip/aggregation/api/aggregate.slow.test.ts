import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("sum and variance are those of the latest result, and a handler ends with its subscription", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const load = a.aggregate("load", () => 2);
  b.aggregate("load", () => 6);
  expect([load.sum, load.variance]).toEqual([undefined, undefined]);
  let results = 0;
  const unsubscribe = load.subscribe(() => results++);
  await cluster.until(() => results === 2);
  expect([load.sum, load.variance]).toEqual([expect.closeTo(8), expect.closeTo(4)]);
  unsubscribe();
  await cluster.run(() => load.next());
  expect(results).toBe(2);
});
