/**
 * The events of the cluster, coalesced as Serf's agent does for its scripts and clients.
 *
 *     members, and events that may be combined ──▶ held until 1 s is quiet, for 3 s at most ──▶ emitted
 *     other events, and queries ──▶ emitted at once
 *
 * Only the last change of each member is emitted, and none if it is back in its last emitted state. Of events with one name, only the latest are emitted.
 * @module
 */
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
  /** The last change of each member that is not emitted yet. */
  #changes = new Map<string, Change>();
  /** The last emitted change of each member. */
  readonly #lastEmitted = new Map<string, MemberKind>();
  #latest = new Map<string, readonly SerfUserEvent[]>();
  #offs: readonly (() => void)[] = [];

  /** Call it before the node starts, because coalescing needs all earlier changes. */
  follow(node: Pick<HearsayNode, "on" | "members" | "serf">): void {
    this.#offs = [
      followMembers(node, (kind, member) => {
        // The latest change is emitted last.
        this.#changes.delete(member.name);
        this.#changes.set(member.name, { kind, member });
        this.#members.extend();
      }),
      node.serf.on("event", (event) => this.#take(event)),
      node.serf.on("query", (question) => this.#emit({ kind: "query", question })),
    ];
  }

  /** @returns a function that stops it */
  on(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Drops the events that are held. */
  close(): void {
    for (const off of this.#offs) off();
    this.#members.close();
    this.#events.close();
  }

  #take(event: SerfUserEvent): void {
    if (!event.coalesce) return this.#emit({ kind: "user", event });
    const held = this.#latest.get(event.name) ?? [];
    const heldTime = held[0]?.ltime ?? 0;
    // Two members can send at the same Lamport time. Neither is the latest then.
    if (event.ltime > heldTime) this.#latest.set(event.name, [event]);
    else if (event.ltime === heldTime) this.#latest.set(event.name, [...held, event]);
    this.#events.extend();
  }

  #emitMembers(): void {
    const changes = this.#changes;
    this.#changes = new Map();
    const byKind = new Map<MemberKind, MemberView[]>();
    for (const [name, { kind, member }] of changes) {
      if (this.#lastEmitted.get(name) === kind && kind !== "member-update") continue;
      if (kind === "member-reap") this.#lastEmitted.delete(name);
      else this.#lastEmitted.set(name, kind);
      if (byKind.get(kind)?.push(member) === undefined) byKind.set(kind, [member]);
    }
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

/** Calls back after a quiet period, or after the longest period. */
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
