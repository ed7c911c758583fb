/**
 * Which events of the cluster a script or a client wants, as Serf spells it.
 *
 *     member-join,user:deploy,query      kinds with commas between them; a name after a colon
 *     *                                  all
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

/** What can happen to a member, under Serf's names. */
export type MemberKind = (typeof MEMBER_KINDS)[number];

export type EventKind = MemberKind | "user" | "query";

interface Part {
  readonly kind: string;
  /** Empty for all names. */
  readonly name: string;
}

const KINDS: ReadonlySet<string> = new Set([...MEMBER_KINDS, "user", "query", "*"]);

export class EventFilter {
  readonly parts: readonly Part[];
  /** The same by kind: each event is compared with the filters of hundreds of streams. */
  readonly #names = new Map<string, Set<string>>();

  private constructor(parts: readonly Part[]) {
    this.parts = parts;
    for (const { kind, name } of parts) {
      this.#names.set(kind, (this.#names.get(kind) ?? new Set<string>()).add(name));
    }
  }

  /** `undefined` for what names no kinds of events. */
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
