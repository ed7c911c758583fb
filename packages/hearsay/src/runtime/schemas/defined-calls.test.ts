import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { defineRequest } from "./definitions.ts";

test("a stream of a definition without schemas takes any value, and leaving its loop cancels it", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const count = defineRequest<number, number>("count");
  let hasEnded = false;
  b.handle(count, async function* (from) {
    try {
      for (let i = from; ; i++) yield await cluster.sleep(100).then(() => i);
    } finally {
      hasEnded = true;
    }
  });
  const parts: number[] = [];
  await cluster.run(async () => {
    for await (const part of a.streamFrom("b", count, 5)) if (parts.push(part) === 2) break;
    await cluster.until(() => hasEnded);
  });
  expect(parts).toEqual([5, 6]);
});
