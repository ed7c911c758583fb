/**
 * Sends an operator's `forceLeave` to all members, since any of them may have a view with that
 * name.
 * @module
 */
import type { SessionEffects } from "../kernel/index.ts";
import type { AgreementEvent } from "./events.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { AgreementMessage } from "./wire.ts";

type Effects = SessionEffects<AgreementMessage>;

export type SavedForceLeaves = readonly (readonly [id: number, pending: readonly string[]])[];

export class ForceLeaves {
  readonly #cluster: ClusterState;
  /**
   * For each command, the members that have not answered. It ends early when one knows the name.
   */
  readonly #pending = new Map<number, Set<string>>();

  constructor(cluster: ClusterState) {
    this.#cluster = cluster;
  }

  /** @param isKnown whether this node knows the name itself */
  spread(id: number, name: string, isKnown: boolean, effects: Effects): void {
    const others = this.#cluster.participants.filter((other) => other !== name);
    for (const other of others)
      effects.post(this.#cluster.peerOf(other), { type: "dismiss", id, name });
    this.#pending.set(id, new Set(others));
    this.onAnswer("", id, isKnown, effects);
  }

  onAnswer(from: string, id: number, isKnown: boolean, effects: Effects): void {
    const pending = this.#pending.get(id);
    pending?.delete(from);
    if (pending === undefined || (pending.size > 0 && !isKnown)) return;
    this.#pending.delete(id);
    const event: AgreementEvent = { type: "memberDismissed", id, isKnown };
    effects.notify(event);
  }

  /** This member will not answer. */
  lose(name: string, effects: Effects): void {
    for (const id of this.#pending.keys()) this.onAnswer(name, id, false, effects);
  }

  save(): SavedForceLeaves {
    return Array.from(this.#pending, ([id, names]) => [id, [...names]]);
  }

  restore(saved: SavedForceLeaves): void {
    for (const [id, names] of saved) this.#pending.set(id, new Set(names));
  }
}
