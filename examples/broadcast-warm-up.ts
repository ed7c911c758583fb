// Compares flooding with Plumtree on 300 nodes. Plumtree's first message also builds its tree, so
// `warmUp` publishes earlier messages before the measured message.
import { Flood, Plumtree } from "hearsay/broadcast";
import type { Tenant } from "hearsay/kernel";
import { ring } from "hearsay/overlay";
import { simulateBroadcast } from "hearsay/sim";

let copies = 0;

// The result's `messages` includes short announcements, so count the copies of the payload too.
const countingCopies = (protocol: Tenant): Tenant => ({
  name: protocol.name,
  wire: protocol.wire,
  get deadline() {
    return protocol.deadline;
  },
  handle(input, now, rng, effects) {
    if (input.type === "command") copies = 0; // the next publication begins
    if (input.type === "message" && "payload" in input.message) copies++;
    protocol.handle(input, now, rng, effects);
  },
});

for (const [title, Broadcast] of Object.entries({ flood: Flood, plumtree: Plumtree })) {
  for (const warmUp of [0, 2]) {
    const { messages } = simulateBroadcast({
      topology: ring(300, 4),
      links: true,
      protocol: ({ name, epoch }) => countingCopies(new Broadcast({ name, epoch })),
      warmUp,
      rounds: 10, // a fixed length also counts the messages after the last delivery
    });
    console.log(`${title}, warmUp ${warmUp}: ${messages} messages, ${copies} with the payload`);
  }
}
