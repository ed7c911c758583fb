/**
 * Describes, in sentences, how other members' views of the cluster differ from this agent's view.
 *
 * The page queries other members while a member is suspect or dead or the views differ, and on
 * demand. Each request reads one list of members and has no side effects.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { ViewJson } from "../../../agent/src/http/routes/member-views.ts";
import { nameList } from "../parts/amounts.ts";
import { clockTime } from "../parts/duration.ts";
import { askJson } from "./api.ts";
import { pauseFor } from "../../../agent/src/http/dashboard/pace.ts";
import { differences } from "./view-differences.ts";

/**
 * The maximum number of members that the page queries, because the cost must not grow with the
 * cluster. In a larger cluster, the queried members are spread evenly over the list.
 */
const MAX_ASKED = 12;
/**
 * A second request starts only if the first has taken this long, because two long lists at once
 * would slow down the agent.
 */
const SLOW_MS = 500;
/** Further sentences are collapsed. The limit was chosen by eye. */
const MAX_SENTENCES = 2;
/**
 * The page waits this long, which is many gossip rounds, before it compares the views, because an
 * update takes time to reach all nodes.
 */
const SETTLE_MS = 5000;

interface Comparison {
  readonly at: number;
  readonly asked: number;
  readonly silent: readonly string[];
  readonly sentences: readonly string[];
}

export interface OtherViewsProps {
  readonly observer: string;
  readonly members: readonly MemberJson[];
  /** A string that changes when the state of a member gets worse. */
  readonly trouble: string;
}

export function OtherViews({ observer, members, trouble }: OtherViewsProps) {
  const [shown, setResult] = useState<Comparison>();
  const [isAsking, setAsking] = useState(false);
  const round = useRef(0);
  const alive = members.filter(({ state }) => state === "alive").map(({ name }) => name);
  const others = alive.filter((name) => name !== observer);
  const state = JSON.stringify([observer, trouble, alive.toSorted()]);
  const compare = async (): Promise<void> => {
    setAsking(true);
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
    setAsking(false);
    setResult({
      at: Date.now(),
      asked: views.length,
      silent,
      sentences: differences(alive, views),
    });
  };
  useEffect(() => {
    // Discard the result, because it describes an earlier state of the cluster.
    round.current++;
    setResult(undefined);
    setAsking(false);
  }, [state]);
  const isDue = trouble !== "" || (shown && shown.sentences.length + shown.silent.length > 0);
  useEffect(() => {
    if (!isDue || isAsking) return undefined;
    const pauseMs = shown ? Math.max(SETTLE_MS, pauseFor(members.length)) : SETTLE_MS;
    const timer = setInterval(() => document.hidden || void compare(), pauseMs);
    return () => clearInterval(timer);
  }, [state, isDue, isAsking]);
  if (others.length === 0) return null;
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
        {isAsking && !shown && "Asking other members … "}
        {shown && shown.asked > 0 && shown.sentences.length === 0 && (
          <>
            {shown.asked === 1
              ? "The other member that was asked sees"
              : `${shown.asked} others see`}{" "}
            the same.{" "}
          </>
        )}
        {shown && `Compared at ${clockTime(shown.at, shown.at)}. `}
        <button type="button" class="link" onClick={() => isAsking || void compare()}>
          {shown ? "Compare again" : "Compare with other members"}
        </button>
      </p>
    </section>
  );
}
