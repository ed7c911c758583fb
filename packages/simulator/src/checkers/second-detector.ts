/**
 * Checks the failure detectors that run alongside SWIM. After the faults, they must consider live
 * members alive, and must not consider dead members alive.
 *
 *     gems    a node that received few heartbeats may suspect a live member for a while,
 *             but must not declare it dead
 *     phi     the time to detect a dead member depends on all earlier heartbeats,
 *             so only live members are checked
 *
 * A node can be wrong temporarily if, by chance, it receives no heartbeats of a member for a while.
 * So the checker repeats its check several times before it reports an error.
 * @module
 */
import type { DetectorName, Judgement } from "../../../hearsay/src/gossip/detection/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { PartChecker } from "./checker.ts";

/**
 * How often, and at what interval, the check is repeated before a wrong judgement is reported. The
 * total is half a minute.
 */
const RECHECKS = 6;
const RECHECK_MS = 5000;

export class SecondDetector implements PartChecker {
  readonly name = "judgements";
  /** The number of judgements that were checked. */
  looks = 0;
  readonly #detector: DetectorName;

  constructor(detector: DetectorName) {
    this.#detector = detector;
  }

  /** Lists the wrong judgements that persist. Virtual time advances between the repeated checks. */
  wrong(cluster: Cluster, judgementsOf: (node: string) => readonly Judgement[]): string[] {
    let wrong = this.#errors(cluster, judgementsOf);
    for (let waited = 0; wrong.length > 0 && waited < RECHECKS; waited++) {
      cluster.world.run(RECHECK_MS);
      wrong = this.#errors(cluster, judgementsOf);
    }
    return wrong;
  }

  #errors(cluster: Cluster, judgementsOf: (node: string) => readonly Judgement[]): string[] {
    const live = cluster.live.map((node) => {
      return [cluster.memberNameOf(node), judgementsOf(node)] as const;
    });
    for (const [, judgements] of live) this.looks += judgements.length;
    return wrongJudgements(this.#detector, new Map(live));
  }
}

/**
 * Lists the judgements that are currently wrong. `live` maps the name of each live node to its
 * judgements.
 */
export function wrongJudgements(
  detector: DetectorName,
  live: ReadonlyMap<string, readonly Judgement[]>,
): string[] {
  return [...live].flatMap(([name, judgements]) => {
    const states = new Map(judgements.map((one) => [one.name, one.state]));
    const wrong: string[] = [];
    for (const other of live.keys()) {
      if (other === name) continue;
      const state = states.get(other);
      if (state === "alive" || (state === "suspected" && detector === "gems")) continue;
      wrong.push(`${name} considers the live node ${other} ${state ?? "unknown"}`);
    }
    for (const [other, state] of states) {
      if (live.has(other) || state !== "alive" || detector === "phi") continue;
      wrong.push(`${name} considers ${other} alive, but ${other} is gone`);
    }
    return wrong;
  });
}
