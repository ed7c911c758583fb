import { runInNewContext } from "node:vm";
import { describe, expect, test, vi } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { LISTENERS } from "../../node/test/callbacks.ts";
import { callListener } from "./listener.ts";

const cause = new Error("the listener failed");
const throws = (): never => {
  throw cause;
};

describe.each(Object.entries({ throws, rejects: async () => throws() }))(
  "a listener that %s",
  (_, listener) => {
    test.each(Object.entries(LISTENERS))("is reported: %s", async (_kind, trigger) => {
      const cluster = new VirtualCluster({ seed: 1 });
      const [node, peer] = await cluster.form(["a", "b"]);
      const codes = new Set<string>();
      node.on("trouble", ({ error }) => error.cause === cause && codes.add(error.code));
      await cluster.run(() => trigger(node, listener, peer));
      await cluster.until(() => codes.size > 0);
      expect([...codes]).toEqual(["ERR_HANDLER"]);
    });

    test("at a trouble event is reported to the host, and not to itself", async () => {
      const cluster = new VirtualCluster({ seed: 1 });
      const [node] = await cluster.form(["a"]);
      const onTrouble = vi.fn<() => unknown>(listener);
      node.on("trouble", onTrouble);
      const run = cluster.run(async () => {
        await cluster.sleep(1);
        node.dispatchEvent({ type: "trouble", error: new Error("first") });
        await cluster.sleep(1);
      });
      await expect(run).rejects.toBe(cause);
      expect(onTrouble).toHaveBeenCalledOnce();
    });
  },
);

test("a rejection from another realm is reported", async () => {
  const listener = () => runInNewContext("Promise.reject(1)");
  expect(await new Promise((report) => callListener(listener, undefined, report))).toBe(1);
});
