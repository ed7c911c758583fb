// Records everything that a node receives and does while it runs on sockets, and runs the same node
// again from the recording. So you can debug at your desk what happened in production.
import { createNode } from "hearsay";
import { readRecording } from "hearsay/recording";
import { replayNode } from "hearsay/runtime";

let tape = "";
const sink = { begin: () => (tape = ""), write: (text) => (tape += text) };
const quick = { probeIntervalMs: 100, probeTimeoutMs: 50, gossipIntervalMs: 20, suspicionMult: 2 };
const common = { bind: "127.0.0.1:0", membership: quick };

// Ann is recorded. Bob joins her and crashes.
const ann = createNode({ name: "ann", ...common, recording: { sink } });
const gone = new Promise((resolve) => {
  ann.on("fail", resolve);
});
await ann.start();
const bob = createNode({ name: "bob", ...common, seeds: [ann.address] });
await bob.start();
while (ann.member("bob") === undefined) await new Promise((resolve) => setTimeout(resolve, 10));
await bob.stop();
await gone;
await ann.stop();

// Run Ann again from her recording, without sockets. You can stop at any step.
const { replayer, membership } = replayNode(readRecording(tape));
for (let step = replayer.step(); step !== undefined; step = replayer.step()) {
  for (const { type, member } of step.events) {
    if (member?.name !== "bob") continue;
    console.log(`${type}: bob is ${membership.member("bob").state}`);
  }
}
console.log(`inputs that came out differently: ${replayer.differences}`);
console.log(membership.explain("bob", replayer.now).history.map(({ reason }) => reason.type));
