// Presence lists who is online, and on which instance.
// A user with two tabs is listed once, and a node's entries are removed when the node closes.
import { createNode, type PresenceDiff } from "hearsay";

const [a, b, c] = ["a", "b", "c"].map((name) => createNode({ name, bind: "127.0.0.1:0" }));
for (const node of [a, b, c]) await node.start();
for (const node of [b, c]) await node.join(a.address);

b.presence<string>("lobby").track("ann", "at b");
c.presence<string>("lobby").track("ann", "at c");
c.presence<string>("lobby").track("bob", "at c");

const lobby = a.presence<string>("lobby");
const show = () => console.log(lobby.list().map(({ key, metas }) => `${key} ${metas.join(", ")}`));
await lobby.ready();
show();

const left = new Promise<PresenceDiff<string>>((resolve) => lobby.watch(resolve));
await c.close();
console.log(`${(await left).leaves[0].key} has left`);
show();

await Promise.all([a.close(), b.close()]);
