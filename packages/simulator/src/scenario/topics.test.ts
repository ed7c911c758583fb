import { expect, test } from "vitest";
import { ScenarioRunner } from "./scenario-runner.ts";

test("with topics=pubsub, subscribers catch up after a partition, and a newcomer gets the history", () => {
  const runner = new ScenarioRunner({ wire: "objects" });
  const run = (...lines: string[]) => lines.flatMap((text) => runner.run({ number: 1, text }));
  run("cluster a b c preset=local topics=pubsub", "isolate c");
  const during = run("publish a", "renew", "publish a", "run 1s", "topics");
  expect(during.filter((line) => line.endsWith("b  runReceived"))).toHaveLength(2);
  expect(during.slice(-2)).toEqual([
    "c has not received publication 1 of a (epoch 1)",
    "c has not received publication 2 of a (epoch 1)",
  ]);
  expect(run("repair", "run 30s", "topics").at(-1)).toBe("6 deliveries, none missing");
  expect(run("add d", "join d a", "run 10s", "topics").at(-1)).toBe("8 deliveries, none missing");
  expect(() => run("publish z")).toThrow('no node is named "z"');
});
