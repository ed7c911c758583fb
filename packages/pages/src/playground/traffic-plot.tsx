/**
 * A chart of the packets and bytes in each time interval of a cluster's scenario. It appears above
 * the time slider.
 * @module
 */
import { useMemo } from "preact/hooks";
import { Chart } from "./chart.tsx";
import type { ClusterRun } from "./run-cluster.ts";

/** The number of intervals, which makes each bar about 4 px wide in a wide window. */
const PARTS = 120;

export interface ScenarioPlotProps<R> {
  readonly run: R;
  readonly at: number;
  onTime(at: number): void;
}

export function TrafficPlot({ run, at, onTime }: ScenarioPlotProps<ClusterRun>) {
  const { x, counts, bytes, most } = useMemo(() => trafficOf(run), [run]);
  const barTime = `${(run.endsAt / PARTS).toFixed(0)} ms`;
  return (
    <Chart
      unit={`packets per ${barTime}`}
      axis={{ name: "time in seconds", unit: 1000 }}
      label={`packets and bytes over time; at most ${most} packets in ${barTime}`}
      x={x}
      lines={[
        {
          name: "packets",
          values: counts,
          colour: "faint",
          fill: "faint",
          shape: "bars",
          text: packetsText,
        },
        { name: "bytes", values: bytes, colour: "ask", hasOwnScale: true, text: bytesText },
      ]}
      range={[0, most]}
      from={0}
      to={run.endsAt}
      height={58}
      now={at}
      xText={(time) => `${(time / 1000).toFixed(1)} s`}
      onPick={onTime}
    />
  );
}

function trafficOf({ packets, endsAt }: ClusterRun) {
  const counts = Array.from({ length: PARTS }, () => 0);
  const bytes = Array.from({ length: PARTS }, () => 0);
  for (const packet of packets) {
    const part = Math.min(PARTS - 1, Math.floor((packet.at / endsAt) * PARTS));
    counts[part] = (counts[part] ?? 0) + 1;
    bytes[part] = (bytes[part] ?? 0) + packet.bytes;
  }
  const x = counts.map((_, part) => ((part + 0.5) / PARTS) * endsAt);
  return { x, counts, bytes, most: Math.max(1, ...counts) };
}

function packetsText(count: number): string {
  return `${count} ${count === 1 ? "packet" : "packets"}`;
}

/** Formats a size such as `840 bytes` or `12.3 KB`. */
export function bytesText(bytes: number): string {
  return bytes < 1000 ? `${bytes} bytes` : `${(bytes / 1000).toFixed(1)} KB`;
}
