/**
 * Reports membership changes as the events of Serf's agent.
 *
 *     join, update, leave, fail    ──▶ member-join, member-update, member-leave, member-failed
 *     a new address                ──▶ member-join
 *     removed from the member list ──▶ member-reap
 *
 * A restart is not reported, because in Serf `member-update` means that the member's tags have
 * changed. If the new process has other tags, a second `update` reports them.
 * @module
 */
import type { HearsayNode, MemberView } from "hearsay";
import type { MemberKind } from "./event-filter.ts";

/** Serf's default ReapInterval. */
const REAP_EVERY_MS = 15_000;

const KINDS = {
  join: "member-join",
  alive: "member-join",
  leave: "member-leave",
  fail: "member-failed",
  update: "member-update",
} as const satisfies Record<string, MemberKind>;

/** @returns a function that unsubscribes the listener */
export function followMembers(
  node: Pick<HearsayNode, "on" | "members">,
  listener: (kind: MemberKind, member: MemberView) => void,
): () => void {
  const gone = new Map<string, MemberView>();
  /**
   * The timer runs only while there are members that have left or failed, so that it does not wake
   * an idle agent.
   */
  let timer: NodeJS.Timeout | undefined;
  const offs = (["join", "alive", "leave", "fail", "update"] as const).map((type) => {
    return node.on(type, ({ member, reason }) => {
      const hasMoved = reason.type === "moved";
      // A suspect member that returns at another address may cause only the event `alive`.
      if (reason.type === "restarted" || (type === "alive" && !hasMoved)) return;
      if (type === "leave" || type === "fail") gone.set(member.name, member);
      else gone.delete(member.name);
      if (gone.size > 0) timer ??= setInterval(reap, REAP_EVERY_MS).unref();
      listener(hasMoved ? "member-join" : KINDS[type], member);
    });
  });
  const reap = (): void => {
    if (gone.size === 0) {
      clearInterval(timer);
      timer = undefined;
      return;
    }
    const listed = new Set(node.members({ gone: true }).map(({ name }) => name));
    for (const [name, member] of gone) {
      if (listed.has(name)) continue;
      gone.delete(name);
      listener("member-reap", member);
    }
  };
  return () => {
    clearInterval(timer);
    for (const off of offs) off();
  };
}
