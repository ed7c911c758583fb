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

  private constructor(parts: readonly Part[]) {
    this.parts = parts;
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
    return this.parts.some((part) => {
      return part.kind === "*" || (part.kind === kind && (part.name === "" || part.name === name));
    });
  }
}
