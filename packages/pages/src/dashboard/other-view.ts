/**
 * The cluster as another member sees it. The agent asks that member for its list, which changes nothing.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { ViewJson } from "../../../agent/src/http/routes/member-views.ts";
import { askJson } from "./api.ts";

/** Fresh enough for a person, and little load for the agent. */
const EVERY_MS = 10_000;

export interface OtherView {
  /** The member whose view is shown. */
  readonly name: string;
  /** Names of the members that it sees alive; `undefined` before its first answer. */
  readonly alive: ReadonlySet<string> | undefined;
  readonly seenAt: number;
  /** Why there is no newer list. */
  readonly failure?: string;
}

/** @returns the view, and a function that shows that of a member, or of the agent itself again */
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

/** All members that the agent or the other member knows, with the state in the other's view. */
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
