// Several processes cache rows of one slow source. A process that changes a row tells the others to
// forget their copy.
import { createNode } from "hearsay";

const source = new Map([["price:7", 100]]);

class Cache {
  #values = new Map();
  #topic;

  constructor(node) {
    this.#topic = node.topic("stale");
    this.#topic.subscribe(({ value: key }) => {
      this.#values.delete(key);
    });
  }

  get(key) {
    if (!this.#values.has(key)) this.#values.set(key, source.get(key));
    return this.#values.get(key);
  }

  /** Forgets all rows. A node that was cut off may have missed a message. */
  clear() {
    this.#values.clear();
  }

  async set(key, value) {
    source.set(key, value);
    this.#values.delete(key);
    await this.#topic.publish(key);
  }
}

const options = { bind: "127.0.0.1:0", preset: "local" };
const a = createNode({ ...options, name: "a" });
await a.start();
const b = createNode({ ...options, name: "b", seeds: [a.address] });
const [ours, theirs] = [new Cache(a), new Cache(b)];
// A node that has lost all others may miss messages, so it empties its cache when it meets them
// again.
b.on("join", () => theirs.clear());
await b.start();
while (b.members().length < 2) await new Promise((resolve) => setTimeout(resolve, 10));

console.log(`b reads ${theirs.get("price:7")}`);
await ours.set("price:7", 120);
while (theirs.get("price:7") !== 120) await new Promise((resolve) => setTimeout(resolve, 10));
console.log(`a has set it to ${ours.get("price:7")}, and b reads ${theirs.get("price:7")}`);

await Promise.all([a.stop(), b.stop()]);
