/**
 * Shrinks a failing plan to fewer workloads, plainer settings, fewer steps and shorter waits.
 * @see Zeller and Hildebrandt 2002, Simplifying and isolating failure-inducing input
 * @module
 */
import { DEFAULT_SERVICE, formatPlan } from "./plan.ts";
import type { Plan, Service } from "./plan.ts";

/** Returns the smallest plan that was found to fail. Each try costs a whole run. */
export async function shrinkPlan(
  failing: Plan,
  stillFails: (plan: Plan) => Promise<boolean>,
  maxTries = 60,
): Promise<Plan> {
  let plan = failing;
  const tried = new Set([formatPlan(plan)]);
  const attempt = async (change: Partial<Plan>): Promise<void> => {
    const smaller = { ...plan, ...change };
    const text = formatPlan(smaller);
    if (tried.has(text) || tried.size > maxTries) return;
    tried.add(text);
    if (await stillFails(smaller)) plan = smaller;
  };
  for (const name of plan.service.workloads) {
    const workloads = plan.service.workloads.filter((it) => it !== name);
    await attempt({ service: { ...plan.service, workloads } });
  }
  for (let size = Math.ceil(plan.steps.length / 2); size >= 1; size >>= 1) {
    for (let at = plan.steps.length - size; at >= 0; at -= size) {
      await attempt({ steps: plan.steps.toSpliced(at, size) });
    }
  }
  for (const name of Object.keys(DEFAULT_SERVICE) as (keyof Service)[]) {
    if (["seed", "kind", "workloads"].includes(name)) continue;
    await attempt({ service: { ...plan.service, [name]: DEFAULT_SERVICE[name] } });
  }
  for (const [i, step] of plan.steps.entries()) {
    const ms = Number(/^run (\d+)$/u.exec(step)?.[1]);
    if (ms >= 1000) await attempt({ steps: plan.steps.with(i, `run ${ms >> 1}`) });
  }
  return plan;
}
