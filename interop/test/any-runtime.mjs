// One node of runtimes.test.ts. It says "all done" when requests, topics and maps have worked with so many members,
// and "survived" when one member has crashed and all other members still answer.
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";

const count = Number(process.argv[2]);
// No connection may fall back to the old format, so each pair of runtimes proves the handshake.
const node = createNode({ requireHandshake: true });
const [answered, received] = [new Set(), new Set()];
node.handle("name", () => node.name);
node.on("trouble", ({ error }) => console.log(error.code, error.message));
await node.start();
console.log(node.describe());
const [topic, map] = [node.topic("names"), node.map("names")];
topic.subscribe(({ value }) => void received.add(value));
await map.set(node.name, "x".repeat(5000));
while (Math.min(answered.size, received.size, map.size) < count) {
  await topic.publish(node.name);
  for (const { name } of node.members()) {
    await node.requestTo(name, "name").then((answer) => answered.add(answer), console.log);
  }
  await sleep(500);
}
await topic.publish(node.name);
console.log("all done");

const living = () => node.members().filter(({ state }) => state === "alive" || state === "suspect");
while (living().length >= count) await sleep(100);
const answers = await Promise.all(living().map(({ name }) => node.requestTo(name, "name")));
console.log(answers.length === count - 1 ? "survived" : `only ${answers.length} members answer`);
