/**
 * A chart of the number of members over the last 24 hours, with a mark for each death.
 * @module
 */
import type { HistoryJson } from "../../../agent/src/http/dashboard/history-routes.ts";
import { counted } from "../parts/amounts.ts";
import { duration } from "../parts/duration.ts";
import { Plot } from "../parts/plot.tsx";

const DAY_MS = 24 * 3_600_000;
/**
 * The shortest time span that the chart shows, for an agent that has just started. This constant
 * and the next two were chosen by eye.
 */
const MIN_SPAN_MS = 5000;
/**
 * With more members than this, the axis does not start at 0, so that a change of one member is
 * visible.
 */
const FEW = 20;

/** If the chart spans less time than this, the time axis shows seconds. */
const SHORT_MS = 600_000;
const minutes = new Intl.DateTimeFormat(undefined, { timeStyle: "short", hourCycle: "h23" });
const seconds = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

export interface DayStripProps {
  readonly history: HistoryJson;
  /** The number of members that are alive or suspect. */
  readonly members: number;
  readonly now: number;
}

export function DayStrip({ history, members, now }: DayStripProps) {
  const { changes } = history;
  const known = now - Date.parse(history.since);
  const span = Math.min(DAY_MS, Math.max(MIN_SPAN_MS, known));
  const from = now - span;
  const inSpan = changes.filter(({ at }) => Date.parse(at) >= from);
  const counts = (["joined", "left", "died"] as const)
    .map((key) => [inSpan.reduce((total, change) => total + change[key], 0), key] as const)
    .filter(([count]) => count > 0)
    .map(([count, key]) => `${count} ${key}`);
  const [first] = changes;
  const atFirst =
    first === undefined ? members : first.members - first.joined + first.died + first.left;
  const values = [atFirst, ...changes.map((change) => change.members), members];
  const times = [
    Math.min(Date.parse(history.since), Date.parse(first?.at ?? history.since)),
    ...changes.map(({ at }) => Date.parse(at)),
    now,
  ];
  const scale = span < SHORT_MS ? seconds : minutes;
  const what = known >= DAY_MS ? "last 24 hours" : `since the node started, ${duration(known)} ago`;
  return (
    <section class="day">
      <h2>
        Members, {what} {counts.length > 0 && <span>· {counts.join(", ")}</span>}
      </h2>
      <Plot
        label={`${counted(members, "member")} now, from ${Math.min(...values)} to ${Math.max(...values)} before`}
        x={times.map((time) => time / 1000)}
        lines={[
          {
            name: "members",
            values,
            colour: "soft",
            fill: "calm",
            shape: "steps",
            text: (value) => `${value} ${value === 1 ? "member" : "members"}`,
          },
        ]}
        range={rangeOf(values)}
        from={from / 1000}
        to={now / 1000}
        height={84}
        hasTimes
        marks={inSpan.filter(({ died }) => died > 0).map(({ at }) => Date.parse(at) / 1000)}
        xText={(x) => scale.format(x * 1000)}
      />
    </section>
  );
}

/**
 * Returns the range of the vertical axis. It starts at 0 for a small cluster. Otherwise it leaves
 * as much space below the values as the values span.
 */
function rangeOf(values: readonly number[]): [least: number, most: number] {
  const [min, max] = [Math.min(...values), Math.max(...values)];
  const margin = Math.max(1, Math.ceil((max - min) / 8));
  if (max <= FEW) return [0, max + margin];
  return [Math.max(0, min - Math.max(5, max - min)), max + margin];
}
