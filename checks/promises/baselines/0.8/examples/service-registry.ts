// A service registry among 100 gossip nodes, for fleets that are too large for a member list.
// Each instance renews its own entry, so a crashed instance stays listed for up to 30 s.
// Smaller fleets should use the member list, as the example in catalogue/ does.
import { setTimeout as sleep } from "node:timers/promises";
import { createGossip, type GossipNode } from "hearsay/gossip";

async function openRegistry(gossip: GossipNode) {
  const services = gossip.map<{ port: number }>("services");
  await services.ready();
  const lookUp = (service: string) => [...services.values({ prefix: `${service}/` })];
  async function register(service: string, port: number) {
    const key = `${service}/${gossip.name}`;
    const renew = () => services.set(key, { port }, { ttlMs: 30_000 });
    await renew();
    const timer = setInterval(() => renew().catch(console.error), 10_000);
    return () => {
      clearInterval(timer);
      return services.delete(key);
    };
  }
  return { lookUp, register };
}

const nodes: GossipNode[] = [];
while (nodes.length < 100) {
  const seeds = nodes.slice(0, 1).map(({ address }) => address);
  const gossip = createGossip({ bind: "127.0.0.1:0", seeds });
  await Promise.all([gossip.start(), gossip.ready()]);
  nodes.push(gossip);
}
const registries = await Promise.all(nodes.map(openRegistry));

const removers = await Promise.all([7, 42, 99].map((i) => registries[i].register("web", 8000 + i)));
while (registries.some(({ lookUp }) => lookUp("web").length < 3)) await sleep(50);
console.log("100 nodes know 3 web servers");

await Promise.all(removers.map((remove) => remove()));
while (registries.some(({ lookUp }) => lookUp("web").length > 0)) await sleep(50);
console.log("100 nodes know that the web servers have left");
await Promise.all(nodes.map((gossip) => gossip.stop()));
