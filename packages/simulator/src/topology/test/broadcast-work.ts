/**
 * Prints the work of `simulateBroadcast` in complete graphs: the blocks of code that V8 has executed,
 * which is the same number on every machine, and the heap that a node takes.
 *
 *     node --expose-gc broadcast-work.ts NODES...
 * @module
 */
import { Session } from "node:inspector/promises";
import type { BroadcastSimulation } from "../simulate-broadcast.ts";

// Only code that is loaded later is counted in blocks.
const session = new Session();
session.connect();
await session.post("Profiler.enable");
await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
const { branchesOf, DirectMail, Repaired, RumorMongering, SpanningTree } =
  await import("../../../../hearsay/src/entry/broadcast.ts");
const { simulateBroadcast } = await import("../simulate-broadcast.ts");

type Protocol = BroadcastSimulation["protocol"];

const protocolsAmong = (nodes: number): Record<string, Protocol> => ({
  rumor: (context) => new RumorMongering({ ...context, config: { direction: "pushpull" } }),
  mail: (context) => new Repaired(new DirectMail(context), { sampler: context.sampler }),
  tree: (context) => {
    const branches = branchesOf(context.index, nodes, 3).map(context.peerOf);
    return new SpanningTree({ ...context, branches });
  },
});

async function takeBlocks(): Promise<number> {
  const { result } = await session.post("Profiler.takePreciseCoverage");
  const own = result.filter(({ url }) => url.endsWith(".ts"));
  const ranges = own.flatMap(({ functions }) => functions.flatMap((one) => one.ranges));
  return ranges.reduce((sum, { count }) => sum + count, 0);
}

function heapBytes(): number {
  gc?.();
  return process.memoryUsage().heapUsed;
}

for (const nodes of process.argv.slice(2).map(Number)) {
  const all = Array.from({ length: nodes }, (_, index) => index);
  const groups = [all.slice(0, nodes / 2), all.slice(nodes / 2)];
  for (const [name, make] of Object.entries(protocolsAmong(nodes))) {
    const before = heapBytes();
    let bytes = 0;
    await takeBlocks();
    const { messages } = simulateBroadcast({
      topology: nodes,
      protocol: (context) => {
        if (context.index === nodes - 1) bytes = (heapBytes() - before) / nodes;
        return make(context);
      },
      network: { loss: 0.1 },
      partitions: [{ groups, untilRound: 1 }],
      rounds: 3,
    });
    const blocks = (await takeBlocks()) / (nodes + messages);
    console.log(JSON.stringify({ name, nodes, blocks, bytes }));
  }
}
