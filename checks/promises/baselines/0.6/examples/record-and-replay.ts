// Records all inputs and outputs of a node on real sockets, and then replays the recording.
// This lets you debug on your own machine what happened in production.
import { createNode } from "hearsay";
import { readRecording } from "hearsay/recording";
import { replayNode } from "hearsay/runtime";

let tape = "";
const sink = { begin: () => (tape = ""), write: (text: string) => (tape += text) };
const quick = { probeIntervalMs: 100, probeTimeoutMs: 50, gossipIntervalMs: 20, suspicionMult: 2 };
const common = { bind: "127.0.0.1:0", membership: quick };

// Ann's node is recorded. Bob joins the cluster, and then stops without a graceful leave.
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

// Replay Ann's node without sockets. You can stop at any step.
const { replayer, membership } = replayNode(readRecording(tape));
let previous: string | undefined;
while (replayer.step() !== undefined) {
  const state = membership.member("bob")?.state;
  if (state !== previous) console.log(`bob is ${state}`);
  previous = state;
}
console.log(`inputs whose outputs differ from the recording: ${replayer.differences}`);
console.log(membership.explain("bob", replayer.now)?.history.map(({ reason }) => reason.type));
