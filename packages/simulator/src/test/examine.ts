/**
 * Diagnoses a simulated cluster in the same way as a real cluster: the nodes try to reach each
 * other, and then their reports are compared.
 * @module
 */
import { diagnose, reportOf } from "../../../hearsay/src/cluster/diagnosis/api/index.ts";
import type { Finding } from "../../../hearsay/src/cluster/diagnosis/api/index.ts";
import type { PathTried } from "../../../hearsay/src/gossip/swim/index.ts";
import type { Cluster } from "../cluster/cluster.ts";

/** The time allowed for the path tests. It is longer than a test takes with any preset. */
const TRIALS_MS = 15_000;
/** The first id of the `tryPath` commands, far above the ids of the cluster's own commands. */
const FIRST_TRIAL = 1_000_000_000;

/** Runs the doctor's diagnosis from these nodes. It takes a few seconds of virtual time. */
export function diagnoseCluster(cluster: Cluster, asked: readonly string[]): readonly Finding[] {
  const { world } = cluster;
  const since = world.events.length;
  const running = asked.filter((node) => world.isAlive(node) && !world.isPaused(node));
  const begun = running.map((node) => ({ node, members: cluster.members(node) }));
  let id = FIRST_TRIAL;
  for (const { node, members } of begun) {
    const own = cluster.memberNameOf(node);
    for (const { name, state } of members) {
      if (name === own || state === "left") continue;
      world.command(node, "membership", { type: "tryPath", id: id++, name });
    }
  }
  world.run(TRIALS_MS);
  const tried = world.events.slice(since).filter(({ event }) => event.type === "pathTried");
  const reports = begun.map(({ node, members }) => {
    const trials = tried
      .filter((line) => line.node === node)
      .map(({ event }) => event as PathTried);
    const now = world.clockOf(node);
    return reportOf(cluster.membership(node), world.troubles(node), trials, members, now);
  });
  return diagnose({ reports, silent: [] });
}
