/** A node with default options in a process of its own, with a job and a cron task under the policy `majority`. */
import { evaluating, TestProcess } from "@hearsay/terminal/test/test-process";
import type { Deed } from "./runs-judge.ts";
import type { Within } from "./within.ts";

/** The cron task is due at each multiple of this, by the wall clock. */
export const TICK_MS = 500;

const PROGRAM = `
import { once } from "node:events";
import { createInterface } from "node:readline";
import { createCoordinator } from "@hearsay/adapters/node-cron";
import { createNode } from "hearsay";
const node = createNode({ secret: false, ...JSON.parse(process.argv[1]), tags: { role: "worker" } });
const now = () => Number(process.hrtime.bigint()) / 1e6;
const tell = (deed, at = now()) => process.stdout.write(JSON.stringify({ by: node.name, at, ...deed }) + "\\n");
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000);
node.on("fail", ({ member }) => tell({ type: "fail", about: member.name }));
await node.start();

const job = node.single("job", async ({ signal, token }) => {
  const work = () => {
    // The time comes first: a lease that lasts afterwards has lasted then.
    const at = now();
    const { halt } = node.rings().find(({ name }) => name === "job");
    if (!signal.aborted && halt === undefined) tell({ type: "work", token }, at);
  };
  tell({ type: "start", token });
  work();
  const timer = setInterval(work, 50);
  await once(signal, "abort");
  clearInterval(timer);
  tell({ type: "end", token });
}, { policy: "majority", tags: { role: "worker" } });

const cron = createCoordinator(node, { policy: "majority" });
let due = Math.ceil(Date.now() / ${TICK_MS});
let blocksInTask = false;
const tick = async (slot) => {
  if (!(await cron.shouldRun("task:" + slot))) return;
  tell({ type: "tick", about: String(slot) });
  if (blocksInTask) block();
  blocksInTask = false;
};
const ticker = setInterval(() => {
  // After a standstill it asks for all that it has missed.
  while (due * ${TICK_MS} <= Date.now()) void tick(due++);
  const rings = node.rings();
  const isWell = rings.every(({ halt, coordinator }) => halt === undefined && coordinator !== undefined);
  const voters = isWell ? Math.min(...rings.map((ring) => ring.voters.length)) : 0;
  tell({ type: "voters", about: String(voters) });
}, 100);

const end = async (how) => {
  clearInterval(ticker);
  await node[how]();
  process.stdout.write("", () => process.exit());
};
const orders = {
  leave: () => end("leave"),
  stop: () => end("stop"),
  "job.stop": () => job.stop(),
  "drop the tag": () => node.setTags({}),
  block,
  "block in the task": () => (blocksInTask = true),
};
createInterface({ input: process.stdin }).on("line", (line) => orders[line]()).on("close", () => process.exit());
`;

export type Order = "leave" | "stop" | "job.stop" | "drop the tag" | "block" | "block in the task";

export class WorkerProcess extends TestProcess {
  constructor(
    options: { readonly name: string; readonly bind: string; readonly seeds: readonly string[] },
    within: Within,
    hear: (deed: Deed) => void,
  ) {
    super(evaluating(PROGRAM, JSON.stringify(options)), {
      within,
      cwd: import.meta.dirname,
      showsErrors: true,
    });
    this.onLine((line) => hear(JSON.parse(line) as Deed));
  }

  order(order: Order): void {
    this.tell(order);
  }
}
