/**
 * The cluster as another member sees it. The agent requests that member's list of members, which
 * has no side effects.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { ViewJson } from "../../../agent/src/http/routes/member-views.ts";
import { askJson } from "./api.ts";

/** The polling interval. It is short enough for a user, and puts little load on the agent. */
const EVERY_MS = 10_000;

export interface OtherView {
  /** The member whose view is shown. */
  readonly name: string;
  /**
   * The names of the members that this member sees as alive, or `undefined` before its first
   * response.
   */
  readonly alive: ReadonlySet<string> | undefined;
  readonly seenAt: number;
  /** The reason why the latest request failed. */
  readonly failure?: string;
}

/**
 * @returns the view, and a function that selects a member's view, or the agent's own view if called
 * with `undefined`
 */
export function useOtherView(): [OtherView | undefined, (name: string | undefined) => void] {
  const [name, show] = useState<string>();
  const [view, setView] = useState<OtherView>();
  useEffect(() => {
    if (name === undefined) return undefined;
    let isOpen = true;
    setView({ name, alive: undefined, seenAt: Date.now() });
    const read = (): void => {
      if (document.visibilityState !== "visible") return;
      askJson<ViewJson>(`v1/members/${encodeURIComponent(name)}/view`, { method: "POST" }).then(
        ({ alive }) => isOpen && setView({ name, alive: new Set(alive), seenAt: Date.now() }),
        ({ message: failure }: Error) =>
          isOpen && setView((before) => before && { ...before, failure }),
      );
    };
    read();
    const timer = setInterval(read, EVERY_MS);
    return () => {
      isOpen = false;
      clearInterval(timer);
    };
  }, [name]);
  return [name === undefined ? undefined : view, show];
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
