/**
 * The first scene of a history with slow lines: bulk data crosses the line of a new node. No fault
 * has occurred yet, so all bytes on the line belong to that data.
 * @module
 */
import { around } from "../../network/place.ts";
import type { VirtualCluster } from "../../programs/index.ts";
import { bulkFor, measureTransfer } from "../line-transfer.ts";
import type { LineTransfer } from "../line-transfer.ts";
import type { GossipInstance } from "./instance.ts";
import type { GossipPlan, PlannedLine } from "./plan.ts";

/** Plumtree floods its first messages, until the tree has formed. */
const FIRST_MESSAGES = 5;

interface LineStage {
  readonly cluster: VirtualCluster;
  readonly plan: GossipPlan;
  readonly source: GossipInstance;
  /** Starts the node that gets the line. */
  join(): Promise<GossipInstance>;
  readonly peers: number;
}

export async function transferOverLine(
  { cluster, plan, source, peers, join }: LineStage,
  line: PlannedLine,
): Promise<LineTransfer> {
  const { count, bytes } = bulkFor(line);
  const fill = async (): Promise<void> => {
    for (let i = 0; i < count; i++) await source.state?.keep(0, Infinity, bytes);
  };
  if (line.transfer === "first copy") {
    await fill();
    await cluster.sleep("5s");
  }
  const slow = await join();
  const { name, receipts } = slow.run;
  cluster.links.setLine(name, line.bitsPerSecond);
  cluster.links.setLatency(line.latencyMs, around(name));
  if (line.transfer === "writes") slow.state?.load();
  if (line.transfer !== "first copy") {
    await cluster.until(() => slow.run.readyMs < Infinity, { within: "3m" });
    await cluster.sleep("5s");
  }
  for (let i = 0; i < FIRST_MESSAGES && line.transfer === "topic"; i++) {
    await source.publishMessages(1);
    await cluster.sleep("1s");
  }
  const what = `the ${line.transfer} on the line of ${name}`;
  const transfer = await measureTransfer(
    cluster,
    slow,
    { what, payloadBytes: count * bytes, receivers: peers },
    async () => {
      if (line.transfer === "topic") {
        void source.publishMessages(count, bytes);
        return () => receipts.filter((receipt) => receipt.bytes === bytes).length === count;
      }
      if (line.transfer === "writes") await fill();
      slow.state?.load();
      return () => slow.state?.countKeys(bytes) === count;
    },
  );
  cluster.links.setLine(name, undefined);
  cluster.links.setLatency(plan.latencyMs);
  return transfer;
}
