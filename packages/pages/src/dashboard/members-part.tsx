/**
 * The first tab of the dashboard: the last 24 hours, the members, the remedies and the latest
 * events.
 * @module
 */
import type { HearsayStats } from "hearsay";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import { TimeLine } from "../parts/time-line.tsx";
import type { Cluster } from "./cluster.ts";
import { DayStrip } from "./day-strip.tsx";
import { NodeButtons } from "./demo-controls.tsx";
import type { Demo } from "./demo-controls.tsx";
import { latestEntries } from "./latest-events.ts";
import { MemberDetails } from "./member-details.tsx";
import { Members } from "./members.tsx";
import { goTo } from "./navigation.tsx";
import { OtherViews } from "./other-views.tsx";
import type { Examination } from "./use-examination.ts";
import { Warnings } from "./warnings.tsx";

export interface MembersPartProps {
  readonly cluster: Cluster;
  readonly observer: string;
  /** The time of the view, by the agent's clock. It stops while the view is stale. */
  readonly now: number;
  readonly isLive: boolean;
  /** The name of the member whose details are shown. */
  readonly open: string | undefined;
  /** The members as seen by another member, if that member's view is shown. */
  readonly seen: readonly MemberJson[] | undefined;
  /** Whether that member has stopped providing its view. */
  readonly isOtherStale: boolean;
  readonly demo: Demo | undefined;
  readonly degraded: NonNullable<HearsayStats["degraded"]>;
  /** One line, with the name and the state, for each member that is suspect, dead or degraded. */
  readonly trouble: string;
  readonly examination: Examination;
  /**
   * Whether another tab is shown. This tab stays mounted, so that it keeps its search and results.
   */
  readonly isHidden: boolean;
  onView(name: string): void;
}

export function MembersPart(props: MembersPartProps) {
  const { cluster, observer, seen, demo, degraded, trouble, examination, isHidden, onView } = props;
  const { open, now, isLive, isOtherStale } = props;
  const { history, latest } = cluster;
  const members = [...cluster.members.values()];
  const close = (): void => {
    document.querySelector<HTMLElement>(".members tr.open .name")?.focus();
    goTo("members");
  };
  const hasProblem = trouble !== "" || examination.findings.some(({ isNote }) => !isNote);
  return (
    <div
      class={hasProblem ? "overview has-trouble" : "overview"}
      hidden={isHidden}
      onKeyDown={(event) => event.key === "Escape" && open !== undefined && close()}
    >
      {history && (
        <DayStrip
          {...{ history, now }}
          members={members.filter(({ state }) => state === "alive" || state === "suspect").length}
        />
      )}
      <Members
        {...{ now, open, degraded }}
        isStale={isOtherStale}
        members={seen ?? members}
        isOtherView={seen !== undefined}
        onOpen={(name) => goTo("members", name === open ? undefined : name)}
      />
      <aside>
        {open !== undefined && (
          <MemberDetails name={open} member={cluster.members.get(open)} now={now} onClose={close}>
            {demo && <NodeButtons demo={demo} name={open} />}
            {!demo && cluster.members.get(open)?.state === "alive" && open !== observer && (
              <p>
                <button type="button" class="link" onClick={() => onView(open)}>
                  See the cluster as this member does
                </button>
              </p>
            )}
          </MemberDetails>
        )}
        <Warnings examination={examination} trouble={trouble} />
        {isLive && <OtherViews observer={observer} members={members} trouble={trouble} />}
        <section>
          <h2>Latest events</h2>
          {latest.length === 0 && <p class="soft">Nothing has happened yet.</p>}
          <TimeLine now={now} entries={latestEntries(latest, cluster.hasAllEvents)} />
        </section>
      </aside>
    </div>
  );
}
