/** Today's code beside the real code of the previous version, with another cluster name. */
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

/** Runs the node "app" in the cluster "shop", and then the unnamed node "tool". */
async function start(old: "app" | "tool") {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      (options.name === old ? makeOld(options, ports as never) : undefined) as never,
  });
  const database = new VirtualDatabase(cluster);
  const troubles = new Set<string>();
  const open = async (name: string, options: object) => {
    const node = await cluster.launch({ name, database, ...options }, (each) => {
      each.on("trouble", ({ error }) =>
        troubles.add(`${name} ${(error as { code?: string }).code}`),
      );
    });
    return node.map<number>("flags", { durable: true });
  };
  const app = await cluster.run(() => open("app", { cluster: "shop" }));
  await cluster.run(() => app.ready());
  const tool = await cluster.run(() => open("tool", { seeds: ["app"] }));
  return { cluster, app, tool, troubles };
}

test.each(["app", "tool"] as const)(
  "an unnamed node refuses the map of a named member, and both report it (old: %s)",
  async (old) => {
    const { cluster, app, tool, troubles } = await start(old);
    await cluster.run(async () => {
      await expect(tool.ready()).rejects.toThrow('the cluster name "shop"');
      await app.add("k");
      await cluster.sleep("30s");
    });
    expect([[...tool], [...troubles].toSorted()]).toEqual([
      [],
      ["app ERR_OPTION", "tool ERR_OPTION"],
    ]);
  },
);
