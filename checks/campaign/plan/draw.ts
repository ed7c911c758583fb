/**
 * The plan of a seed: a service, and a few acts of its operator and its surroundings. An act does not
 * depend on the workloads, and a fault does not wait for the end of another act, so any fault can
 * meet any workload at any stage of a deployment.
 * @module
 */
import { Dice } from "./dice.ts";
import { Deployment } from "./draw-deployments.ts";
import { drawFault, faultKindsOf } from "./draw-faults.ts";
import { drawService } from "./draw-service.ts";
import { drawTransfer, drawUse } from "./draw-uses.ts";
import type { Plan } from "./plan.ts";

/** From the same instant to longer than every recovery of a calm cluster. */
const GAPS_MS = [0, 10, 300, 1000, 2500, 4000, 8000, 15_000, 25_000, 40_000] as const;

export function drawPlan(seed: number): Plan {
  const dice = new Dice(seed);
  const service = drawService(seed, dice);
  const deployment = new Deployment(service, dice);
  // A quarter of the plans have no fault, so that every report in them is a false alarm.
  const isCalm = dice.oneIn(4);
  // With few kinds of fault in a plan, unusual combinations are more likely (Groce et al. 2012).
  const kinds = Array.from({ length: 3 }, () => dice.pick(faultKindsOf(service)));
  const fault = (): string[] => drawFault(dice.pick(kinds), deployment, dice);
  const operation = (): string[] =>
    deployment.operate(isCalm, () => (isCalm || !dice.oneIn(5) ? [] : fault()));
  const use = (): string[] => drawUse(deployment, dice);
  const crash = (): string[] => deployment.crash();
  const acts = isCalm ? [operation, operation, use] : [operation, use, crash, fault, fault];
  const steps = deployment.launch(isCalm);
  const transfer = !isCalm && dice.oneIn(12) ? drawTransfer(deployment, dice) : [];
  steps.push(...transfer);
  const count = 1 + dice.below(5);
  const [openAt, upgradeAt] = [dice.below(count), dice.below(count)];
  for (let i = 0; i < count; i++) {
    if (service.late > 0 && i === openAt)
      steps.push(`open ${deployment.some().join(" ")}`, "run 8000");
    if (service.release === "previous" && i === upgradeAt) {
      steps.push(
        "upgrade",
        ...deployment.rollOut(true, () => (isCalm || !dice.oneIn(3) ? [] : fault())),
      );
      if (dice.oneIn(2))
        steps.push(`run ${dice.pick(GAPS_MS)}`, "roll back", ...deployment.rollOut(true, () => []));
    }
    steps.push(...dice.pick(acts)(), `run ${dice.pick(GAPS_MS)}`);
  }
  const workloads = [...service.workloads, ...(transfer.length > 0 ? ["bulk"] : [])];
  return { service: { ...service, workloads }, steps };
}
