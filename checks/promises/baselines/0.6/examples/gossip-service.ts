// Push-pull rumors over peer sampling carry binary updates to 20 nodes on real sockets.
// These are the steps of the Rust crate `gossip`: create, start, submit and shut down.
import { setTimeout as sleep } from "node:timers/promises";
import { bytesEncoding, createGossip } from "hearsay/gossip";

const sizes: number[] = [];

async function start(seeds: () => string[]) {
  const gossip = createGossip({
    bind: "127.0.0.1:0",
    seeds,
    protocol: "pushpull",
    sampling: { viewSize: 8, intervalMs: 200 },
  });
  const updates = gossip.topic("updates", { encoding: bytesEncoding });
  updates.subscribe(({ value }) => void sizes.push(value.length));
  await gossip.start();
  await gossip.ready();
  return { gossip, updates };
}

const first = await start(() => []);
const services = [first];
while (services.length < 20) services.push(await start(() => [first.gossip.address]));

// The second update is larger than a datagram.
for (const size of [20, 2000]) {
  await services[7].updates.publish(new Uint8Array(size));
  const reach = () => sizes.filter((received) => received === size).length;
  while (reach() < services.length) await sleep(10);
  console.log(`${size} bytes reached ${reach()} nodes`);
}

// The publisher closes first, because `close` waits until a peer confirms its messages.
await services[7].gossip.close();
await Promise.all(services.map(({ gossip }) => gossip.close()));
