// Feature flags without a server: every instance has a copy of all flags, so reads are local.
import { createNode, type NodeOptions, type ReplicatedMap } from "hearsay";

interface Flag {
  share: number;
}

const options: Partial<NodeOptions> = { bind: "127.0.0.1:0", preset: "local" };
const shop = createNode({ ...options, name: "shop" });
await shop.start();
const desk = createNode({ ...options, name: "desk", seeds: [shop.address] });
await desk.start();

/** Whether the rollout includes this user. All instances give the same answer. */
function isOn(flags: ReplicatedMap<Flag>, name: string, user: string) {
  const share = flags.get(name)?.share ?? 0;
  let hash = 2166136261;
  for (const char of `${name}:${user}`) hash = Math.imul(hash ^ char.charCodeAt(0), 16777619);
  return (hash >>> 0) / 2 ** 32 < share;
}

const flags = shop.map<Flag>("flags");
const heard = new Promise<void>((resolve) => {
  flags.watch(({ type, key, value }) => {
    console.log(`shop sees: ${type} ${key} ${JSON.stringify(value)}`);
    if (value?.share === 1) resolve();
  });
});

const users = ["ann", "bob", "cem", "dora"];
const who = () => users.filter((user) => isOn(flags, "new-cart", user)).join(", ") || "nobody";
console.log(`before: ${who()}`);

// With `copies: 1`, the write resolves when another instance has it, so it survives a crash of desk.
await desk.map<Flag>("flags").set("new-cart", { share: 0.5 }, { copies: 1 });
console.log(`50% rollout: ${who()}`);
await desk.map<Flag>("flags").set("new-cart", { share: 1 }, { copies: 1 });
await heard;
await desk.stop();
console.log(`100% rollout: ${who()}`);
await shop.stop();
