/**
 * Shows what this node sends, receives and drops. The rates are computed from counters that are
 * sampled while this tab is shown.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { HearsayStats } from "hearsay";
import { byteSize, figure } from "../parts/amounts.ts";
import { clockTime, duration } from "../parts/duration.ts";
import { Plot } from "../parts/plot.tsx";
import { MAX_PAUSE_MS } from "../../../agent/src/http/dashboard/pace.ts";
import { PagedTable, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";

/** The polling interval. It is short enough for a user, and puts little load on the agent. */
const EVERY_MS = 1000;
/** This many samples cover five minutes. */
const MAX_SAMPLES = 300;
/** The table shows the mean of this many samples, because gossip is sent in bursts. */
const MEAN_OF = 10;

const COUNTERS = [
  ["Sent", "totalBytesSent", byteSize],
  ["Received", "totalBytesReceived", byteSize],
  ["Sent on streams", "streamBytesSent", byteSize],
  ["Received on streams", "streamBytesReceived", byteSize],
  ["Packets sent", "packetsSent", figure],
  ["Packets received", "packetsReceived", figure],
] as const;

type Counter = (typeof COUNTERS)[number][1];

interface Sample {
  /** The time of the sample, in seconds. */
  readonly at: number;
  readonly stats: HearsayStats;
}

export function Traffic() {
  const answer = useAnswer<HearsayStats>("v1/stats", { everyMs: EVERY_MS });
  const { value: stats } = answer;
  const [samples, setSamples] = useState<readonly Sample[]>([]);
  useEffect(() => {
    if (stats === undefined) return;
    setSamples((old) => {
      // The counters are reset when the agent restarts.
      const isNew = stats.totalBytesSent < (old.at(-1)?.stats.totalBytesSent ?? 0);
      return [...(isNew ? [] : old.slice(1 - MAX_SAMPLES)), { at: Date.now() / 1000, stats }];
    });
  }, [stats]);
  const [first, last] = [samples.at(-MEAN_OF) ?? samples[0], samples.at(-1)];
  const drops = Object.entries({ ...stats?.drops, ...stats?.envelopeDrops });
  return (
    <>
      <Section title="Traffic of this node, in KB per second" answer={answer}>
        {stats && <RatePlot samples={samples} />}
        <PagedTable
          what="traffic"
          heads={["Counter", "Now", "Total"]}
          rows={stats ? COUNTERS : []}
          row={([label, counter, text]) => (
            <tr key={counter}>
              <th scope="row">{label}</th>
              <td>
                {first && last && first !== last ? `${text(rate(first, last, counter))}/s` : "…"}
              </td>
              <td>{text(stats?.[counter] ?? 0)}</td>
            </tr>
          )}
        />
        <p class="soft">
          The figures include the checks of this page, which cause a peak every{" "}
          {duration(MAX_PAUSE_MS)}.
        </p>
      </Section>
      {stats && (
        <Section title="Dropped" answer={{ value: stats }} none={drops.length === 0 && "Nothing."}>
          <PagedTable
            what="drops"
            heads={["Reason", "Total"]}
            rows={drops.toSorted(([, a], [, b]) => b - a)}
            row={([reason, count]) => (
              <tr key={reason}>
                <th scope="row">{reason}</th>
                <td>{figure(count)}</td>
              </tr>
            )}
          />
        </Section>
      )}
    </>
  );
}

function RatePlot({ samples }: { samples: readonly Sample[] }) {
  const later = samples.slice(1);
  const line = (name: string, counter: Counter, colour: string) => ({
    name,
    colour,
    values: later.map((sample, i) => rate(samples[i] as Sample, sample, counter) / 1000),
    text: (value: number) => `${byteSize(1000 * value)}/s ${name}`,
  });
  const lines = [
    line("sent", "totalBytesSent", "well"),
    line("received", "totalBytesReceived", "ink"),
  ];
  const to = samples.at(-1)?.at ?? Date.now() / 1000;
  return (
    <>
      <Plot
        label="Bytes sent and received in each second; the table below has the latest figures"
        x={later.map(({ at }) => at)}
        lines={lines}
        range={[0, Math.max(1, 1.15 * Math.max(...lines.flatMap(({ values }) => values)))]}
        from={Math.min(later[0]?.at ?? to, to - 10)}
        to={to}
        height={120}
        hasTimes
        xText={(x) => clockTime(1000 * x, 1000 * x)}
      />
      <p class="legend">
        <span class="sent">sent</span> <span>received</span>
      </p>
    </>
  );
}

function rate(from: Sample, to: Sample, counter: Counter): number {
  return (to.stats[counter] - from.stats[counter]) / Math.max(to.at - from.at, 0.001);
}
