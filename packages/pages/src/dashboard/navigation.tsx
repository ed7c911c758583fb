/**
 * The parts of the dashboard, of which one is shown. The address has it, so links and the back button work.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import { ask, NotServed } from "./api.ts";

const PARTS = [
  ["members", "Members"],
  ["jobs", "Jobs"],
  ["data", "Data"],
  ["traffic", "Traffic"],
  ["serf", "Serf"],
] as const;

export type PagePart = (typeof PARTS)[number][0];

export function usePagePart(): PagePart {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = (): void => setHash(location.hash);
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  return PARTS.find(([part]) => hash === `#${part}`)?.[0] ?? "members";
}

export function PartLinks({ shown }: { shown: PagePart }) {
  const [hasSerf, setHasSerf] = useState(false);
  useEffect(() => {
    // A program's handler has no event handlers.
    ask("v1/dashboard/serf").then(
      () => setHasSerf(true),
      (error) => setHasSerf(!(error instanceof NotServed)),
    );
  }, []);
  return (
    <nav aria-label="Parts of the dashboard">
      {PARTS.filter(([part]) => part !== "serf" || hasSerf).map(([part, label]) => (
        <a key={part} href={`#${part}`} aria-current={part === shown ? "page" : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}
