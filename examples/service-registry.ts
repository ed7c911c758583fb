// A service registry among 100 nodes on real sockets. Each instance renews its own entry, so the
// entry of a crashed instance expires. Lookups read local memory.
import { setTimeout as sleep } from "node:timers/promises";
import { createGossip } from "hearsay/gossip";

async function register(service: string, port: number, seeds: string[]) {
  const gossip = createGossip({ bind: "127.0.0.1:0", seeds });
  const services = gossip.map<{ port: number }>("services");
  await gossip.start();
  await services.ready();

  const key = `${service}/${gossip.name}`;
  const renew = () => services.set(key, { port }, { ttlMs: 90_000 });
  await renew();
  const timer = setInterval(() => renew().catch(console.error), 30_000).unref();
  const lookUp = (name: string) => [...services.values({ prefix: `${name}/` })];
  const leave = async () => {
    clearInterval(timer);
    await services.delete(key);
    await gossip.close();
  };
  return { gossip, lookUp, leave };
}

const database = await register("database", 5432, []);
const seeds = [database.gossip.address];
const webs = [await register("web", 8000, seeds)];
while (webs.length < 99) webs.push(await register("web", 8000 + webs.length, seeds));

while (webs.some(({ lookUp }) => lookUp("web").length < 99)) await sleep(50);
while (webs.some(({ lookUp }) => lookUp("database").length === 0)) await sleep(50);
console.log(`99 web servers know each other, and port ${webs[0].lookUp("database")[0].port}`);

await database.leave();
while (webs.some(({ lookUp }) => lookUp("database").length > 0)) await sleep(50);
console.log("all know that the database has left");
await Promise.all(webs.map(({ gossip }) => gossip.stop()));
