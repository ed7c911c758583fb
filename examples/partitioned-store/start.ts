// A partitioned store on five processes. One of them is killed, and gets its hints after a restart.
import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import type { Entry } from "hearsay/anti-entropy";
import { openStore, tenants } from "./store.ts";

process.on("disconnect", () => process.exit());

// The first letter of a name is the node's zone. This process is a1, and starts the others.
const [name = "a1", ...seeds] = process.argv.slice(2);
const node = createNode({ name, bind: "127.0.0.1:0", seeds, tags: { zone: name[0] }, tenants });
await node.start();
const store = await openStore(node);
node.handle("hints", () => store.hints.size);

if (name === "a1") {
  const start = (other: string) =>
    fork(import.meta.filename, [other, node.address]).on("exit", (code) => code && process.exit(1));
  // A process that is still starting refuses requests, so an error counts as "not yet".
  const until = async (isDone: () => unknown) => {
    while (!(await Promise.try(isDone).catch(() => false))) await sleep(50);
  };
  const countHints = async () => {
    const counts = ["a2", "b1", "b2"].map((other) => node.requestTo<number>(other, "hints", null));
    return (await Promise.all(counts)).reduce((sum, count) => sum + count, store.hints.size);
  };
  const [c1] = ["c1", "a2", "b1", "b2"].map(start);
  await until(async () => store.ring.members.length === 5 && (await countHints()) === 0);
  const list = () => store.listOf("cart");
  console.log(`the replicas of cart are ${list().map((replica) => replica.name)}`);

  c1.kill("SIGKILL");
  await until(() => list().some(({ isLive }) => !isLive));
  console.log(`killed c1; its stand-in is ${list().find(({ isLive }) => !isLive)?.standIn}`);
  await store.put("cart", "tea");
  await until(async () => (await countHints()) === 1);
  console.log(`wrote and read ${await store.get("cart")}; the stand-in keeps a hint`);

  start("c1");
  await until(async () => (await countHints()) === 0);
  const entry = await node.requestTo<Entry<string>>("c1", "get", "cart");
  console.log(`restarted c1, which has ${entry.value}; no hint is left`);
  const load = () => [store.load.sum, store.load.count].map((value = 0) => Math.round(value));
  await until(() => load()[0] === 3 && load()[1] === 5);
  console.log("load: %d entries on %d nodes", ...load());
  process.exit();
}
