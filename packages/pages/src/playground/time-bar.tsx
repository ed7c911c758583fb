/**
 * The time controls of a scenario: a plot of the traffic, a slider, and the latest events.
 * @module
 */
import { useState } from "preact/hooks";
import { CrowdCurves } from "./crowd-curves.tsx";
import { momentOf } from "./moment.ts";
import type { Run } from "./run.ts";
import type { ClusterRun } from "./run-cluster.ts";
import { stepFrom } from "./steps.ts";
import { bytesText, TrafficPlot } from "./traffic-plot.tsx";

export interface TimeBarProps {
  readonly run: Run;
  readonly at: number;
  readonly isPlaying: boolean;
  /** The URL fragment that leads to what the page shows. */
  readonly hash: string;
  onTime(at: number): void;
  onPlay(): void;
}

/** The arrow keys move the time of a cluster by the resolution at which the page shows it. */
const ARROW_MS: Readonly<Record<string, number>> = {
  ArrowLeft: -100,
  ArrowDown: -100,
  ArrowRight: 100,
  ArrowUp: 100,
};

export function TimeBar({ run, at, isPlaying, hash, onTime, onPlay }: TimeBarProps) {
  if (run.endsAt === 0) {
    const example = run.type === "crowd" ? "run 10 rounds" : "run 10s";
    return (
      <section class="time" aria-label="Time">
        <p>
          <span>
            No time passes in this scenario. To play it, add a line such as <code>{example}</code>.
          </span>
          <CopyLink hash={hash} />
        </p>
      </section>
    );
  }
  const isCrowd = run.type === "crowd";
  const timeText = isCrowd ? `round ${Math.floor(at)}` : `${(at / 1000).toFixed(1)} seconds`;
  return (
    <section class="time" aria-label="Time">
      <p>
        <span class="playing">
          <button
            type="button"
            aria-label="previous step"
            aria-disabled={at <= 0}
            onClick={() => onTime(stepFrom(run, at, -1))}
          >
            ‹
          </button>
          <button type="button" onClick={onPlay}>
            {isPlaying ? "Stop" : "Play"}
          </button>
          <button
            type="button"
            aria-label="following step"
            aria-disabled={at >= run.endsAt}
            onClick={() => onTime(stepFrom(run, at, 1))}
          >
            ›
          </button>
        </span>
        <span>
          <Traffic run={run} at={at} /> · <CopyLink hash={hash} />
        </span>
      </p>
      <div>
        {isCrowd ? (
          <CrowdCurves run={run} at={at} onTime={onTime} />
        ) : (
          <TrafficPlot run={run} at={at} onTime={onTime} />
        )}
        <input
          type="range"
          aria-label="time in the scenario"
          aria-valuetext={timeText}
          min={0}
          max={run.endsAt}
          step={isCrowd ? 1 : 10}
          value={isCrowd ? Math.floor(at) : at}
          onKeyDown={(event) => {
            const ms = ARROW_MS[event.key];
            if (isCrowd || ms === undefined || event.altKey) return;
            event.preventDefault();
            onTime(Math.min(run.endsAt, Math.max(0, at + ms)));
          }}
          onInput={(event) => onTime(event.currentTarget.valueAsNumber)}
        />
      </div>
      {!isCrowd && <Reports run={run} at={at} />}
    </section>
  );
}

/**
 * Shows the traffic up to the current time. The number of bytes has the colour of its line in the
 * plot.
 */
function Traffic({ run, at }: { run: Run; at: number }) {
  if (run.type === "crowd") {
    const { sent = 0, bytes = 0, links } = run.moments[Math.floor(at)] ?? {};
    // For a crowd with links, the plot uses that colour for the payload copies instead.
    const hasLinks = links !== undefined;
    return (
      <>
        round {Math.floor(at)} · {sent} messages ·{" "}
        <span class={hasLinks ? "" : "bytes"}>{bytesText(bytes)}</span>
      </>
    );
  }
  const { sent, bytes } = momentOf(run, at);
  return (
    <>
      {(at / 1000).toFixed(1)} s · {sent} packets · <span class="bytes">{bytesText(bytes)}</span>
    </>
  );
}

function Reports({ run, at }: { run: ClusterRun; at: number }) {
  return (
    <ol class="reports">
      {momentOf(run, at).reports.map(({ at: time, node, text }, i) => (
        <li key={i}>
          <time>{(time / 1000).toFixed(2)} s</time> <b>{node}</b> {text}
        </li>
      ))}
    </ol>
  );
}

/** Copies the URL of the page, which contains the whole scenario. */
function CopyLink({ hash }: { hash: string }) {
  const [outcome, setOutcome] = useState<"copied" | "refused">();
  const copy = async (): Promise<void> => {
    // The address lags behind during playback.
    history.replaceState(null, "", hash);
    try {
      // A page that is served without HTTPS has no `clipboard`.
      await navigator.clipboard.writeText(new URL(hash, location.href).href);
      setOutcome("copied");
    } catch {
      setOutcome("refused");
    }
  };
  return (
    <>
      <button
        type="button"
        class="link"
        onClick={() => void copy()}
        onBlur={() => setOutcome(undefined)}
      >
        {outcome === "copied" ? "link copied" : "copy link"}
      </button>
      {outcome === "refused" && (
        <span class="failure" role="alert">
          {" "}
          The browser does not allow copying. Copy the link from the address bar.
        </span>
      )}
    </>
  );
}
