/** One run of the deployment campaign: start the application, deploy it under traffic, let it settle, and check the history. */
import type { HearsayNode } from "hearsay";
import { VirtualCluster, VirtualDatabase, VirtualDeployment } from "hearsay/sim";
import { Application } from "./application.ts";
import { checkersOf } from "./checkers.ts";
import type { CheckerName } from "./checkers.ts";
import { DatabaseFaults } from "./database-faults.ts";
import { History, Life } from "./history.ts";
import { DEPLOYMENTS } from "./plan.ts";
import type { Plan } from "./plan.ts";

export interface Report {
  readonly history: History;
  /** The first violation of each checker that has failed. */
  readonly violations: ReadonlyMap<CheckerName, string>;
  readonly story: string;
}

export type Plant = (node: HearsayNode, cluster: VirtualCluster, database: VirtualDatabase) => void;

/** The time after the deployment in which everything must have converged and resumed. */
const SETTLE_WITHIN_MS = 60_000;

/** @param plant changes each node before the application uses it */
export async function runDeployment(plan: Plan, seed: number, plant?: Plant): Promise<Report> {
  const cluster = new VirtualCluster({ seed, globals: true, network: { latencyMs: [0.2, 5] } });
  const history = new History(plan);
  const database = new VirtualDatabase(cluster);
  const faults = new DatabaseFaults(cluster, database, history);
  const applications: Application[] = [];
  const start = (node: HearsayNode): Promise<void> => {
    const life = new Life(deployment.instances.findLast(({ name }) => name === node.name)!);
    history.lives.push(life);
    plant?.(node, cluster, database);
    const application = new Application(node, life, history, () => cluster.now());
    applications.push(application);
    return application.start();
  };
  const { end, start: pace, discovery, reportsExits } = plan;
  const deployment = new VirtualDeployment(cluster, start, {
    end,
    start: pace,
    ...(discovery && { discovery }),
    reportsExits,
    node: history.hasDatabase ? { database } : {},
  });

  const check = async (): Promise<Report["violations"]> => {
    const survivors = applications.filter(({ life }) => life.survives);
    const ids = [...new Set(history.sessionCalls.map(({ id }) => id))];
    // The survivors share the sessions to read, and each reads at least one.
    const ends = await Promise.all(
      survivors.map((application, place) => {
        const share = ids.filter((_, i) => i % survivors.length === place);
        return application.finalState([...share, "nobody"]);
      }),
    );
    const violations = new Map<CheckerName, string>();
    for (const [name, checker] of checkersOf(history)) {
      const [first] = checker(history, ends);
      if (first !== undefined) violations.set(name, first);
    }
    return violations;
  };

  const serve = () => cluster.sleep(1000 + 3000 * cluster.random());
  const strand = async (position: number): Promise<void> => {
    await cluster.sleep("5s");
    const others = deployment.nodes.map(({ name }) => name);
    const [last] = others.splice(position, 1);
    for (const name of others.toReversed()) {
      cluster.links.isolate([name]);
      await cluster.sleep(3000 + 6000 * cluster.random());
    }
    await cluster.sleep("4s");
    await cluster.kill(last!);
    cluster.repair();
  };
  const deploy = async (): Promise<Report["violations"]> => {
    try {
      faults.start();
      await deployment.scale(plan.size);
      await serve();
      if (plan.killsAll === "before") await deployment.killAll().then(serve);
      await DEPLOYMENTS[plan.kind](deployment, plan);
      if (plan.killsAll === "after") await serve().then(() => deployment.killAll());
      if (plan.strands !== undefined) await strand(plan.strands);
      if (history.hasDatabase) await faults.end();
      await cluster.sleep("3s");
    } finally {
      for (const application of applications) application.stop();
    }
    const settledBy = cluster.now() + SETTLE_WITHIN_MS;
    // The death of a member can still cause damage, so the run lasts until all deaths are known.
    const knowsSurvivors = (node: HearsayNode): boolean => {
      const live = node.members().filter(({ state }) => state === "alive" || state === "suspect");
      return live.length === history.survivors.length;
    };
    do await cluster.sleep("1s");
    while (!deployment.nodes.every(knowsSurvivors) && cluster.now() < settledBy);
    for (;;) {
      const violations = await check();
      if (violations.size === 0 || cluster.now() >= settledBy) return violations;
      await cluster.sleep("20s");
    }
  };
  try {
    const violations = await cluster.run(deploy, { within: "1h" });
    return { history, violations, story: cluster.story };
  } finally {
    await cluster.close();
  }
}
