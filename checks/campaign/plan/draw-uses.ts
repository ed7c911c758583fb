/**
 * Draws the uses of features that are too rare or too heavy for the steady stream of requests.
 * @module
 */
import type { Dice } from "./dice.ts";
import type { Deployment } from "./draw-deployments.ts";

/** From the same event-loop iteration to more than a removal from a ring takes. */
const CLOSED_MS = [0, 1, 20, 150, 1000, 3000] as const;

export function drawUse(deployment: Deployment, dice: Dice): string[] {
  if (deployment.running.length === 0) return [];
  const [one, some] = [deployment.one(), deployment.some().join(" ")];
  const values = (prefix: string): string[] => [
    `call ${some} ${prefix}.release`,
    `call ${some} ${prefix}.hold`,
    `call ${one} ${prefix}.destroy ${dice.below(2)}`,
  ];
  const uses: Readonly<Record<string, readonly string[]>> = {
    job: [`call ${some} reopen ${dice.pick(CLOSED_MS)}`],
    locks: [
      `call ${some} ${dice.pick(["reopen", "idle"])} ${dice.pick(CLOSED_MS)}`,
      `call ${one} weight ${1 + dice.below(8)}`,
    ],
    updates: [`call ${some} numbers.reopen ${dice.pick(CLOSED_MS)}`, `call ${one} numbers.destroy`],
    maps: values("map"),
    sets: values("set"),
    topics: [
      `call ${one} publish ${dice.pick([10, 30, 100])}`,
      `call ${one} publish 1 ${dice.pick([2000, 20_000, 300_000])}`,
    ],
  };
  const possible = deployment.service.workloads.flatMap((name) => uses[name] ?? []);
  return possible.length > 0 ? [dice.pick(possible)] : [];
}

/** Bulk data crosses the slow line of one instance. */
export function drawTransfer(deployment: Deployment, dice: Dice): string[] {
  const { kind, protocol, maxCount, size } = deployment.service;
  const [other, slow] = deployment.running;
  // Rumors repeat messages by design, and a log that is shorter than the data may lose messages.
  if (slow === undefined || protocol !== "plumtree" || maxCount > 0 || size > 5) return [];
  const line = [
    `line ${slow} ${dice.oneIn(4) ? 2000 : 256} for 75000`,
    `delay ${slow} ${dice.pick([50, 300])} for 75000`,
  ];
  const measure = `call ${slow} bulk.measure`;
  const transfers = [
    [
      ...line,
      `call ${other} bulk.write`,
      ...(kind === "node" ? ["run 3000"] : []),
      `call ${slow} bulk.read`,
      measure,
    ],
    [...line, `call ${other} ${slow} bulk.read`, "run 5000", measure, `call ${other} bulk.write`],
    [...line, `call ${slow} bulk.subscribe`, "run 5000", measure, `call ${other} bulk.publish`],
    [...line, `call ${other} bulk.subscribe`, "run 5000", measure, `call ${slow} bulk.publish`],
    [
      ...line,
      `call ${other} ${slow} bulk.read`,
      "run 5000",
      measure,
      `call ${slow} bulk.write`,
      "run 1",
      `call ${slow} bulk.close`,
    ],
    [
      `call ${other} ${slow} bulk.read`,
      "run 3000",
      `partition ${slow}`,
      "run 30000",
      ...line,
      `call ${other} bulk.write`,
      "run 100",
      "repair",
      measure,
    ],
  ];
  return [...dice.pick(transfers), "run 70000"];
}
