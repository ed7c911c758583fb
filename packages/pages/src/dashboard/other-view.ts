/**
 * The cluster as another member sees it. The agent requests that member's list of members, which
 * has no side effects.
 * @module
 */
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { ViewJson } from "../../../agent/src/http/routes/member-views.ts";
import type { Cluster } from "./cluster.ts";
import { pauseFor } from "../../../agent/src/http/dashboard/pace.ts";
import { useAnswer } from "./use-answer.ts";

/** The longest pause between two requests, each of which transfers a whole list of members. */
const MAX_PAUSE_MS = 10_000;
/** A member that takes longer to answer counts as not responding. */
const TIMEOUT_MS = 4000;

export interface OtherView {
  /** The member whose view is shown. */
  readonly name: string;
  /**
   * The names of the members that this member sees as alive, or `undefined` before its first
   * response.
   */
  readonly alive: ReadonlySet<string> | undefined;
  /** The time of `alive`, by the agent's clock. */
  readonly seenAt: number;
  /** The reason why the member no longer provides its view. */
  readonly failure: string | undefined;
}

/** @param name the member whose view is wanted, or `undefined` for the agent's own view */
export function useOtherView(name: string | undefined, cluster: Cluster): OtherView | undefined {
  const state = name && cluster.members.get(name)?.state;
  const { value, at, failure } = useAnswer<ViewJson>(
    name && `v1/members/${encodeURIComponent(name)}/view`,
    {
      method: "POST",
      everyMs: Math.min(MAX_PAUSE_MS, pauseFor(cluster.members.size)),
      timeoutMs: TIMEOUT_MS,
      version: state,
    },
  );
  if (name === undefined) return undefined;
  // A suspect member may still answer, in which case its view is current.
  const isGone = state !== "alive" && state !== "suspect";
  return {
    name,
    alive: value && new Set(value.alive),
    seenAt: cluster.agentTime(at ?? Date.now()),
    failure: isGone ? (state === "dead" ? "it is dead" : "it has left") : failure,
  };
}

/**
 * Returns all members that the agent or the other member knows, each with its state in the other
 * member's view.
 */
export function membersIn(
  alive: ReadonlySet<string>,
  members: readonly MemberJson[],
): readonly MemberJson[] {
  const known = members.filter(({ state, name }) => state !== "left" || alive.has(name));
  const names = new Set(known.map(({ name }) => name));
  const more = [...alive].filter((name) => !names.has(name));
  return [
    ...known.map((member) => {
      const state = alive.has(member.name) ? "alive" : "dead";
      return Object.assign({}, member, { state } as const);
    }),
    ...more.map((name): MemberJson => {
      const reason = { type: "heardAlive", text: "" };
      const since = new Date(0).toISOString();
      return { name, state: "alive", address: "", incarnation: 0, tags: {}, since, reason };
    }),
  ];
}
