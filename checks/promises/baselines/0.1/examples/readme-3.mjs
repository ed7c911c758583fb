import { createNode } from "hearsay";

const options = { bind: "127.0.0.1:0", preset: "local" };
const web = createNode({ ...options, name: "web" });
await web.start();
const worker = createNode({ ...options, name: "worker", seeds: [web.address] });
const load = web.aggregate("load", () => 0.25);
worker.aggregate("load", () => 0.75);
await worker.start();

const [flags, copy] = [web.map("flags"), worker.map("flags")];
await flags.set("checkout", "new", { copies: 1 }); // resolves when another node has it
console.log(copy.get("checkout")); // new

const heard = new Promise((resolve) => web.state.watch(resolve, { key: "zone" }));
worker.state.set("zone", "eu-1");
const { member, value } = await heard;
console.log(`${member} is in ${value}`); // worker is in eu-1

const { mean, max } = await load.next(); // after some seconds, at every node
console.log(mean.toFixed(2), max); // 0.50 0.75

await Promise.all([web.stop(), worker.stop()]);
