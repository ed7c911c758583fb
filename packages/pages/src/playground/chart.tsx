/**
 * A plot with its labels: a legend above that names each line and its unit, and the time axis
 * below.
 * @module
 */
import { Plot } from "../parts/plot.tsx";
import type { PlotLine, PlotProps } from "../parts/plot.tsx";
import { ticksUpTo } from "./ticks.ts";

export interface ChartProps extends PlotProps {
  /** The unit of the vertical axis, such as `nodes`. */
  readonly unit: string;
  /**
   * The horizontal axis: its label, and how much of `x` makes one unit. If charts are stacked, only
   * the bottom chart has this axis.
   */
  readonly axis?: { readonly name: string; readonly unit: number };
}

export function Chart({ unit, axis, ...plot }: ChartProps) {
  const { lines, from, to } = plot;
  return (
    <figure class="chart">
      <figcaption>
        {lines.map((line) => (
          <span key={line.name}>
            <i class={`${line.shape ?? "line"} ${line.colour}`} aria-hidden="true" />{" "}
            {legendOf(line)}
          </span>
        ))}
        <span class="unit">{unit}</span>
      </figcaption>
      <Plot {...plot} />
      {axis && (
        <div class="axis">
          {ticksUpTo(to / axis.unit).map((tick) => (
            <span
              key={tick}
              style={{ left: `${(100 * (tick * axis.unit - from)) / (to - from)}%` }}
            >
              {tick}
            </span>
          ))}
          <b>{axis.name}</b>
        </div>
      )}
    </figure>
  );
}

/** A line with a scale of its own has no axis, so the legend gives its peak. */
function legendOf({ name, values, hasOwnScale = false, text }: PlotLine): string {
  return hasOwnScale ? `${name} (peak: ${text(Math.max(0, ...values))})` : name;
}
