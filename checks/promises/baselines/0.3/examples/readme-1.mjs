import { createNode } from "hearsay";

const node = createNode();
node.on("join", ({ member }) => console.log(`${member.name} joined`));
await node.start();

const flags = node.map("flags");
flags.watch(({ key, value }) => console.log(`${key} is ${value}`));
await flags.set("checkout", "new", { copies: "all" }); // resolves when all instances have it

await node.close();
