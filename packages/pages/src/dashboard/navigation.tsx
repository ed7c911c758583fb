/**
 * The tabs of the dashboard. The URL holds the selected tab and the open member or map, as in
 * `#data/flags`, so that links, reloads and the back button work.
 * @module
 */
import { useLayoutEffect, useState } from "preact/hooks";
import { HOST } from "./host.ts";

const PARTS = [
  ["members", "Members"],
  ["jobs", "Jobs"],
  ["data", "Data"],
  ["traffic", "Traffic"],
  ["serf", "Serf"],
] as const;

/**
 * Only agents have the Serf tab, because an application that embeds hearsay has no Serf event
 * handlers.
 */
const SERVED = PARTS.filter(([part]) => part !== "serf" || HOST === "agent" || HOST === "demo");

export type PagePart = (typeof PARTS)[number][0];

export interface Place {
  readonly part: PagePart;
  /** The name of the open member or map. */
  readonly open: string | undefined;
}

export function goTo(part: PagePart, open?: string): void {
  const name = open === undefined ? "" : `/${encodeURIComponent(open.toWellFormed())}`;
  location.hash = part + name;
}

export function usePlace(): Place {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    const follow = (): void => setHash(location.hash);
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  const [, wanted, name] = /^#([^/]*)(?:\/(.+))?$/u.exec(hash) ?? [];
  const part = SERVED.find(([one]) => one === wanted)?.[0];
  if (part === undefined) return { part: "members", open: undefined };
  return { part, open: name && decoded(name) };
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    // A URL that was typed by hand can have a plain percent sign.
    return name;
  }
}

export function PartLinks({ shown }: { shown: PagePart }) {
  return (
    <nav aria-label="Parts of the dashboard">
      {SERVED.map(([part, label]) => (
        <a key={part} href={`#${part}`} aria-current={part === shown ? "page" : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}
