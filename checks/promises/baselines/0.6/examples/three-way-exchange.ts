// Shows the three messages with which two nodes exchange their state, as in Cassandra's gossip.
// SYN carries a digest, ACK the keys that the initiator lacks, and ACK2 the keys that its peer lacks.
import { encodeUtf8 } from "hearsay/codec";
import { Cluster } from "hearsay/sim";
import { ThreeWayExchange } from "hearsay/state";

let trace: string[] = [];
const cluster = new Cluster({
  seed: 1,
  tenants: (context, { sampler }) => [
    new ThreeWayExchange({ ...context, sampler, config: { digest: "full" } }),
  ],
  onSend: ({ node, packet }) => {
    for (const { message } of packet?.parts ?? []) trace.push(`${node} sends ${message.type}`);
  },
});
const { world } = cluster;
cluster.form(["ann", "bob"]);
world.run(10_000);

trace = [];
for (const name of cluster.live) {
  world.command(name, "state", { type: "set", key: "owner", value: encodeUtf8(name), ttlMs: 0 });
}
world.runUntil(() => trace.some((line) => /ack2/iu.test(line)), 10_000);
console.log(trace.join("\n"));
