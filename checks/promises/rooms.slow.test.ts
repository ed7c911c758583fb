/** `node.subscribe` and `node.publish` work with the handles of a node of the previous release. */
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

test("a room has the same messages on an old node and on a new node", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  const [a, b, old] = await cluster.form(["a", "b", "old"]);
  const [ours, theirs]: [unknown[], unknown[]] = [[], []];
  old.topic("room").subscribe(({ value }) => theirs.push(value));
  for (const round of [0, 2]) {
    using _ = a.subscribe("room", ({ value }) => ours.push(value));
    for (const publish of [
      () => b.publish("room", round),
      () => old.topic("room").publish(round + 1),
    ]) {
      await cluster.run(publish);
      await cluster.sleep("1s");
    }
  }
  expect(ours).toEqual([0, 1, 2, 3]);
  expect(theirs).toEqual(ours);
});
