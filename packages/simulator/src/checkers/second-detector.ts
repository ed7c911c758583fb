/**
 * Checks failure detectors beside SWIM. After the faults, they see live members alive, and dead
 * ones not.
 *
 *     gems    a node that got few heartbeats may suspect a live member for a while, but not call it dead
 *     phi     when it gives up dead members depends on all earlier heartbeats, so only live members are checked
 *
 * By chance a node gets no heartbeats of a member for a while and is wrong. So the checker looks
 * several times before it reports an error.
 * @module
 */
import type { DetectorName, Judgement } from "../../../hearsay/src/gossip/detection/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { PartChecker } from "./checker.ts";

/** How often, and how far apart, a wrong judgement must be seen before it counts. Half a minute. */
const RECHECKS = 6;
const RECHECK_MS = 5000;

export class SecondDetector implements PartChecker {
  readonly name = "judgements";
  /** Judgements that were looked at. */
  looks = 0;
  readonly #detector: DetectorName;

  constructor(detector: DetectorName) {
    this.#detector = detector;
  }

  /** Wrong judgements that stay wrong. Time passes while the checker looks again. */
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

/** Wrong judgements now. `live` has the names of live nodes in the cluster. */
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
