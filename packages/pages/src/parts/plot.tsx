/**
 * A plot of values over time, drawn by uPlot. The values under the pointer are shown above the
 * plot.
 *
 * uPlot draws on a canvas, so each plot has a label for screen readers. The colours come from the
 * style sheet and follow its colour scheme.
 * @module
 */
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";

export interface PlotLine {
  readonly name: string;
  /** The values, one for each element of `x`. */
  readonly values: readonly number[];
  /** A colour of the style sheet, such as `soft`. */
  readonly colour: string;
  /** The fill colour of the area below the line. */
  readonly fill?: string;
  readonly shape?: "line" | "steps" | "bars";
  /** Whether the line has its own scale instead of using the vertical axis. */
  readonly hasOwnScale?: boolean;
  /** Formats the value under the pointer. */
  text(value: number): string;
}

export interface PlotProps {
  /** What the plot shows, in a sentence. */
  readonly label: string;
  readonly x: readonly number[];
  /** The lines to draw. Their number and order must not change. */
  readonly lines: readonly PlotLine[];
  /** The minimum and the maximum of the vertical axis. */
  readonly range: readonly [least: number, most: number];
  readonly from: number;
  readonly to: number;
  readonly height: number;
  /**
   * Whether `x` is the time of day, in seconds. If so, the plot has a time axis with labels at
   * round times.
   */
  readonly hasTimes?: boolean;
  /** The positions of vertical lines, which are drawn in the colour `dead`. */
  readonly marks?: readonly number[];
  /** The position of a vertical line that marks the current time of a scenario. */
  readonly now?: number;
  xText(x: number): string;
  /** Called with the x value that the user has selected with the pointer. */
  onPick?(x: number): void;
}

/**
 * The width of the axis on the right, in pixels. Sliders below a plot leave this width free. This
 * constant and the next were chosen by eye.
 */
const AXIS = 42;
/** Half the width of a time label, in pixels. */
const EDGE = 26;
/**
 * The possible intervals between labels on the time axis, in seconds. None is shorter than the
 * resolution of the labels.
 */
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

  // Redraw only when the data changes, because most renders of the page only update the displayed
  // times.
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

/**
 * A vertical line at the fraction `part` of the width. It is a separate element, so that moving it
 * does not redraw the canvas.
 */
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
    // Let the browser resolve the variable, which holds both a light and a dark colour.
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
      own: { range: (_, _least, max) => [0, Math.max(1, max)] },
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
            // A label at an edge would be clipped.
            const [at, width] = [plot.valToPos(value, "x"), plot.width - AXIS];
            return at < EDGE || at > width - EDGE ? null : latest.current.xText(value);
          }),
      },
      {
        side: 1,
        size: AXIS,
        gap: 6,
        font: FONT,
        // With this spacing, even the smallest plot has a second label, whatever its range.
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
