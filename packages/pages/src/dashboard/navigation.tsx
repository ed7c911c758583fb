/**
 * The parts of the dashboard, of which one is shown. The address has it, so links and the back button work.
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

/** A program has no event handlers. */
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
