// Builds a simulator scenario in code: each command of a scenario file is a method.
// The program runs the scenario, and prints it in the format that `runScenario` accepts.
import { scenario } from "hearsay/sim";

const story = scenario()
  .note("A partition splits the cluster for 20 seconds, on a network with duplicates and jitter.")
  .cluster("a b c d e", { preset: "local", seed: 7, latency: { type: "lognormal", medianMs: 20 } })
  .duplicate("5%")
  .jitter(50)
  .partition("a b", "c d e")
  .run("20s")
  .repair()
  .runUntilAgreed("60s")
  .agree()
  .counts();

console.log(String(story));

const { said, cluster } = story.play();
console.log(said.at(-2));
console.log(`the partition dropped packets: ${cluster.world.counts.cut > 0}`);
