/**
 * Records a run so that the output of `explain` can be reconstructed for any node at any time,
 * without running the scenario again.
 *
 *     events of the nodes ──▶ the history of a member
 *     steps of the nodes  ──▶ the active suspicion of a member, with its confirmations so far
 *
 * All times are in the simulator's global time, because the clocks of nodes may differ.
 * @module
 */
import type { Instant } from "hearsay/kernel";
import { explainInWords } from "hearsay";
import type { Explanation, HistoryEntry, MembershipEvent } from "hearsay";
import type { Cluster, WorldEvent } from "hearsay/sim";

/** A record of a suspicion, taken when the suspicion changes or ends. */
interface Note extends Pick<Explanation, "suspicion" | "lost" | "localHealth"> {
  readonly at: number;
}

/**
 * The number of concurrent suspicions that are tracked per node, which bounds the cost of a run.
 * Further suspicions appear in the history, but without confirmations.
 */
const MAX_FOLLOWED = 8;
/** The number of changes per member that a real node remembers. */
const MAX_ENTRIES = 16;

export class Explanations {
  readonly #cluster: () => Cluster | undefined;
  /** The tracked suspects of each node. */
  readonly #followed = new Map<string, Set<string>>();
  /** The records of suspicions, keyed by observer and suspect. */
  readonly #notes = new Map<string, Note[]>();

  constructor(cluster: () => Cluster | undefined) {
    this.#cluster = cluster;
  }

  event({ node, event }: WorldEvent): void {
    if (event.type !== "suspect") return;
    const suspects = this.#followed.get(node) ?? new Set();
    if (suspects.size < MAX_FOLLOWED) suspects.add((event as MembershipEvent).member.name);
    this.#followed.set(node, suspects);
  }

  /** Called after a node has handled an input, which may have confirmed or ended a suspicion. */
  step(node: string): void {
    const suspects = this.#followed.get(node);
    const cluster = this.#cluster();
    if (suspects === undefined || suspects.size === 0 || cluster === undefined) return;
    const { world } = cluster;
    const shift = world.now - world.clockOf(node);
    const moved = (at: Instant): Instant => (at + shift) as Instant;
    for (const name of suspects) {
      const {
        suspicion,
        lost,
        localHealth = 0,
      } = cluster.membership(node).explain(name, world.clockOf(node)) ?? {};
      if (suspicion === undefined) suspects.delete(name);
      const notes = this.#notes.get(`${node} ${name}`) ?? [];
      this.#notes.set(`${node} ${name}`, notes);
      const before = notes.at(-1)?.suspicion;
      const deadline = suspicion && moved(suspicion.deadline);
      if (before !== undefined && before.deadline === deadline) continue;
      notes.push({
        at: world.now,
        suspicion: suspicion && {
          ...suspicion,
          startedAt: moved(suspicion.startedAt),
          deadline: moved(suspicion.deadline),
        },
        lost: lost && { ...lost, lostAt: moved(lost.lostAt) },
        localHealth,
      });
    }
  }

  /**
   * Returns the sentences in which `observer` explains the state of `about` at the global time
   * `at`.
   */
  explain(at: number, observer: string, about: string): string[] {
    const history: HistoryEntry[] = [];
    let member: Explanation["member"];
    for (const { node, at: time, event } of this.#cluster()?.world.events ?? []) {
      if (time > at) break;
      if (node !== observer || !("member" in event)) continue;
      const { type, member: seen, reason, at: clock, ...more } = event as MembershipEvent;
      // A restarted node has lost its history.
      if (type === "join" && "isSelf" in more) {
        history.length = 0;
        member = undefined;
      }
      if (seen.name !== about) continue;
      const { state, incarnation, address, stateChangedAt } = seen;
      member = { ...seen, stateChangedAt: (stateChangedAt + time - clock) as Instant };
      history.push({ type, at: time, state, incarnation, address, reason });
    }
    if (member === undefined) return [`${observer} does not know ${about}.`];
    const since = history.at(0)?.at ?? 0;
    const note = this.#notes
      .get(`${observer} ${about}`)
      ?.findLast((one) => one.at <= at && one.at >= since);
    const { suspicion, lost, localHealth = 0 } = note ?? {};
    return explainInWords(
      {
        name: about,
        observer,
        member,
        history: history.slice(-MAX_ENTRIES),
        suspicion,
        lost: member.state === "dead" ? lost : undefined,
        forgottenUpTo: undefined,
        localHealth: suspicion === undefined ? 0 : localHealth,
      },
      at as Instant,
    );
  }
}
