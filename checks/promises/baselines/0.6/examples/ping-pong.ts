// Two encrypted nodes with typed metadata exchange messages, and one reads its events in a loop.
import { randomUUID } from "node:crypto";
import { createNode, type NodeOptions } from "hearsay";
import { decodeUtf8, encodeUtf8 } from "hearsay/codec";

interface Location {
  zone: string;
  rack: number;
}

const options: Partial<NodeOptions<Location>> = {
  bind: "127.0.0.1:0",
  secret: randomUUID(),
  membership: { probeIntervalMs: 3000, probeTimeoutMs: 1500 },
};
const ann = createNode({ ...options, name: "ann", metadata: { zone: "eu-1", rack: 4 } });
const bob = createNode({ ...options, name: "bob", metadata: { zone: "eu-2", rack: 9 } });
bob.on("message", ({ from }) => bob.send(from, encodeUtf8("pong"), { reliable: true }));
await Promise.all([ann.start(), bob.start()]);

const events = ann.events();
await bob.join(ann.address);
for await (const event of events) {
  if (event.type === "join" && event.member.name === "bob") {
    console.log(`bob has joined from zone ${ann.metadataOf(event.member)?.zone}`);
    await ann.send("bob", encodeUtf8("ping"));
  } else if (event.type === "message") {
    console.log(`${event.from} answers ${decodeUtf8(event.payload)}`);
    break;
  }
}
console.log(`ann's statistics count her packets: ${ann.stats().packetsSent > 0}`);

await Promise.all([ann.close(), bob.close()]);
