/**
 * What each node could explain at any time of a scenario, without running it again.
 *
 *     events of the nodes ──▶ the history of a member
 *     steps of the nodes  ──▶ its running suspicion, with the confirmations so far
 *
 * All times are those of the world: the clocks of nodes may differ.
 * @module
 */
import type { Instant } from "hearsay/kernel";
import { explainInWords } from "hearsay/membership";
import type { Explanation, HistoryEntry, MembershipEvent } from "hearsay/membership";
import type { Cluster, WorldEvent } from "hearsay/sim";

/** A suspicion after it has changed, or its end. */
interface Note extends Pick<Explanation, "suspicion" | "lost" | "localHealth"> {
  readonly at: number;
}

/**
 * Bounds the work of a run: a node's suspicions beyond this number have a history,
 * but no confirmations.
 */
const MAX_FOLLOWED = 8;
/** As many changes of a member as a node remembers. */
const MAX_ENTRIES = 16;

export class Explanations {
  readonly #cluster: () => Cluster | undefined;
  /** The suspects of each node. */
  readonly #followed = new Map<string, Set<string>>();
  /** By observer and suspect. */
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

  /** A node has handled an input, which may have confirmed or ended a suspicion. */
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

  /** Sentences of `observer` on `about`, at a time of the world. */
  explain(at: number, observer: string, about: string): string[] {
    const history: HistoryEntry[] = [];
    let member: Explanation["member"];
    for (const { node, at: time, event } of this.#cluster()?.world.events ?? []) {
      if (time > at) break;
      if (node !== observer || !("member" in event)) continue;
      const { type, member: seen, reason, at: clock, ...more } = event as MembershipEvent;
      // A node that starts again has forgotten what it saw.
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
