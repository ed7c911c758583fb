// A topic's four kinds of delivery reach all survivors, right after a fifth of the nodes crash.
// The ten nodes run in the simulator. The default, "tree", is a variant of Plumtree.
import { VirtualCluster } from "hearsay/sim";

const cluster = new VirtualCluster({ seed: 1 });
await cluster.run(async () => {
  const nodes = await cluster.form(Array.from({ length: 10 }, (_, i) => `n${i}`));
  const kinds = (["tree", "flood", "rumor", "mail"] as const).map((delivery) => {
    const reached = new Set<string>();
    const [publisher] = nodes.map((node) => {
      const topic = node.topic<string>(delivery, { delivery });
      topic.subscribe(() => void reached.add(node.name));
      return topic;
    });
    return { delivery, publisher, reached };
  });
  await cluster.sleep("5s");

  for (const node of nodes.splice(8)) await cluster.kill(node);
  for (const { publisher } of kinds) await publisher.publish("hello");
  for (const { delivery, reached } of kinds) {
    await cluster.until(() => reached.size === nodes.length);
    console.log(`${delivery}: ${reached.size} survivors have the message`);
  }
});
