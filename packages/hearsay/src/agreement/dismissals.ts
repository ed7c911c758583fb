/**
 * Brings an operator's `forceLeave` to all members, since any of them may have a view with that name.
 * @module
 */
import type { SessionEffects } from "../kernel/index.ts";
import type { AgreementEvent } from "./events.ts";
import type { ClusterRoster } from "./roster.ts";
import type { AgreementMessage } from "./wire.ts";

type Effects = SessionEffects<AgreementMessage>;

export type SavedDismissals = readonly (readonly [id: number, pending: readonly string[]])[];

export class Dismissals {
  readonly #roster: ClusterRoster;
  /** By command, the members that have not answered, while none has known the name. */
  readonly #pending = new Map<number, Set<string>>();

  constructor(roster: ClusterRoster) {
    this.#roster = roster;
  }

  /** @param isKnown whether this node knows the name itself */
  spread(id: number, name: string, isKnown: boolean, effects: Effects): void {
    const others = this.#roster.listeners.filter((other) => other !== name);
    for (const other of others)
      effects.post(this.#roster.peerOf(other), { type: "dismiss", id, name });
    this.#pending.set(id, new Set(others));
    this.hear("", id, isKnown, effects);
  }

  hear(from: string, id: number, isKnown: boolean, effects: Effects): void {
    const pending = this.#pending.get(id);
    pending?.delete(from);
    if (pending === undefined || (pending.size > 0 && !isKnown)) return;
    this.#pending.delete(id);
    const event: AgreementEvent = { type: "memberDismissed", id, isKnown };
    effects.notify(event);
  }

  /** This member will not answer. */
  lose(name: string, effects: Effects): void {
    for (const id of this.#pending.keys()) this.hear(name, id, false, effects);
  }

  save(): SavedDismissals {
    return Array.from(this.#pending, ([id, names]) => [id, [...names]]);
  }

  restore(saved: SavedDismissals): void {
    for (const [id, names] of saved) this.#pending.set(id, new Set(names));
  }
}
