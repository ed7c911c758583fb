/**
 * Values over time, drawn by uPlot. The values at the pointer stand above the plot.
 *
 * uPlot draws on a canvas, so a plot has a label for screen readers. Its colours are those of the style sheet, and change with it.
 * @module
 */
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";

export interface PlotLine {
  readonly name: string;
  /** One for each `x`. */
  readonly values: readonly number[];
  /** A colour of the style sheet, such as `soft`. */
  readonly colour: string;
  /** The colour below the line. */
  readonly fill?: string;
  readonly shape?: "line" | "steps" | "bars";
  /** Lines with a scale of their own do not count for the axis. */
  readonly hasOwnScale?: boolean;
  /** The formatted value, for the pointer. */
  text(value: number): string;
}

export interface PlotProps {
  /** What the plot shows, in a sentence. */
  readonly label: string;
  readonly x: readonly number[];
  /** Their number and order must not change. */
  readonly lines: readonly PlotLine[];
  /** The least and the largest value of the axis. */
  readonly range: readonly [least: number, most: number];
  readonly from: number;
  readonly to: number;
  readonly height: number;
  /** Whether `x` is the time of day, in seconds. Then the plot has a scale of round times. */
  readonly hasTimes?: boolean;
  /** Vertical lines in the colour `dead`. */
  readonly marks?: readonly number[];
  /** A vertical line for the present time of a scenario. */
  readonly now?: number;
  xText(x: number): string;
  /** Called with the place that the pointer has selected. */
  onPick?(x: number): void;
}

/** Width of the axis at the right, in px. Sliders below a plot leave it free. This and the next are chosen by eye. */
const AXIS = 42;
/** Half the width of a time of day, in px. */
const EDGE = 26;
/** Seconds between two times of day on the axis; never less than the shortest time that is written. */
const TIME_STEPS = [1, 2, 5, 10, 30, 60, 300, 900, 3600, 7200, 14_400, 21_600];
const FONT = "12px system-ui, sans-serif";
const PATHS = {
  line: undefined,
  steps: uPlot.paths.stepped?.({ align: 1 }),
  bars: uPlot.paths.bars?.({ size: [0.8, 40], align: 0 }),
};

export function Plot(props: PlotProps) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const latest = useRef(props);
  latest.current = props;
  const [pointed, point] = useState<number>();
  const { label, x, lines, from, to, range, marks = [], now, xText } = props;

  useLayoutEffect(() => {
    const place = host.current;
    if (place === null) return undefined;
    const made = new uPlot(optionsOf(place, latest, point), dataOf(latest.current), place);
    plot.current = made;
    const sizes = new ResizeObserver(() => {
      made.setSize({ width: place.clientWidth, height: latest.current.height });
    });
    sizes.observe(place);
    const pick = ({ buttons, offsetX }: PointerEvent): void => {
      if (buttons === 1) latest.current.onPick?.(made.posToVal(offsetX, "x"));
    };
    made.over.addEventListener("pointerdown", pick);
    made.over.addEventListener("pointermove", pick);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    const redraw = (): void => made.redraw();
    scheme.addEventListener("change", redraw);
    return () => {
      scheme.removeEventListener("change", redraw);
      sizes.disconnect();
      made.destroy();
    };
  }, []);

  // Times pass while the page is open, but most of the time nothing else changes.
  const drawn = JSON.stringify([from, to, range, marks, x.length]);
  useEffect(() => {
    plot.current?.setData(dataOf(latest.current));
  }, [drawn, ...lines.map(({ values }) => values)]);

  const caption =
    pointed === undefined || x[pointed] === undefined
      ? ""
      : [xText(x[pointed]), ...lines.map(({ values, text }) => text(values[pointed] ?? 0))].join(
          " · ",
        );
  return (
    <div class="plot" role="img" aria-label={label}>
      <div ref={host} />
      {now !== undefined && <Now part={(now - from) / (to - from)} />}
      <span class="pointed" aria-hidden="true">
        {caption}
      </span>
    </div>
  );
}

/** A line at this part of the width. The canvas below need not be drawn again. */
function Now({ part }: { part: number }) {
  const line = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    if (line.current) line.current.style.left = `calc((100% - ${AXIS}px) * ${part})`;
  }, [part]);
  return <i ref={line} class="now" />;
}

function dataOf({ x, lines }: PlotProps): uPlot.AlignedData {
  return [x as number[], ...lines.map(({ values }) => values as number[])];
}

function optionsOf(
  place: HTMLElement,
  latest: { readonly current: PlotProps },
  point: (index: number | undefined) => void,
): uPlot.Options {
  const { lines, height, hasTimes = false } = latest.current;
  const colour = (name: string): string => {
    // The browser makes one colour of a variable with a light and a dark one.
    place.style.color = `var(--${name})`;
    return getComputedStyle(place).color;
  };
  return {
    width: place.clientWidth,
    height,
    padding: [9, 0, hasTimes ? 0 : 6, 0],
    legend: { show: false },
    cursor: {
      y: false,
      drag: { x: false, y: false },
      points: { show: false },
    },
    scales: {
      x: { time: hasTimes, range: () => [latest.current.from, latest.current.to] },
      y: { range: () => [...latest.current.range] as [number, number] },
      own: { range: (_, _least, most) => [0, Math.max(1, most)] },
    },
    axes: [
      {
        show: hasTimes,
        size: 22,
        gap: 4,
        font: FONT,
        space: 90,
        incrs: TIME_STEPS,
        stroke: () => colour("soft"),
        grid: { show: false },
        ticks: { show: false },
        values: (plot, splits) =>
          splits.map((value) => {
            // A text at an edge would be cut off.
            const [at, width] = [plot.valToPos(value, "x"), plot.width - AXIS];
            return at < EDGE || at > width - EDGE ? null : latest.current.xText(value);
          }),
      },
      {
        side: 1,
        size: AXIS,
        gap: 6,
        font: FONT,
        // The smallest plot has a second value at this space, whatever its range is.
        space: 17,
        incrs: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 50_000],
        stroke: () => colour("soft"),
        grid: { stroke: () => colour("line"), width: 1 },
        ticks: { show: false },
        values: (_, splits) =>
          splits.map((value) => (value < 10_000 ? String(value) : `${value / 1000}k`)),
      },
    ],
    series: [{}, ...lines.map((line) => seriesOf(line, colour))],
    hooks: {
      setCursor: [
        (plot) => {
          point(plot.cursor.idx ?? undefined);
        },
      ],
      draw: [(plot) => drawMarks(plot, latest.current.marks ?? [], colour("dead"))],
    },
  };
}

function seriesOf(line: PlotLine, colour: (name: string) => string): uPlot.Series {
  const { colour: name, fill, shape = "line", hasOwnScale = false } = line;
  const paths = PATHS[shape];
  return {
    scale: hasOwnScale ? "own" : "y",
    width: shape === "bars" ? 0 : 1.5,
    stroke: () => colour(name),
    ...(fill !== undefined && { fill: () => colour(fill) }),
    ...(paths && { paths }),
    points: { show: false },
  };
}

function drawMarks(plot: uPlot, marks: readonly number[], colour: string): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.fillStyle = colour;
  for (const mark of marks) {
    const x = Math.round(plot.valToPos(mark, "x", true));
    if (x >= bbox.left) ctx.fillRect(x - 1, 0, 2 * devicePixelRatio, bbox.top + bbox.height);
  }
  ctx.restore();
}
