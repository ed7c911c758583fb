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
  onTime(at: number): void;
  onPlay(): void;
}

export function TimeBar({ run, at, isPlaying, onTime, onPlay }: TimeBarProps) {
  const isCrowd = run.type === "crowd";
  const timeText = isCrowd ? `round ${Math.floor(at)}` : `${(at / 1000).toFixed(1)} seconds`;
  return (
    <section class="time" aria-label="Time">
      <p>
        <span class="playing">
          <button
            type="button"
            aria-label="previous step"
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
            onClick={() => onTime(stepFrom(run, at, 1))}
          >
            ›
          </button>
        </span>
        <span>
          <Traffic run={run} at={at} /> · <CopyLink />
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
          value={at}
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
function CopyLink() {
  const [isCopied, setCopied] = useState(false);
  const copy = (): void => {
    navigator.clipboard.writeText(location.href).then(
      () => setCopied(true),
      // If copying fails, users can still copy the address from the browser's address bar.
      () => setCopied(false),
    );
  };
  return (
    <button type="button" class="link" onClick={copy} onBlur={() => setCopied(false)}>
      {isCopied ? "link copied" : "copy link"}
    </button>
  );
}
