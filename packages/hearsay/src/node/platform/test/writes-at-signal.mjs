/** A node that writes, publishes and then gets SIGTERM. Its arguments are a seed and its traits. It needs a build. */
import { once } from "node:events";
import { createServer } from "node:http";
import { createNode } from "hearsay";
import { createGossip } from "hearsay/gossip";

const has = (trait) => process.argv.includes(trait);
const { exit } = process;
const node = (has("createGossip") ? createGossip : createNode)({
  name: "writer",
  bind: "127.0.0.1:0",
  secret: false,
  seeds: [process.argv[2]],
  ...(has("explicit") && { closeOnSignals: true }),
});
await node.start();
await node.ready();
const [notes, news] = [node.map("notes"), node.topic("news")];
await Promise.all([notes.ready(), news.ready()]);
const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
// The confirmation shows that the connection to the seed is open.
await notes.set("first", 0, { copies: 1 });

async function work() {
  for (let i = 0; i < 50; i++) await news.publish(i);
  for (let i = 0; i < 50; i++) await notes.set(`note ${i}`, i);
}

if (has("listener")) {
  process.on("SIGTERM", async () => {
    if (has("explicit")) return void server.close();
    if (has("stays")) return void console.log(process.exit === exit ? "signalled" : "replaced");
    await work();
    server.close(() => process.exit());
  });
} else await work();
process.kill(process.pid, "SIGTERM");
if (has("stays")) process.stdin.once("data", work);
