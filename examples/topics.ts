// Three nodes share a topic: one publishes, one subscribes with a callback, and one joins late.
// The late subscriber iterates over the messages, and gets those that were published earlier.
import { createNode, type NodeOptions } from "hearsay";

interface Price {
  symbol: string;
  cents: number;
}

const options: Partial<NodeOptions> = { bind: "127.0.0.1:0", preset: "local" };
const exchange = createNode({ ...options, name: "exchange" });
await exchange.start();
const screen = createNode({ ...options, name: "screen", seeds: [exchange.address] });
await screen.start();

const heard = new Promise<void>((resolve) => {
  screen.topic<Price>("prices").subscribe(({ value, origin, number }) => {
    console.log(`screen: ${value.symbol} at ${value.cents}, number ${number} of ${origin}`);
    if (number === 2) resolve();
  });
});

const prices = exchange.topic<Price>("prices");
await prices.publish({ symbol: "ACME", cents: 1250 });
await prices.publish({ symbol: "ACME", cents: 1260 });
await heard;

const late = createNode({ ...options, name: "late", seeds: [exchange.address] });
const seen: number[] = [];
const messages = late.topic<Price>("prices").messages();
await late.start();
for await (const message of messages) {
  // A consumer that falls behind is told how many messages it has missed.
  if (message.type === "missed") continue;
  if (seen.push(message.value.cents) === 2) break;
}
console.log(`late: ${seen.toSorted((a, b) => a - b).join(" and ")}, published before it joined`);

await Promise.all([exchange, screen, late].map((node) => node.stop()));
