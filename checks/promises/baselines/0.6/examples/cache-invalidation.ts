// Two instances cache the rows of a slow data source, and invalidate each other's copies on a topic.
import { createNode, type HearsayNode, type NodeOptions, type Topic } from "hearsay";

const source = new Map([["price:7", 100]]);

class Cache {
  #values = new Map<string, number | undefined>();
  #topic: Topic<string>;

  constructor(node: HearsayNode) {
    this.#topic = node.topic<string>("stale");
    this.#topic.subscribe(({ value: key }) => {
      this.#values.delete(key);
    });
  }

  get(key: string) {
    if (!this.#values.has(key)) this.#values.set(key, source.get(key));
    return this.#values.get(key);
  }

  /** Removes all cached rows. */
  clear() {
    this.#values.clear();
  }

  async set(key: string, value: number) {
    source.set(key, value);
    this.#values.delete(key);
    await this.#topic.publish(key);
  }
}

const options: Partial<NodeOptions> = { bind: "127.0.0.1:0", preset: "local" };
const a = createNode({ ...options, name: "a" });
await a.start();
const b = createNode({ ...options, name: "b", seeds: [a.address] });
const [ours, theirs] = [new Cache(a), new Cache(b)];
// A partitioned node may miss invalidations, so it clears its cache when a member joins or returns.
b.on("join", () => theirs.clear());
await b.start();
while (b.members().length < 2) await new Promise((resolve) => setTimeout(resolve, 10));

console.log(`b reads ${theirs.get("price:7")}`);
await ours.set("price:7", 120);
while (theirs.get("price:7") !== 120) await new Promise((resolve) => setTimeout(resolve, 10));
console.log(`a has set the price to ${ours.get("price:7")}, and b reads ${theirs.get("price:7")}`);

await Promise.all([a.stop(), b.stop()]);
