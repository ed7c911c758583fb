// Three failure detectors that gossip heartbeats detect the same crash: timeout, phi and GEMS.
// Each detector runs alongside SWIM in a simulated cluster of five nodes.
import { VirtualCluster } from "hearsay/sim";

for (const detector of ["heartbeat", "phi", "gems"] as const) {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [ann] = await cluster.form(["ann", "bob", "cem", "dan", "eve"], {
      detection: { detector },
    });
    await cluster.sleep("1m");

    ann.on("judgement", ({ name, state, silentMs, reason }) => {
      const seconds = Math.round(silentMs / 1000);
      console.log(`${detector}: ${name} ${state} after ${seconds} s of silence (${reason.type})`);
    });
    await cluster.kill("eve");
    await cluster.sleep("1m");
  });
  await cluster.close();
}
