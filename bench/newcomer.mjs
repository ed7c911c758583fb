/**
 * How long a node that joins takes until it has a large map, whose keys were each written several times.
 *
 *     npm run build && node bench/newcomer.mjs [keys=100000] [--bytes 100] [--writes 10] [--rounds 3]
 *
 * One process has written the map. Others join it, one after the other: the time is from the start of the node until `ready()` resolves.
 * CPU is that of both processes.
 * @module
 */
import { fileURLToPath } from "node:url";
import { bytesEncoding, createNode } from "hearsay";
import { Child, isChild, option, serve } from "./children.mjs";
import { printMachine, spread, table } from "./measure.mjs";

const cpu = () => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

async function lead(args) {
  const bytes = Number(option(args, "bytes", 100));
  const writes = Number(option(args, "writes", 10));
  const rounds = Number(option(args, "rounds", 3));
  const [keys = 100_000] = args.map(Number);
  printMachine();
  const { node, map } = await open([]);
  const value = Buffer.alloc(bytes, 1);
  for (let i = 0; i < keys * writes; i++) await map.set(`key ${i % keys}`, value);
  const runs = [];
  for (let i = 0; i < rounds; i++) {
    const newcomer = new Child(fileURLToPath(import.meta.url));
    const before = cpu();
    const run = await newcomer.ask({ type: "join", seeds: [node.address] });
    newcomer.end();
    if (run.size !== keys) throw new Error(`a newcomer is ready with ${run.size} of ${keys} keys`);
    runs.push({ ms: run.ms, cpu: run.cpu + cpu() - before });
  }
  const figures = ["ms", "cpu"].map((figure) => spread(runs.map((run) => run[figure])));
  table(["keys", "ms until ready", "CPU, ms"], [[`${keys}`, ...figures]]);
  await node.stop();
}

async function open(seeds) {
  const node = createNode({ name: `n${process.pid}`, bind: "127.0.0.1:0", seeds });
  await node.start();
  const map = node.map("bench", { encoding: bytesEncoding });
  await map.ready();
  return { node, map };
}

const answers = {
  async join({ seeds }) {
    const [startedAt, before] = [performance.now(), cpu()];
    const { map } = await open(seeds);
    return { ms: performance.now() - startedAt, cpu: cpu() - before, size: map.size };
  },
};

if (isChild()) serve(answers);
else await lead(process.argv.slice(2));
