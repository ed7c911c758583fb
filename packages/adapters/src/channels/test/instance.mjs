/** An instance for the test: has a cache of each library, writes to both, and says what they have. */
import { BentoCache, bentostore } from "bentocache";
import { memoryDriver } from "bentocache/drivers/memory";
import { Cacheable } from "cacheable";
import { hearsayBus } from "../../../dist/bentocache.js";
import { createProvider } from "../../../dist/cacheable.js";
import { createNode } from "hearsay";
import { answerWith } from "../../test/answer.mjs";

const [name = "", port = "", ports = ""] = process.argv.slice(2);
const seeds = ports.split(",").map((other) => `127.0.0.1:${other}`);
const node = createNode({ name, bind: `127.0.0.1:${port}`, seeds });
await node.start();

const cacheable = new Cacheable({ sync: { qified: createProvider(node) } });
const bus = hearsayBus(node, { name: "bento" });
const main = bentostore().useL1Layer(memoryDriver({})).useBus(bus);
const bento = new BentoCache({ default: "main", stores: { main } });

answerWith(async ({ set, get, value }) => {
  if (set !== undefined) {
    await cacheable.set(set, value);
    await bento.set({ key: set, value });
    return true;
  }
  return [await cacheable.get(get), await bento.get({ key: get })].map((one) => one ?? null);
});
