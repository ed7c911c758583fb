/**
 * The tabs of the dashboard. The URL holds the selected tab, so that links and the back button
 * work.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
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

export function usePagePart(): PagePart {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = (): void => setHash(location.hash);
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  return SERVED.find(([part]) => hash === `#${part}`)?.[0] ?? "members";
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
