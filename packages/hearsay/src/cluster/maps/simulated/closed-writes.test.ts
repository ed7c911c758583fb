import { expect, test } from "vitest";
import { failureOf, simulate } from "../api/test/durable-cluster.ts";

test("closing a map ends the wait for copies only for the writes to that map", () =>
  simulate(async ({ cluster }) => {
    const node = await cluster.launch({ name: "a" });
    const maps = [node.map("closed"), node.map("open")] as const;
    const writes = maps.map((map) => failureOf(map.set("k", 1, { copies: 1, timeoutMs: 5000 })));
    await cluster.sleep(100);
    await maps[0].close();
    expect(await Promise.all(writes)).toMatchObject([
      { code: "ERR_STATE" },
      { code: "ERR_TIMEOUT" },
    ]);
  }));
