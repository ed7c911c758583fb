/**
 * The dashboard: the state of the cluster in one sentence, its last 24 hours, its members, and what to do.
 *
 *     LiveCluster ──▶ sentence, strip, tiles, latest events
 *     the agent, when asked ──▶ the story of a member, warnings, shared data
 *
 * @module
 */
import { Fragment } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { clusterSentence, viewSentence } from "../parts/cluster-sentence.ts";
import type { ClusterSentence } from "../parts/cluster-sentence.ts";
import { clockTime, duration } from "../parts/duration.ts";
import { TimeLine } from "../parts/time-line.tsx";
import { Unbroken } from "../parts/unbroken.tsx";
import { askAgent } from "./api.ts";
import { DemoBar, NodeButtons, useDemo } from "./demo-controls.tsx";
import { DayStrip } from "./day-strip.tsx";
import { eventEntry } from "./event-entry.ts";
import type { FeedState } from "./event-feed.ts";
import { LiveCluster } from "./live-cluster.ts";
import { MemberStory } from "./member-story.tsx";
import { Members } from "./members.tsx";
import { membersIn, useOtherView } from "./other-view.ts";
import type { OtherView } from "./other-view.ts";
import { OtherViews } from "./other-views.tsx";
import { SharedData } from "./shared-data.tsx";
import { TokenForm } from "./token-form.tsx";
import { Warnings } from "./warnings.tsx";

export function Dashboard() {
  const { cluster, feed, state, observer, seenAt } = useCluster();
  const [open, setOpen] = useState<string>();
  const [other, showView] = useOtherView();
  const demo = useDemo();
  const opener = useRef<Element | null>(null);
  const { now } = cluster;
  const members = [...cluster.members.values()];
  const sentence = clusterSentence(
    members.map((member) => ({ ...member, since: Date.parse(member.since) })),
    now,
  );
  const close = (): void => {
    setOpen(undefined);
    if (opener.current instanceof HTMLElement) opener.current.focus();
  };
  const title = titleOf(state, sentence, observer);
  useLayoutEffect(() => {
    document.title = title;
  }, [title]);
  if (state === "locked") return <TokenForm onToken={() => feed.open()} />;
  if (observer === undefined) return <Waiting state={state} />;
  const isLive = state === "live";
  const seen = other?.alive && membersIn(other.alive, members);
  const shown =
    seen === undefined || other === undefined ? sentence : viewSentence(other.name, seen);
  const trouble = members
    .filter((member) => member.state === "suspect" || member.state === "dead")
    .map((member) => `${member.name} ${member.state}`)
    .join("\n");
  const latest = (
    <section key="latest">
      <h2>Latest events</h2>
      {cluster.latest.length === 0 && <p class="soft">Nothing has happened yet.</p>}
      <TimeLine now={now} entries={cluster.latest.map(eventEntry)} />
    </section>
  );
  const checks = (
    <Fragment key="checks">
      <Warnings trouble={trouble} />
      <OtherViews observer={observer} members={members} trouble={trouble} />
    </Fragment>
  );
  return (
    <main
      class={isLive ? "" : "is-stale"}
      onKeyDown={(event) => event.key === "Escape" && open !== undefined && close()}
    >
      <header>
        <h1 class={isLive ? shown.tone : "suspect"}>
          <b>{isLive ? shown.main : `${observer} does not answer`}</b>
          {isLive && shown.detail !== "" ? <Unbroken text={`: ${shown.detail}.`} /> : "."}
        </h1>
        <p class="aloud" role="status">
          {title}
        </p>
        {other && <ViewLine view={other} observer={observer} onBack={() => showView(undefined)} />}
        <p class={`feed ${state}`} hidden={other !== undefined && isLive}>
          {isLive
            ? `Live, as seen by ${observer}`
            : `Trying again for ${duration(now - seenAt)}. Below is what it saw at ${clockTime(seenAt, now)}.`}
        </p>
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
      </header>
      {cluster.history && (
        <DayStrip
          history={cluster.history}
          now={now}
          members={members.filter(({ state: of }) => of === "alive" || of === "suspect").length}
        />
      )}
      <Members
        {...{ now, open }}
        members={seen ?? members}
        isOtherView={seen !== undefined}
        onOpen={(name) => {
          opener.current = document.activeElement;
          setOpen(name === open ? undefined : name);
        }}
      />
      <aside>
        {open !== undefined && (
          <MemberStory name={open} member={cluster.members.get(open)} now={now} onClose={close}>
            {demo && <NodeButtons demo={demo} name={open} />}
            {!demo && cluster.members.get(open)?.state === "alive" && open !== observer && (
              <p>
                <button type="button" class="link" onClick={() => showView(open)}>
                  See the cluster as {open} does
                </button>
              </p>
            )}
          </MemberStory>
        )}
        {trouble === "" ? [latest, checks] : [checks, latest]}
        <SharedData isLive={isLive} />
      </aside>
    </main>
  );
}

interface ViewLineProps {
  readonly view: OtherView;
  readonly observer: string;
  onBack(): void;
}

function ViewLine({ view: { name, alive, seenAt, failure }, observer, onBack }: ViewLineProps) {
  const words =
    alive === undefined ? `Asking ${name} …` : `As seen by ${name} at ${clockTime(seenAt, seenAt)}`;
  return (
    <p class={failure === undefined ? "feed" : "feed stale"}>
      {failure === undefined ? words : `${name} does not answer: ${failure}`}
      {" · "}
      <button type="button" class="link" onClick={onBack}>
        back to {observer}
      </button>
    </p>
  );
}

function Waiting({ state }: { state: FeedState }) {
  return (
    <main>
      <header>
        <h1>{state === "stale" ? "The agent does not answer." : "Connecting to the agent …"}</h1>
        {state === "stale" && <p class="feed stale">Trying again …</p>}
      </header>
    </main>
  );
}

function titleOf(state: FeedState, { short }: ClusterSentence, observer?: string): string {
  if (state === "locked") return "Token needed · hearsay";
  if (observer === undefined) return "hearsay";
  return state === "live" ? `${short} · ${observer}` : `No answer from ${observer}`;
}

/** Renders again for new data, at most once a frame, and every second, because times change. */
function useCluster(): LiveCluster {
  const [live] = useState(() => new LiveCluster());
  const [, setFrame] = useState(0);
  useEffect(() => live.run(() => setFrame((count) => count + 1)), [live]);
  return live;
}
