/**
 * The member table as the application and the other protocols see it: without old peers. Queries
 * read through this view, and signals and events about members pass through it.
 * @see old-peers.ts
 * @module
 */
import type { Instant, NodeSignal, PeerId, Peers } from "../../../core/kernel/index.ts";
import type { CurrentCall } from "../current-call.ts";
import type { MemberEvent } from "../events.ts";
import type { GoneMembers } from "./gone-members.ts";
import type { Member, MemberView } from "./member.ts";
import type { MemberTable } from "./member-table.ts";
import type { OldPeers } from "./old-peers.ts";

export type DownReason = Extract<NodeSignal, { type: "peerDown" }>["reason"];

export class VisibleMembers {
  readonly #call: CurrentCall;
  readonly #peers: Peers;
  readonly #table: MemberTable;
  readonly #gone: GoneMembers;
  readonly #old: OldPeers;

  constructor(
    call: CurrentCall,
    peers: Peers,
    table: MemberTable,
    gone: GoneMembers,
    old: OldPeers,
  ) {
    this.#call = call;
    this.#peers = peers;
    this.#table = table;
    this.#gone = gone;
    this.#old = old;
  }

  get(name: string): Member | undefined {
    return this.#old.has(name) ? undefined : this.#table.get(name);
  }

  /** All members that an operator has not pruned, in the order in which they became known. */
  all(): Member[] {
    const gone = this.#gone;
    return this.#table
      .all()
      .filter(({ name }) => !this.#old.has(name) && (gone.size === 0 || !gone.isPruned(name)));
  }

  /** The number of alive members, excluding this node. */
  get size(): number {
    const hidden = this.#old.live.filter((name) => this.#table.get(name)?.state === "alive");
    return this.#table.size - hidden.length;
  }

  gone(now: Instant): MemberView[] {
    return this.#gone.all(now).filter(({ meta }) => !this.#old.isRefused(meta));
  }

  signal(type: "peerUp" | "peerSuspected" | "channelsLearnt", { name, peer }: Member): void {
    if (!this.#old.has(name)) this.#call.effects.signal({ type, peer });
  }

  /**
   * A change of address is signalled even for an old peer, because the process at the previous
   * address may have been visible.
   */
  signalDown(peer: PeerId, reason: DownReason): void {
    if (this.#old.has(this.#peers.nameOf(peer)) && reason !== "moved") return;
    this.#call.effects.signal({ type: "peerDown", peer, reason });
  }

  notify(event: MemberEvent): void {
    if (!this.#old.has(event.member.name)) this.#call.effects.notify(event);
  }
}
