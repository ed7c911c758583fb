/**
 * A filter, in Serf's syntax, that selects the cluster events that a script or a client receives.
 *
 *     member-join,user:deploy,query      comma-separated kinds; an event name follows a colon
 *     *                                  all events
 *
 * @module
 */

const MEMBER_KINDS = [
  "member-join",
  "member-leave",
  "member-failed",
  "member-update",
  "member-reap",
] as const;

/** Serf's names for the kinds of member events. */
export type MemberKind = (typeof MEMBER_KINDS)[number];

export type EventKind = MemberKind | "user" | "query";

interface Part {
  readonly kind: string;
  /** The name of the event or query. The empty string matches every name. */
  readonly name: string;
}

const KINDS: ReadonlySet<string> = new Set([...MEMBER_KINDS, "user", "query", "*"]);

export class EventFilter {
  readonly parts: readonly Part[];
  /**
   * The names in `parts`, indexed by kind, because each event is compared with the filters of
   * hundreds of streams.
   */
  readonly #names = new Map<string, Set<string>>();

  private constructor(parts: readonly Part[]) {
    this.parts = parts;
    for (const { kind, name } of parts) {
      this.#names.set(kind, (this.#names.get(kind) ?? new Set<string>()).add(name));
    }
  }

  /** Parses a filter. Returns `undefined` if any part is not a known kind of event. */
  static parse(spelled: string): EventFilter | undefined {
    const parts = (spelled || "*").split(",").map((part) => {
      const [, kind = part, name = ""] = /^(user|query):(.*)$/su.exec(part) ?? [];
      return { kind, name };
    });
    return parts.every(({ kind }) => KINDS.has(kind)) ? new EventFilter(parts) : undefined;
  }

  wants(kind: EventKind, name = ""): boolean {
    const names = this.#names.get(kind);
    return this.#names.has("*") || (names !== undefined && (names.has("") || names.has(name)));
  }
}
