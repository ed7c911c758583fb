/** Calls that wait, and callers that do not want to wait any more. */
import { expect, test } from "vitest";
import type { AbortOptions } from "../../core/kernel/index.ts";
import type { HearsayNode } from "../node.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

const BYTES = new Uint8Array(1);

const CALLS: Record<string, (node: HearsayNode, options: AbortOptions) => Promise<unknown>> = {
  join: (node, options) => node.join("b", options),
  ping: (node, options) => node.ping("b", options),
  forceLeave: (node, options) => node.forceLeave("b", options),
  setTags: (node, options) => node.setTags({ seen: "yes" }, options),
  setMetadata: (node, options) => node.setMetadata(1, options),
  send: (node, options) => node.send("b", BYTES, { reliable: true, ...options }),
  requestTo: (node, options) => node.requestTo("b", "never", 1, options),
  examine: (node, options) => node.examine(options),
  publish: (node, options) => node.topic("news").publish(1, options),
  set: (node, options) => node.map("flags").set("x", 1, { copies: 1, ...options }),
  update: (node, options) => node.map("flags", { policy: "all" }).update("x", () => 1, options),
  add: (node, options) => node.map<number>("flags", { policy: "all" }).add("y", 1, options),
};

test.each(Object.entries(CALLS))("%s does nothing if its signal is aborted", async (_, call) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    const received: unknown[] = [];
    b.on("message", (event) => received.push(event));
    b.topic("news").subscribe((message) => received.push(message));
    b.map("flags").watch((change) => received.push(change));
    b.on("update", (event) => received.push(event));
    await b.topic("news").ready();
    const signal = AbortSignal.abort(new Error("enough"));
    await expect(call(a, { signal })).rejects.toThrow("enough");
    await expect(call(a, { signal: {} as never })).rejects.toMatchObject({ code: "ERR_OPTION" });
    await cluster.sleep("1s");
    expect(received).toEqual([]);
  });
});

test("a reliable message to a member that stands still is waited for until the signal", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"]);
    cluster.pause("b");
    const controller = new AbortController();
    const sent = a.send("b", BYTES, { reliable: true, signal: controller.signal });
    cluster.setTimeout(() => controller.abort(new Error("enough")), 100);
    const began = cluster.now();
    await expect(sent).rejects.toThrow("enough");
    expect(cluster.now() - began).toBe(100);
  });
});

test("a caller can give up waiting for a job and a node that take long to stop", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const node = await cluster.launch({ name: "a" });
    const hasEnded: string[] = [];
    const job = node.single("slow", async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await new Promise<void>((resolve) => void cluster.setTimeout(resolve, "5s"));
      hasEnded.push("job");
    });
    await cluster.until(() => job.isHere);
    for (const stop of [job.stop.bind(job), node.stop.bind(node)]) {
      const controller = new AbortController();
      const stopped = stop({ signal: controller.signal });
      cluster.setTimeout(() => controller.abort(new Error("enough")), 100);
      await expect(stopped).rejects.toThrow("enough");
    }
    expect(hasEnded).toEqual([]);
    await node.stop();
    expect(hasEnded).toEqual(["job"]);
  });
});
