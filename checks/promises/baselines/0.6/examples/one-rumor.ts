// One step of rumor mongering between two nodes, without sockets, clocks or timers.
import { RumorMongering } from "hearsay/broadcast";
import { ManualNetwork } from "hearsay/sim";

const network = new ManualNetwork({
  nodes: ["ann", "bob"],
  protocol: ({ name, epoch, sampler }) => new RumorMongering({ name, epoch, sampler }),
});
network.command("ann", { type: "publish", topic: "news", payload: Uint8Array.of(42) });
const effects = network.tick("ann"); // Effects are data: you can inspect, drop or reorder them.
console.log(`ann's effects: ${effects.map(({ type }) => type).join(", ")}`);
network.deliver(effects);
for (const event of network.events("bob")) {
  if (event.type === "delivered") console.log(`bob receives ${event.payload} from ${event.origin}`);
}
