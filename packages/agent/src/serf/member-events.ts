/**
 * What happens to members, as Serf's agent reports it.
 *
 *     join, update, leave, fail ──▶ member-join, member-update, member-leave, member-failed
 *     not listed any more       ──▶ member-reap
 *
 * @module
 */
import type { HearsayNode, MemberView } from "hearsay";
import type { MemberKind } from "./event-filter.ts";

/** Serf's default ReapInterval. */
const REAP_EVERY_MS = 15_000;

const KINDS = {
  join: "member-join",
  leave: "member-leave",
  fail: "member-failed",
  update: "member-update",
} as const satisfies Record<string, MemberKind>;

/** @returns a function that stops it */
export function followMembers(
  node: Pick<HearsayNode, "on" | "members">,
  listener: (kind: MemberKind, member: MemberView) => void,
): () => void {
  const gone = new Map<string, MemberView>();
  const offs = (["join", "leave", "fail", "update"] as const).map((type) => {
    return node.on(type, ({ member }) => {
      if (type === "leave" || type === "fail") gone.set(member.name, member);
      else gone.delete(member.name);
      listener(KINDS[type], member);
    });
  });
  const reap = (): void => {
    if (gone.size === 0) return;
    const listed = new Set(node.members({ gone: true }).map(({ name }) => name));
    for (const [name, member] of gone) {
      if (listed.has(name)) continue;
      gone.delete(name);
      listener("member-reap", member);
    }
  };
  const timer = setInterval(reap, REAP_EVERY_MS).unref();
  return () => {
    clearInterval(timer);
    for (const off of offs) off();
  };
}
