/** A broker that emits right after its start. */
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { ServiceBroker } from "moleculer";
import type { Context, Middleware } from "moleculer";
import { expect, test, vi } from "vitest";
import { createTransporter } from "../entry/moleculer.ts";
import { PROCESS } from "../node/platform.ts";
import { startOnLoopback } from "../test/cluster.ts";

test("a broker starts only when it knows the services of a slow one, so an event before its stop arrives", async () => {
  const nodes: HearsayNode[] = [];
  const received: unknown[] = [];
  /** Longer than moleculer itself waits for the services of others. */
  const slowly = {
    transporterReceive: (next: (...args: unknown[]) => unknown) => {
      return async (...args: unknown[]) => {
        // Real time: the length of a fault.
        await new Promise<void>((resolve) => PROCESS.setTimeout(resolve, 1000));
        return next(...args);
      };
    },
  };
  const node = await startOnLoopback("worker", nodes);
  const worker = new ServiceBroker({
    nodeID: "worker",
    transporter: createTransporter(node),
    // moleculer declares that this hook returns nothing, but it must return a function.
    middlewares: [slowly as unknown as Middleware],
    logger: false,
  });
  const news = (ctx: Context): void => {
    received.push(ctx.params);
    throw new Error("a mistake of the application");
  };
  worker.createService({ name: "worker", events: { news } });
  await worker.start();
  // Only its answer to the question of the script counts, and not its own greeting.
  const { discoverer } = worker.registry as unknown as {
    discoverer: { sendLocalNodeInfo(): Promise<void> };
  };
  vi.spyOn(discoverer, "sendLocalNodeInfo").mockResolvedValueOnce();

  const own = createNode({ name: "script", bind: "127.0.0.1:0", seeds: [node.address] });
  await own.start();
  const transporter = createTransporter(own);
  const script = new ServiceBroker({ nodeID: "script", transporter, logger: false });
  await script.start();
  for (const i of [1, 2, 3]) void script.emit("news", i);
  await transporter.close();
  await expect.poll(() => received).toEqual([1, 2, 3]);
  await Promise.all([script.stop(), worker.stop()]);
  await Promise.all([own.close(), node.close()]);
});

test.each([{ keys: "a" }, { key: 7 }, null])("the options %j are refused", (options) => {
  expect(() => createTransporter(undefined, options as never)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION" }),
  );
});
