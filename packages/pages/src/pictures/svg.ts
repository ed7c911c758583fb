/**
 * The frame and the colours of the manual's pictures. A picture is laid out at the width of a
 * phone, and has its own background, so it stays legible if a page and the browser disagree on the
 * theme.
 * @module
 */

export interface Picture {
  readonly svg: string;
  /**
   * Phrases that state the results of the run. The page that shows the picture must contain these
   * phrases.
   */
  readonly facts: readonly string[];
}

export const WIDTH = 360;
export const MARGIN = 14;
/** The factor by which a picture is enlarged if the page is wide enough. */
const ZOOM = 1.3;

const COLOURS = {
  ground: ["#f6f6f7", "#202127"],
  ink: ["#1c2330", "#e8e8e6"],
  soft: ["#5b6270", "#a6aab2"],
  faint: ["#d3d6dd", "#434650"],
  blue: ["#3451b2", "#a8b1ff"],
  green: ["#27734d", "#74c79b"],
  amber: ["#a35f00", "#e8b05c"],
  red: ["#b3261e", "#f2877f"],
} as const satisfies Record<string, readonly [light: string, dark: string]>;

/** The name of a class that sets `currentColor`. */
export type Colour = keyof typeof COLOURS;
export type Point = readonly [x: number, y: number];
type Attributes = Readonly<Record<string, string | number>>;

export const CENTRED = { "text-anchor": "middle" };
export const RIGHT_ALIGNED = { "text-anchor": "end" };
export const STRONG = { class: "ink", "font-weight": 600 };

/** Rounding keeps the files small, and identical in all JavaScript engines. */
function short(value: string | number): string | number {
  return typeof value === "number" ? Number(value.toFixed(1)) : value;
}

export function element(name: string, attributes: Attributes, content: string = ""): string {
  const list = Object.entries(attributes).map(([key, value]) => ` ${key}="${short(value)}"`);
  return `<${name}${list.join("")}${content === "" ? "/>" : `>${content}</${name}>`}`;
}

export function label([x, y]: Point, text: string | number, more: Attributes = {}): string {
  return element("text", { x, y, ...more }, String(text));
}

/** Draws a line through each list of points. */
export function lines(all: readonly (readonly Point[])[], colour: Colour, width: number): string {
  const d = all.map((points) => `M${points.flat().map(short).join(" ")}`).join("");
  return d === "" ? "" : element("path", { class: colour, "stroke-width": width, d });
}

/** Draws each dot as a zero-length line, which takes fewer bytes than a circle. */
export function dots(points: readonly Point[], colour: Colour, size: number): string {
  const ends = points.map((point) => [point, point]);
  return lines(ends, colour, size);
}

function palette(theme: 0 | 1): string {
  return Object.entries(COLOURS)
    .map(([name, values]) => `.${name}{color:${values[theme]}}`)
    .join("");
}

export function frame(title: string, height: number, parts: readonly string[]): string {
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${short(WIDTH * ZOOM)}" height="${short(height * ZOOM)}" viewBox="0 0 ${WIDTH} ${height}" class="soft" font-family="system-ui, sans-serif" font-size="12.5" text-rendering="geometricPrecision">
<title>${title}</title>
<style>
text,rect{fill:currentColor}path{fill:none;stroke:currentColor;stroke-linecap:round;stroke-linejoin:round}
${palette(0)}
@media(prefers-color-scheme:dark){${palette(1)}}
</style>
${element("rect", { class: "ground", width: WIDTH, height, rx: 9 })}
${label([MARGIN, 24], title, STRONG)}
${parts.filter((part) => part !== "").join("\n")}
</svg>
`;
}
