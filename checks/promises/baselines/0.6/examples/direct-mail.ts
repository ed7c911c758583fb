// Direct mail sends one packet to each node, and `Repaired` recovers the packets that were lost.
// The 200 nodes run in the simulator, on a network that loses 10% of all packets.
import { DirectMail, Repaired } from "hearsay/broadcast";
import { Crowd } from "hearsay/sim";

const payload = new TextEncoder().encode("hello");

for (const repairs of [false, true]) {
  let reached = 0;
  const crowd = new Crowd({
    seed: 1,
    size: 200,
    latencyMs: [1, 10],
    loss: 0.1,
    tenants: ({ name, oracle }) => {
      const mail = new DirectMail({ name, epoch: 1, sampler: oracle });
      return [repairs ? new Repaired(mail, { sampler: oracle }) : mail];
    },
    onEvent: (_node, event) => {
      if (event.type === "delivered") reached++;
    },
  });

  crowd.command(crowd.live[0], "mail", { type: "publish", topic: "news", payload });
  crowd.run(30_000);
  console.log(`${repairs ? "with" : "without"} repair: ${reached} of 200 nodes have the message`);
}
