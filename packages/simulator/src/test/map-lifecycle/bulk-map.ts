/**
 * The last scene of a history with a slow line: a second, large map crosses the line.
 * @module
 */
import type { HearsayNode } from "../../../../hearsay/src/node/node.ts";
import { around } from "../../network/place.ts";
import type { VirtualCluster } from "../../programs/index.ts";
import { bulkFor, measureTransfer } from "../line-transfer.ts";
import type { LineTransfer } from "../line-transfer.ts";
import type { PlantedMapBug } from "./instance.ts";
import type { MachineLine } from "./plan.ts";

/** Longer than the detection of a partition, so that only repair can deliver the writes. */
const PARTITION_MS = 40_000;

/** @param slow the node that has the line */
export async function transferBulkMap(
  cluster: VirtualCluster,
  line: MachineLine,
  [slow, other]: readonly [slow: HearsayNode, other: HearsayNode],
  plant: PlantedMapBug | undefined,
): Promise<LineTransfer> {
  const { count, bytes } = bulkFor(line);
  const open = (node: HearsayNode) => {
    const map = node.map<string>("bulk");
    plant?.(map as never, node.name);
    return map;
  };
  const [writer, reader] = line.transfer === "hand-over" ? [slow, other] : [other, slow];
  const source = open(writer);
  let target = line.transfer === "first copy" ? undefined : open(reader);
  const fill = async (): Promise<void> => {
    for (let i = 0; i < count; i++) await source.set(`k${i}`, "x".repeat(bytes));
  };
  await Promise.all([source.ready(), target?.ready()]);
  cluster.links.setLatency(line.latencyMs, around(slow.name));
  await cluster.sleep("3s");
  if (line.transfer === "repair") {
    cluster.links.isolate([slow.name]);
    await cluster.sleep(PARTITION_MS);
  }
  const what = `the ${line.transfer} on the line of ${slow.name}`;
  // A closing replica also gives the map to a spare.
  const receivers = line.transfer === "hand-over" ? Math.min(2, cluster.nodes.length - 1) : 1;
  return measureTransfer(
    cluster,
    slow,
    { what, payloadBytes: count * bytes, receivers },
    async () => {
      await fill();
      if (line.transfer === "repair") {
        cluster.links.repair();
        await cluster.until(() => target?.size !== 0, { within: "3m" });
      }
      if (line.transfer === "hand-over") void source.close();
      const map = (target ??= open(reader));
      return () => map.size === count;
    },
  );
}
