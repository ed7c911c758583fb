/** `ERR_NO_OWNER` is a `RequestError`, like the other failures of a request. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";
import { RequestError } from "../api/request-error.ts";

test("on the losing side of a partition, only a retried request may have run", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b", "c"], {}, (node) => {
      troublesOf(node);
      node.ring("work", { policy: "majority" });
      node.handle("work", () => new Promise(() => {}));
    });
    await cluster.sleep("10s");
    const key = [..."0123456789"].find((one) => a.ring("work").owner(one) === "b")!;
    const failure = (): Promise<unknown> =>
      a
        .request("work", key, null, { retry: true, timeoutMs: 60_000 })
        .catch((error: unknown) => error);
    const retried = failure();
    await cluster.sleep(100);
    cluster.partition(["a"], ["b", "c"]);
    const refusal = { code: "ERR_NO_OWNER", received: "minority" };
    expect(await retried).toMatchObject({ ...refusal, member: "b", mayHaveRun: true });
    const unsent = await failure();
    expect(unsent).toBeInstanceOf(RequestError);
    expect(unsent).toMatchObject({ ...refusal, member: undefined, mayHaveRun: false });
  });
});
