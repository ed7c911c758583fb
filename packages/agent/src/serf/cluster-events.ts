/**
 * Coalesces the events of the cluster, as Serf's agent does for its scripts and clients.
 *
 *     member changes, coalescable user events ──▶ emitted after 1 s of quiet, or 3 s at most
 *     other user events, queries              ──▶ emitted at once
 *
 * Member events state the difference from what was last emitted about the member, so a later change
 * in a batch never hides an earlier one. Among user events with the same name, only the latest are
 * emitted.
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { HearsayNode, MemberView, SerfQuestion, SerfUserEvent } from "hearsay";
import type { MemberKind } from "./event-filter.ts";
import { followMembers } from "./member-events.ts";

/** Serf's QuiescentPeriod and CoalescePeriod, as its agent sets them. */
const QUIET_MS = 1000;
const LONGEST_MS = 3000;

export type ClusterEvent =
  | { readonly kind: MemberKind; readonly members: readonly MemberView[] }
  | { readonly kind: "user"; readonly event: SerfUserEvent }
  | { readonly kind: "query"; readonly question: SerfQuestion };

type Listener = (event: ClusterEvent) => void;

interface Change {
  readonly kind: MemberKind;
  readonly member: MemberView;
}

export class ClusterEvents {
  readonly #listeners = new Set<Listener>();
  readonly #members = new Debounce(() => this.#emitMembers());
  readonly #events = new Debounce(() => this.#emitEvents());
  /** The latest change of each member, until that change is emitted. */
  #changes = new Map<string, Change>();
  /** The last emitted change of each member. */
  readonly #lastEmitted = new Map<string, Change>();
  #latest = new Map<string, readonly SerfUserEvent[]>();
  #offs: readonly (() => void)[] = [];

  /**
   * Subscribes to the node's events. Call this before the node starts, because coalescing needs all
   * earlier changes.
   */
  follow(node: Pick<HearsayNode, "on" | "members" | "serf">): void {
    this.#offs = [
      followMembers(node, (kind, member) => {
        // Delete the entry first, so that the latest change is emitted last.
        this.#changes.delete(member.name);
        this.#changes.set(member.name, { kind, member });
        this.#members.extend();
      }),
      node.serf.on("event", (event) => this.#take(event)),
      node.serf.on("query", (question) => this.#emit({ kind: "query", question })),
    ];
  }

  /** @returns a function that removes the listener */
  on(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Unsubscribes from the node, and drops the events that have not been emitted yet. */
  close(): void {
    for (const off of this.#offs) off();
    this.#members.close();
    this.#events.close();
  }

  #take(event: SerfUserEvent): void {
    if (!event.coalesce) return this.#emit({ kind: "user", event });
    const held = this.#latest.get(event.name) ?? [];
    const heldTime = held[0]?.ltime ?? 0;
    // Two members can send events at the same Lamport time. Neither event is later than the other,
    // so both are kept.
    if (event.ltime > heldTime) this.#latest.set(event.name, [event]);
    else if (event.ltime === heldTime) this.#latest.set(event.name, [...held, event]);
    this.#events.extend();
  }

  #emitMembers(): void {
    const changes = this.#changes;
    this.#changes = new Map();
    const byKind = new Map<MemberKind, MemberView[]>();
    const reaped: MemberView[] = [];
    for (const [name, change] of changes) {
      const { member } = change;
      const kind = kindToEmit(change, this.#lastEmitted.get(name));
      if (kind !== undefined) {
        this.#lastEmitted.set(name, { kind, member });
        if (byKind.get(kind)?.push(member) === undefined) byKind.set(kind, [member]);
      }
      if (change.kind !== "member-reap") continue;
      this.#lastEmitted.delete(name);
      reaped.push(member);
    }
    if (reaped.length > 0) byKind.set("member-reap", reaped);
    for (const [kind, members] of byKind) this.#emit({ kind, members });
  }

  #emitEvents(): void {
    const latest = this.#latest;
    this.#latest = new Map();
    for (const events of latest.values()) {
      for (const event of events) this.#emit({ kind: "user", event });
    }
  }

  #emit(event: ClusterEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}

/** Returns the event that takes a listener from `last` to the member's current state, if any. */
function kindToEmit({ kind, member }: Change, last: Change | undefined): MemberKind | undefined {
  if (!isLive(kind)) {
    // A member can be reaped before its leave or failure has been emitted.
    const beforeReap = member.state === "left" ? "member-leave" : "member-failed";
    const end = kind === "member-reap" ? beforeReap : kind;
    return end === last?.kind ? undefined : end;
  }
  const isKnown = last !== undefined && isLive(last.kind) && last.member.address === member.address;
  if (!isKnown) return "member-join";
  // A crash is known so soon that the failure and the next join often share a batch. The batch
  // must not hide the tags of the new process.
  const isUpdated = kind === "member-update" || !isDeepStrictEqual(member.tags, last.member.tags);
  return isUpdated ? "member-update" : undefined;
}

function isLive(kind: MemberKind): boolean {
  return kind === "member-join" || kind === "member-update";
}

/**
 * Calls its callback after `QUIET_MS` without a call of `extend`, or at the latest `LONGEST_MS`
 * after the first call.
 */
class Debounce {
  readonly #end: () => void;
  #quiet: NodeJS.Timeout | undefined;
  #longest: NodeJS.Timeout | undefined;

  constructor(end: () => void) {
    this.#end = () => {
      this.close();
      end();
    };
  }

  extend(): void {
    clearTimeout(this.#quiet);
    this.#quiet = setTimeout(this.#end, QUIET_MS);
    this.#longest ??= setTimeout(this.#end, LONGEST_MS);
  }

  close(): void {
    clearTimeout(this.#quiet);
    clearTimeout(this.#longest);
    this.#longest = undefined;
  }
}
