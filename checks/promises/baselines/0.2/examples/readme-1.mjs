import { createNode } from "hearsay";

const ann = createNode({ name: "ann", bind: "127.0.0.1:0", preset: "local" });
ann.on("join", ({ member }) => console.log(`${member.name} joined`));
ann.on("fail", ({ member }) => console.log(`${member.name} is dead`));
await ann.start();

// Usually this is another process, on another machine.
const bob = createNode({ name: "bob", bind: "127.0.0.1:0", preset: "local", seeds: [ann.address] });
await bob.start();

const flags = ann.map("flags");
flags.watch(({ key, value }) => console.log(`${key} is ${value}`));
await bob.map("flags").set("checkout", "new", { copies: 1 }); // resolves when ann has it too

await bob.leave();
await bob.stop();
await ann.stop();
