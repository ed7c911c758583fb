/**
 * Shows in sentences where other members see another cluster than this agent.
 *
 * The page asks other members if a member is suspect or dead, and on demand. Each request reads one
 * list of members, and changes nothing.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { ViewJson } from "../../../agent/src/http/routes/member-views.ts";
import { nameList } from "../parts/amounts.ts";
import { askJson } from "./api.ts";
import { differences } from "./view-differences.ts";

/**
 * Number of members that the page asks. In larger clusters, these are spread evenly over the list.
 * The cost must not grow with the cluster.
 */
const MAX_ASKED = 12;
/** Two long lists at once would hold up the agent. So a second request begins only if the first takes this long. */
const SLOW_MS = 500;
/** Further ones are folded. Chosen by eye. */
const MAX_SENTENCES = 2;
/**
 * The page waits this long before it compares, because an update needs a moment to reach all nodes. Many
 * rounds of gossip.
 */
const SETTLE_MS = 5000;

interface Comparison {
  readonly asked: number;
  readonly silent: readonly string[];
  readonly sentences: readonly string[];
}

export interface OtherViewsProps {
  readonly observer: string;
  readonly members: readonly MemberJson[];
  /** This text changes when the state of a member gets worse. */
  readonly trouble: string;
}

export function OtherViews({ observer, members, trouble }: OtherViewsProps) {
  const [result, setResult] = useState<Comparison | "asking">();
  const round = useRef(0);
  const alive = members.filter(({ state }) => state === "alive").map(({ name }) => name);
  const others = alive.filter((name) => name !== observer);
  const compare = async (): Promise<void> => {
    setResult("asking");
    const step = Math.max(1, Math.ceil(others.length / MAX_ASKED));
    const asked = others.filter((_, i) => i % step === 0);
    const views: ViewJson[] = [];
    const silent: string[] = [];
    const own = ++round.current;
    let previous: Promise<unknown> | undefined;
    for (const name of asked) {
      if (own !== round.current) return;
      const path = `v1/members/${encodeURIComponent(name)}/view`;
      const answer = askJson<ViewJson>(path, { method: "POST" }).then(
        (view) => views.push(view),
        () => silent.push(name),
      );
      await Promise.race([answer, new Promise((resolve) => setTimeout(resolve, SLOW_MS))]);
      await previous;
      previous = answer;
    }
    await previous;
    if (own !== round.current) return;
    setResult({ asked: views.length, silent, sentences: differences(alive, views) });
  };
  useEffect(() => {
    // The result was about another state of the cluster.
    round.current++;
    setResult(undefined);
    if (trouble === "") return undefined;
    const timer = setTimeout(() => {
      if (document.visibilityState === "visible") void compare();
    }, SETTLE_MS);
    return () => clearTimeout(timer);
  }, [trouble]);
  if (others.length === 0) return null;
  const isAsking = result === "asking";
  const shown = result === undefined || isAsking ? undefined : result;
  return (
    <section aria-busy={isAsking}>
      <h2>What others see</h2>
      {shown?.sentences.slice(0, MAX_SENTENCES).map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
      {shown && shown.sentences.length > MAX_SENTENCES && (
        <details>
          <summary>{shown.sentences.length - MAX_SENTENCES} more</summary>
          {shown.sentences.slice(MAX_SENTENCES).map((sentence) => (
            <p key={sentence}>{sentence}</p>
          ))}
        </details>
      )}
      {shown && shown.silent.length > 0 && <p>No answer from {nameList(shown.silent)}.</p>}
      <p class="soft">
        {isAsking && "Asking other members …"}
        {shown && shown.asked > 0 && shown.sentences.length === 0 && (
          <>
            {shown.asked === 1
              ? "The other member that was asked sees"
              : `${shown.asked} others see`}{" "}
            the same.{" "}
          </>
        )}
        {!isAsking && (
          <button type="button" class="link" onClick={() => void compare()}>
            {shown ? "Compare again" : "Compare with other members"}
          </button>
        )}
      </p>
    </section>
  );
}
