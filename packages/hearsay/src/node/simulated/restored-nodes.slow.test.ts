/** Whole nodes, with topics, maps, locks and Serf's layer, lose nothing by `save` and `restore`. */
import { expect, test } from "vitest";
import { Phoenix } from "../../core/composition/test/phoenix.ts";
import type { NodeInput } from "../../core/composition/index.ts";
import { Sfc32 } from "../../core/kernel/index.ts";
import { Answers, handled, Outputs, readRecording } from "../../core/recording/index.ts";
import type { Blueprint } from "../machine/blueprint.ts";
import { jsonCodec } from "../options/metadata.ts";
import { makeNode } from "../machine/make-node.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

/** The recording of each node's first process. */
async function recordScenario(): Promise<Map<string, string>> {
  const cluster = new VirtualCluster({ seed: 5, network: { latencyMs: [1, 20] } });
  const texts = new Map<string, string>();
  const optionsOf = (name: string) => {
    const write = (text: string): void => void texts.set(name, (texts.get(name) ?? "") + text);
    return { serf: { coordinates: true }, recording: { sink: { begin() {}, write } } };
  };
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], optionsOf);
    const received: number[] = [];
    for (const node of [b, c])
      node.topic<number>("t").subscribe(({ value }) => received.push(value));
    await Promise.all([b, c].map((node) => node.topic("t").ready()));
    for (let i = 0; i < 3; i++) await a.topic("t").publish(i);

    // It must fetch the directory, the history of the topic, and the map.
    await Promise.all([a, b].map((node) => node.map("m").ready()));
    await Promise.all(Array.from({ length: 40 }, (_, i) => a.map("m").set(`key ${i}`, i)));
    const late = await cluster.launch({ ...optionsOf("d"), name: "d", seeds: ["a"] });
    late.topic<number>("t").subscribe(({ value }) => received.push(value));
    await late.map("m").ready();
    await cluster.until(() => received.length === 9);
    expect(late.map("m").size).toBe(40);

    expect(await b.lock("x", () => "held", { policy: "majority" })).toBe("held");
    await cluster.kill(c);
    await a.topic("t").publish(3);
    await cluster.until(() => a.member("c")?.state !== "alive");
    await a.forceLeave("c");
    await cluster.sleep("1s");
  });
  return texts;
}

test("a node that is restored after each of its inputs has the outputs of the original", async () => {
  for (const [name, text] of await recordScenario()) {
    const { head, records } = readRecording(text);
    const phoenix = new Phoenix(
      () =>
        makeNode(head.config as Blueprint, {}, { tenants: () => [], metadataCodec: jsonCodec() }),
      () => true,
    );
    const [rng, answers, outputs] = [new Sfc32(0), new Answers(), new Outputs(false)];
    for (const [i, one] of records.entries()) {
      if (one.record === "state") rng.restore(one.rng);
      else {
        const input = one.input as NodeInput;
        const { record } = handled(phoenix.machine, input, one.at, rng, answers, outputs);
        expect([record.out, record.threw], `input ${i} of ${name}`).toEqual([one.out, undefined]);
      }
    }
    expect(phoenix.rebirths).toBeGreaterThan(50);
  }
});
