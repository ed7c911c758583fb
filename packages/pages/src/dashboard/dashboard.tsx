/**
 * The dashboard: a headline with the state of the cluster, and the selected tab below it.
 *
 *     LiveCluster ──▶ headline, 24-hour chart, table of members, latest events
 *     the doctor ──▶ headline, remedies
 *     the agent, while a tab is shown ──▶ jobs and rings, shared data, traffic, Serf
 *
 * @module
 */
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { HearsayStats } from "hearsay";
import { clusterSentence, viewSentence } from "../parts/cluster-sentence.ts";
import type { ClusterSentence } from "../parts/cluster-sentence.ts";
import { clockTime, duration } from "../parts/duration.ts";
import { Unbroken } from "../parts/unbroken.tsx";
import { isolated } from "../parts/visible-text.ts";
import { askAgent } from "./api.ts";
import { DemoBar, useDemo } from "./demo-controls.tsx";
import type { FeedState } from "./event-feed.ts";
import { headline } from "./headline.ts";
import { JobsAndRings } from "./jobs-and-rings.tsx";
import { LiveCluster } from "./live-cluster.ts";
import { MembersPart } from "./members-part.tsx";
import { PartLinks, usePlace } from "./navigation.tsx";
import { membersIn, useOtherView } from "./other-view.ts";
import type { OtherView } from "./other-view.ts";
import { SerfActivity } from "./serf-activity.tsx";
import { SharedData } from "./shared-data.tsx";
import { TokenForm } from "./token-form.tsx";
import { Traffic } from "./traffic.tsx";
import { useAnswer } from "./use-answer.ts";
import { useExamination } from "./use-examination.ts";
import { ageLabel } from "./warnings.tsx";

const NO_ANSWER: ClusterSentence = {
  tone: "suspect",
  main: "The node is not responding",
  detail: "",
};

export function Dashboard() {
  const { cluster, feed, state, failure, observer, seenAt } = useCluster();
  const [viewed, showView] = useState<string>();
  const other = useOtherView(viewed, cluster);
  const demo = useDemo();
  const { part, open } = usePlace();
  const members = [...cluster.members.values()];
  const isLive = state === "live";
  const now = isLive ? cluster.now : seenAt;
  const source = isLive ? observer : undefined;
  // Poll the stats, because no event reports that a member is degraded or that the agent's own
  // database is failing.
  const stats = useAnswer<HearsayStats>(source && "v1/stats", { source, isForTitle: true }).value;
  const { degraded = [], isDatabaseFailing = false } = stats ?? {};
  const trouble = members
    .filter((member) => member.state === "suspect" || member.state === "dead")
    .map((member) => `${member.name} ${member.state}`)
    .concat(degraded.map(({ name }) => `${name} degraded`))
    .sort()
    .join("\n");
  const examination = useExamination(source, cluster, now, part === "traffic");
  const own = headline(
    clusterSentence(
      members.map((member) => ({ ...member, since: Date.parse(member.since) })),
      now,
    ),
    [
      ...(isDatabaseFailing ? [{ code: "database-failing" as const }] : []),
      ...examination.findings,
    ],
  );
  const seen = other?.alive && membersIn(other.alive, members);
  const isOtherStale = seen !== undefined && other?.failure !== undefined;
  let sentence = own;
  if (!isLive) sentence = NO_ANSWER;
  else if (other && seen) sentence = isOtherStale ? staleView(other, now) : viewSentence(seen);
  const { tone, main, detail } = sentence;
  const title = titleOf(state, sentence, isLive && seen ? viewed : observer);
  useLayoutEffect(() => {
    document.title = isolated(title);
  }, [title]);
  if (state === "locked") return <TokenForm onToken={() => feed.open()} />;
  if (observer === undefined) return <Waiting state={state} failure={failure} />;
  return (
    <main class={isLive ? "" : "is-stale"}>
      <header>
        <h1 class={tone}>{main}</h1>
        {detail !== "" && (
          <p class="detail">
            <Unbroken text={detail} />
          </p>
        )}
        <p class="aloud" role="status">
          {title}
        </p>
        {other && <ViewLine view={other} observer={observer} onBack={() => showView(undefined)} />}
        <p class={`feed ${state}`} hidden={other !== undefined && isLive}>
          {isLive
            ? `Live, as seen by ${observer} · ${ageLabel(examination, now)}`
            : `Retrying for ${duration(cluster.now - seenAt)}. Below is what ${observer} saw at ${clockTime(seenAt, cluster.now)}.`}
        </p>
        {!isLive && failure !== undefined && <p>Last error: {failure}.</p>}
        {demo && (
          <DemoBar
            demo={demo}
            observer={observer}
            onObserver={(name) => {
              askAgent(name);
              feed.open();
            }}
          />
        )}
        <PartLinks shown={part} />
      </header>
      <MembersPart
        {...{
          cluster,
          observer,
          now,
          isLive,
          seen,
          isOtherStale,
          demo,
          degraded,
          trouble,
          examination,
        }}
        open={part === "members" ? open : undefined}
        isHidden={part !== "members"}
        onView={showView}
      />
      {part !== "members" && (
        <div key={observer} class="pane">
          {part === "jobs" && <JobsAndRings members={members.length} />}
          {part === "data" && <SharedData open={open} />}
          {part === "traffic" && <Traffic />}
          {part === "serf" && <SerfActivity now={now} />}
        </div>
      )}
    </main>
  );
}

function staleView({ name, seenAt }: OtherView, now: number): ClusterSentence {
  const detail = `Below is what ${name} saw at ${clockTime(seenAt, now)}, ${duration(now - seenAt)} ago.`;
  return { tone: "suspect", main: "This view is stale", detail };
}

interface ViewLineProps {
  readonly view: OtherView;
  readonly observer: string;
  onBack(): void;
}

function ViewLine({ view: { name, alive, seenAt, failure }, observer, onBack }: ViewLineProps) {
  const label =
    alive === undefined ? `Asking ${name} …` : `As seen by ${name} at ${clockTime(seenAt, seenAt)}`;
  return (
    <p class={failure === undefined ? "feed" : "feed stale"}>
      {failure === undefined ? label : `${name} is not responding: ${failure}`}
      {" · "}
      <button type="button" class="link" onClick={onBack}>
        back to {observer}
      </button>
    </p>
  );
}

function Waiting({ state, failure }: { state: FeedState; failure: string | undefined }) {
  return (
    <main>
      <header>
        <h1>{state === "stale" ? NO_ANSWER.main : "Connecting to the node …"}</h1>
        {state === "stale" && <p class="feed stale">Retrying …</p>}
        {failure !== undefined && <p>Last error: {failure}.</p>}
      </header>
    </main>
  );
}

function titleOf(state: FeedState, { main }: ClusterSentence, observer?: string): string {
  if (state === "locked") return "Token needed · hearsay";
  if (observer === undefined) return "hearsay";
  return state === "live" ? `${main} · ${observer}` : `No answer from ${observer}`;
}

/**
 * Re-renders when data changes, at most once per frame, and also every second to update the
 * displayed times.
 */
function useCluster(): LiveCluster {
  const [live] = useState(() => new LiveCluster());
  const [, setFrame] = useState(0);
  useEffect(() => live.run(() => setFrame((count) => count + 1)), [live]);
  return live;
}
