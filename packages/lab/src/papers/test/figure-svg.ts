/**
 * Draws the figures of `--html` as SVG files, because a Markdown page cannot run uPlot. Each file
 * has its own background, so it is readable on light and dark pages.
 * @module
 */
import { escaped } from "../../figures/html.ts";
import type { Picture, Plot, Series } from "../../figures/plot.ts";
import { figure } from "../../figures/statistics.ts";

const [WIDTH, HEIGHT] = [680, 300];
const [LEFT, RIGHT, TOP, BOTTOM] = [64, 660, 58, 250];
/** The approximate width of a character. */
const CHARACTER = 7;
const DIM = "#667085";
const INKS = ["#1570cd", "#b7791f", "#7c4dbe", "#15803d", "#c2417b", "#0e7490", "#b42318"];

interface Axis {
  readonly ticks: readonly number[];
  /** The vertical position of a value. It is not finite if the scale cannot show the value. */
  readonly yOf: (value: number) => number;
}

export function figureSvg(shown: Plot | Picture): string {
  return "svg" in shown ? pictureSvg(shown) : plotSvg(shown);
}

function pictureSvg({ title, text, svg }: Picture): string {
  return frame(title, text, 520, [
    `<style>path { fill: none; stroke: ${DIM}; } circle { fill: ${INKS[0]}; }</style>`,
    `<svg y="50" width="${WIDTH}" height="460">${svg}</svg>`,
  ]);
}

function plotSvg(plot: Plot): string {
  const axis = valueAxis(plot);
  const longest = Math.max(...plot.xNames.map((name) => name.length));
  const nth =
    plot.bars === true
      ? 1
      : Math.ceil((plot.x.length * (longest + 3) * CHARACTER) / (RIGHT - LEFT));
  const { entries, height } = legend(plot);
  return frame(plot.title, plot.yLabel, height, [
    ...axis.ticks.flatMap((tick) => [
      `<path d="M${LEFT} ${axis.yOf(tick)}H${RIGHT}" stroke="#e4e7ec"/>`,
      label(LEFT - 8, axis.yOf(tick) + 4, figure(tick), "end"),
    ]),
    ...plot.xNames.flatMap((name, i) =>
      i % nth === 0 ? [label(xOf(plot, i), BOTTOM + 18, name, "middle")] : [],
    ),
    label((LEFT + RIGHT) / 2, BOTTOM + 36, plot.xLabel, "middle"),
    ...plot.series.map((series) => seriesSvg(plot, series, axis)),
    ...entries,
  ]);
}

function xOf({ x }: Plot, index: number): number {
  return Math.round(LEFT + ((index + 0.5) / x.length) * (RIGHT - LEFT));
}

function valueAxis({ series, scale }: Plot): Axis {
  const tops = series.flatMap(({ y, errors }) =>
    y.map((value, i) => (value ?? 0) + (errors?.[i] ?? 0)),
  );
  const max = Math.max(...tops) || 1;
  const high = Math.ceil(Math.log10(max));
  if (scale === "linear") {
    const steps = [0.02, 0.05, 0.1, 0.2].map((share) => share * 10 ** high);
    const step = steps.find((one) => max / one <= 6) ?? max;
    const ticks = Array.from({ length: Math.ceil(max / step) + 1 }, (_, i) => i * step);
    return axisOver(ticks, (value) => value);
  }
  const positive = series
    .flatMap(({ y }) => y.map((value) => value ?? 0))
    .filter((value) => value > 0);
  const low = Math.min(
    high - 1,
    scale === "wide" ? 0 : Math.floor(Math.log10(Math.min(...positive))),
  );
  const every = Math.ceil((high - low) / 6);
  const length = Math.ceil((high - low) / every) + 1;
  const decades = Array.from({ length }, (_, i) => Number(`1e${high - i * every}`));
  if (scale === "log") return axisOver(decades, Math.log10);
  return axisOver([0, ...decades], (value) => Math.asinh(10 * value));
}

function axisOver(ticks: readonly number[], warp: (value: number) => number): Axis {
  const [low, high] = [warp(Math.min(...ticks)), warp(Math.max(...ticks))];
  const yOf = (value: number): number =>
    Math.round(BOTTOM - ((warp(value) - low) / (high - low)) * (BOTTOM - TOP));
  return { ticks, yOf };
}

function inkOf(plot: Plot, series: Series): string {
  return INKS[series.colour ?? plot.series.indexOf(series)] ?? DIM;
}

function seriesSvg(plot: Plot, series: Series, { yOf }: Axis): string {
  const isOurs = series.dashed === undefined;
  const ink = inkOf(plot, series);
  const marks: string[] = [];
  let line = "";
  for (const [i, value] of series.y.entries()) {
    if (value === null || !Number.isFinite(yOf(value))) continue;
    const [x, y] = [xOf(plot, i), yOf(value)];
    line += `${Number.isFinite(yOf(series.y[i - 1] ?? NaN)) ? "L" : "M"}${x} ${y}`;
    if (plot.bars === true && isOurs) {
      marks.push(`<path d="M${x - 30} ${BOTTOM}V${y}h60V${BOTTOM}" fill="${ink}66"/>`);
    } else if (plot.x.length <= 40) {
      marks.push(`<circle cx="${x}" cy="${y}" ${isOurs ? `r="2" fill="${ink}"` : 'r="5"'}/>`);
    }
    const error = series.errors?.[i] ?? 0;
    if (error > 0 && error < value) {
      marks.push(
        `<path d="M${x - 3} ${yOf(value + error)}h6h-3V${Math.min(BOTTOM, yOf(value - error))}h-3h6"/>`,
      );
    }
  }
  if (plot.bars !== true) {
    marks.push(`<path d="${line}" ${isOurs ? 'stroke-width="2"' : 'stroke-dasharray="6 4"'}/>`);
  }
  return `<g fill="none" stroke="${ink}">${marks.join("")}</g>`;
}

/** The legend wraps below the plot, so it determines the height of the figure. */
function legend(plot: Plot): { entries: string[]; height: number } {
  const names = new Map<string, string>();
  for (const series of plot.series.filter(({ dashed }) => dashed === undefined)) {
    names.set(`━ ${plot.hasLegend === true ? series.name : "hearsay"}`, inkOf(plot, series));
  }
  for (const { dashed } of plot.series) {
    if (dashed !== undefined) names.set(`${plot.bars === true ? "○" : "-○-"} ${dashed}`, DIM);
  }
  let [x, y] = [LEFT, HEIGHT + 8];
  const entries = Array.from(names, ([name, ink]) => {
    const width = (name.length + 3) * CHARACTER;
    if (x + width > WIDTH) [x, y] = [LEFT, y + 18];
    x += width;
    return `<text x="${x - width}" y="${y}" fill="${ink}">${escaped(name)}</text>`;
  });
  return { entries, height: y + 14 };
}

function label(x: number, y: number, text: string, anchor: string): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}">${escaped(text)}</text>`;
}

function frame(title: string, subtitle: string, height: number, parts: readonly string[]): string {
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" font-family="system-ui, sans-serif" font-size="12" fill="${DIM}">
<rect width="100%" height="100%" rx="8" fill="#f9fafb"/>
<text x="16" y="24" font-size="14" font-weight="600" fill="#1c2330">${escaped(title)}</text>
${label(16, 42, subtitle, "start")}
${parts.join("\n")}
</svg>
`;
}
