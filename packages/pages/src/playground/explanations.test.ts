import { explainInWords } from "hearsay";
import { ScenarioRunner } from "hearsay/internal";
import { expect, it } from "vitest";
import { runCluster } from "./run-cluster.ts";

/** Only a node itself knows these. */
const OWN = /^This node (?:may be slow|still tries)/u;

/** The node's own explanation, now. */
function fromNode({ cluster }: ScenarioRunner, observer: string, about: string): string[] {
  const now = cluster?.world.clockOf(observer);
  if (cluster === undefined || now === undefined) throw new Error("no cluster");
  const explanation = cluster.membership(observer).explain(about, now);
  if (explanation === undefined) return [`${observer} does not know ${about}.`];
  return explainInWords(explanation, now).filter((line) => !OWN.test(line));
}

it("explains what the node itself would, at any time", () => {
  const commands = [
    "cluster n1..n5 preset=local seed=7 latency=20ms",
    "run 2s",
    "kill n4",
    "run 2s",
    "run 900ms",
    "run 900ms",
    "run 5s",
    "pause n2",
    "run 3s",
    "resume n2",
    "run 2s",
    "restart n4",
    "join n4 via n1",
    "run 2s",
  ];
  const [run, explain] = runCluster(commands.join("\n"));
  const runner = new ScenarioRunner({ wire: "objects" });
  for (const [i, text] of commands.entries()) {
    runner.run({ number: i + 1, text });
    const at = run.spans.find(({ line }) => line === i + 1)?.to;
    if (at === undefined) continue;
    for (const observer of ["n1", "n3", "n5"]) {
      for (const about of run.names) {
        const reported = explain(at, observer, about).filter((words) => !OWN.test(words));
        expect(reported).toEqual(fromNode(runner, observer, about));
      }
    }
  }
});
