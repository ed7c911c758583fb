/**
 * Witnesses are the voters of a ring that members outside the ring know about. A candidate that has
 * joined after the ring's last announcement learns about them from the answers in its election.
 * @module
 */
import type { ClusterState } from "../cluster-state.ts";
import { hasQuorums } from "../quorums.ts";
import { keepRecent } from "../recent-entries.ts";
import { RelayedWitnesses } from "../relayed-witnesses.ts";
import type { KnownWitnesses } from "../relayed-witnesses.ts";
import type { CandidateFacts, Election, RingFacts } from "../ring-state.ts";
import type { HistoryTerm, RingStatus } from "../wire.ts";

/** Returns the voters from the ring's last announcement that may still act. */
export function knownWitnesses(cluster: ClusterState, ring: string): KnownWitnesses {
  const hint = cluster.hintOf(ring);
  const relayed = cluster.relayed.get(ring);
  if (relayed !== undefined) return relayed.known((name) => cluster.is(name, "ended"));
  const witnesses = hint?.witnesses.filter((name) => !cluster.is(name, "ended")) ?? [];
  const processOf = (name: string): string => hint?.processes[hint.witnesses.indexOf(name)] ?? "";
  const known = { witnesses, processes: witnesses.map(processOf) };
  if (hint === undefined || witnesses.length === 0) return known;
  return { ...known, announcedIn: { historyId: hint.historyId, term: hint.term } };
}

/**
 * Remembers the unreachable witnesses in an answer, if this node has heard no announcement. With a
 * list of all instances that is unnecessary, because a bootstrap waits for the listed instances.
 */
export function rememberWitnesses(
  { ring, cluster, self, now }: CandidateFacts,
  from: string,
  answer: RingStatus,
): void {
  if (ring.replicated !== undefined || cluster.hintOf(ring.name) !== undefined) return;
  if (!hasQuorums(ring.rule) || cluster.instances.isExpected || from === self) return;
  if (answer.position.historyId === 0) cluster.relayed.get(ring.name)?.forget(from);
  const isAway = (name: string): boolean =>
    name !== self && !cluster.live.has(name) && !cluster.is(name, "ended");
  if (!answer.witnesses.some(isAway)) return;
  const relayed = cluster.relayed.get(ring.name) ?? new RelayedWitnesses();
  keepRecent(cluster.relayed, ring.name, relayed);
  relayed.note(answer, isAway, now);
}

/** All witnesses that the answers name. */
export function namedWitnesses({ answers }: Election): string[] {
  return [...new Set([...answers.values()].flatMap(({ witnesses }) => witnesses))];
}

/**
 * Returns the witnesses that may have continued a ring after its end. No leader continues in the
 * term in which the ring ended, so an announcement from that term or an earlier term names only
 * former voters.
 */
export function witnessesAfter({ answers }: Election, end: HistoryTerm): string[] {
  return [...answers.values()].flatMap(({ witnesses, announcedIn }) =>
    announcedIn?.historyId === end.historyId && announcedIn.term <= end.term ? [] : witnesses,
  );
}

/**
 * Returns the processes whose exit ends the vote of a witness. There are several if members have
 * missed announcements, and none if no exit would end the vote.
 */
export function witnessProcesses(
  { ring, cluster }: RingFacts,
  { answers }: Election,
  name: string,
): string[] {
  const sources = [knownWitnesses(cluster, ring.name), ...answers.values()];
  const ids = sources.flatMap(
    ({ witnesses, processes }) => processes[witnesses.indexOf(name)] ?? [],
  );
  return ids.includes("") ? [] : [...new Set(ids)];
}

/**
 * Returns the witnesses whose disks may have the ring's last state. This applies if all witnesses
 * have left, but this node has received no announcement of the ring's end.
 */
export function lastKeepers({ ring, cluster }: RingFacts): string[] {
  const hint = cluster.hintOf(ring.name);
  if (!ring.disk.keepsState || ring.replicated !== undefined) return [];
  if (hint?.rule !== String(ring.rule)) return [];
  const { witnesses, processes } = hint;
  if (!witnesses.every((name) => cluster.is(name, "ended"))) return [];
  return witnesses.filter((name, i) => processes[i] === "" && !cluster.is(name, "dismissed"));
}
