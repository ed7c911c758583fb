// A custom protocol, in which all nodes learn the highest number that any node was given.
// docs/guides/extending.md#your-own-protocol explains it.
import type { TenantContext } from "hearsay";
import { channelMessage, float64, text } from "hearsay/codec";
import { tenantConformance } from "hearsay/conformance";
import { createGossip } from "hearsay/gossip";
import { channel, later, NO_PEER } from "hearsay/kernel";
import type { Instant, Rng, Tenant, TenantEffects, TenantInput } from "hearsay/kernel";
import { Speakers } from "hearsay/overlay";
import { Cluster } from "hearsay/sim";

type Best = { value: number; from: string };
type Report = { type: "report" } & Best;
type Raise = { type: "raise"; value: number };
type Raised = { type: "highest" } & Best;
type Effects = TenantEffects<Report, Raised>;

// The letters q, t, u, x and y are reserved for custom protocols.
const letter = channel("q");
const report = channelMessage<Report>(letter, 1, "report", { value: float64(), from: text(128) });

class Highest implements Tenant<Report, Raise, Raised> {
  readonly name = "highest";
  readonly wire = { channel: letter, messages: [report] };
  readonly self: string;
  readonly others: Speakers;
  deadline: Instant;
  best: Best = { value: 0, from: "" };

  constructor({
    name,
    peers,
    sampler,
    now,
  }: Pick<TenantContext, "name" | "peers" | "sampler" | "now">) {
    this.self = name;
    this.deadline = now;
    // Samples the members that run this protocol.
    this.others = new Speakers(letter, peers, sampler);
  }

  handle(input: TenantInput<Report, Raise>, now: Instant, rng: Rng, effects: Effects) {
    if (input.type === "command") this.learn(input.command.value, this.self, effects);
    if (input.type === "message") this.learn(input.message.value, input.message.from, effects);
    if (input.type === "timeout" && now >= this.deadline) {
      this.deadline = later(now, 100);
      const [peer] = this.others.sample(1, NO_PEER, rng);
      if (peer !== undefined) effects.send(peer, { type: "report", ...this.best });
    }
  }

  learn(value: number, from: string, effects: Effects) {
    if (!(value > this.best.value)) return;
    this.best = { value, from };
    effects.notify({ type: "highest", value, from });
  }

  save() {
    return { deadline: this.deadline, best: this.best };
  }

  restore({ deadline, best }: ReturnType<Highest["save"]>) {
    this.deadline = deadline;
    this.best = best;
  }
}

// 1. Test the protocol. Each case has a name and a function that throws, so any test runner works.
const cases = tenantConformance({
  make: (context) => new Highest(context),
  command: (choice) => ({ type: "raise", value: choice }),
});
for (const { run } of cases) run();
console.log(`${cases.length} conformance tests pass`);

// 2. Run it on 100 simulated nodes, on a network that loses 10% of all packets.
const informed = new Set<string>();
const cluster = new Cluster({
  seed: 7,
  network: { latencyMs: [1, 20], loss: 0.1 },
  tenants: (context, { sampler }) => [new Highest({ ...context, sampler })],
  onEvent: ({ node, event }) => event.type === "highest" && informed.add(node),
});
cluster.form(Array.from({ length: 100 }, (_, i) => `node${i}`));
cluster.world.command("node0", "highest", { type: "raise", value: 42 });
cluster.world.runUntil(() => informed.size === 100, 10_000);
console.log(`${informed.size} virtual nodes have the number`);

// 3. Run it on real sockets. `createNode` has the same option `tenants`.
const seeds: string[] = [];
const nodes = ["a", "b", "c"].map((name) =>
  createGossip({
    name,
    bind: "127.0.0.1:0",
    seeds: () => seeds,
    tenants: (context) => [new Highest(context)],
  }),
);
const arrivals = nodes.map((node) => new Promise<Raised>((resolve) => node.on("highest", resolve)));
for (const node of nodes) {
  await node.start();
  seeds.push(node.address);
}
nodes[0].command("highest", { type: "raise", value: 42 });
for (const { value, from } of await Promise.all(arrivals)) console.log(`${value} from ${from}`);
await Promise.all(nodes.map((node) => node.close()));
