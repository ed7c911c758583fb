import { createNode } from "hearsay";

const ann = createNode({ name: "ann", bind: "127.0.0.1:0", preset: "local" });
await ann.start();

const bob = createNode({
  name: "bob",
  bind: "127.0.0.1:0",
  preset: "local",
  seeds: [ann.address],
  tags: { role: "web" },
});
ann.on("join", ({ member }) => console.log(`${member.name} is here, a ${member.tags.get("role")}`));
const met = new Promise((resolve) => ann.on("join", resolve));
await bob.start();
await met;

const heard = new Promise((resolve) => bob.on("message", resolve));
ann.broadcast(new TextEncoder().encode("flags changed"));
const { from, payload } = await heard;
console.log(`${from}: ${new TextDecoder().decode(payload)}`);

for (const { name, state } of ann.members()) console.log(name, state);

await bob.leave(); // the others see "leave"; without it they would find out: "fail"
await bob.stop();
await ann.stop();
