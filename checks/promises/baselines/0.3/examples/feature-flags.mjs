// Feature flags without a server: every instance has a copy of all flags, so reads are local, and a
// change arrives in a moment.
import { createNode } from "hearsay";

const options = { bind: "127.0.0.1:0", preset: "local" };
const shop = createNode({ ...options, name: "shop" });
await shop.start();
const desk = createNode({ ...options, name: "desk", seeds: [shop.address] });
await desk.start();

/**
 * Whether a user belongs to the share that gets the feature. All instances give the same answer.
 */
function isOn(flags, name, user) {
  const share = flags.get(name)?.share ?? 0;
  let hash = 2166136261;
  for (const char of `${name}:${user}`) hash = Math.imul(hash ^ char.codePointAt(0), 16777619);
  return (hash >>> 0) / 2 ** 32 < share;
}

const flags = shop.map("flags");
const heard = new Promise((resolve) => {
  flags.watch(({ type, key, value }) => {
    console.log(`shop hears: ${type} ${key} ${JSON.stringify(value)}`);
    if (value.share === 1) resolve();
  });
});

const users = ["ann", "bob", "cem", "dora"];
const who = () => users.filter((user) => isOn(flags, "new-cart", user)).join(", ") || "nobody";
console.log(`before: ${who()}`);

// Resolves when another instance has the flag, too. So it survives if this one crashes now.
await desk.map("flags").set("new-cart", { share: 0.5 }, { copies: 1 });
console.log(`half of them: ${who()}`);
await desk.map("flags").set("new-cart", { share: 1 }, { copies: 1 });
await heard;
await desk.stop();
console.log(`everybody: ${who()}`);
await shop.stop();
