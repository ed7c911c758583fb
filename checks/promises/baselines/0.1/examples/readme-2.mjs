import { createNode } from "hearsay";

const options = { bind: "127.0.0.1:0", preset: "local" };
const shop = createNode({ ...options, name: "shop" });
await shop.start();
const till = createNode({ ...options, name: "till", seeds: [shop.address] });
await till.start();

const heard = new Promise((resolve) => {
  till.topic("prices").subscribe(({ value, origin }) => {
    console.log(`${origin}: ${value.item} is ${value.cents}`);
    resolve();
  });
});
await shop.topic("prices").publish({ item: "tea", cents: 250 });
await heard;

await Promise.all([shop.stop(), till.stop()]);
