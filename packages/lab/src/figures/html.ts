/**
 * Plots and tables as a single file, with their data.
 *
 * It contains uPlot unchanged. Colours follow `prefers-color-scheme`. Without scripts, the tables
 * remain.
 * @module
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { cpus } from "node:os";
import { finite } from "./json.ts";
import { PAGE_SCRIPT, PAGE_STYLE } from "./page.ts";
import type { Picture, Plot } from "./plot.ts";

export interface Page {
  readonly title: string;
  /** What the pictures show, in plain sentences. */
  readonly lesson?: string;
  /** How the data were made. */
  readonly about: string;
  /** The command that made it. */
  readonly command: string;
  readonly machine: Machine;
  /** Names of the series that all plots share, in the order of their colours. */
  readonly legend: readonly string[];
  readonly plots: readonly Plot[];
  readonly pictures?: readonly Picture[];
  readonly tables: readonly PageTable[];
  /** The data as JSON, for programs. */
  readonly data: unknown;
}

export interface Machine {
  readonly node: string;
  readonly cpu: string;
  readonly cores: number;
}

export interface PageTable {
  readonly title: string;
  readonly note: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export function thisMachine(): Machine {
  const cores = cpus();
  return { node: process.version, cpu: cores[0]?.model ?? "", cores: cores.length };
}

export function htmlPage(page: Page): string {
  const { title, lesson, about, command, machine, plots, pictures = [], data } = page;
  const groups = [...new Set(plots.map(({ group }) => group))];
  const legend = page.legend.map((name, index) => `<li class="s${index}">${escaped(name)}</li>`);
  const sections = groups.map((group) => {
    const own = plots.flatMap((plot, index) => (plot.group === group ? [plotPlace(index)] : []));
    return `<section><h2>${escaped(group)}</h2><div class="plots">${own.join("")}</div></section>`;
  });
  const drawings = pictures.map(pictureFigure);
  // They belong to the curves, which come first.
  if (drawings.length > 0) sections.splice(1, 0, `<section>${drawings.join("")}</section>`);
  const tables = page.tables.map(htmlTable);
  return htmlDocument({
    title,
    plots,
    data,
    body: `<header>
<h1>${escaped(title)}</h1>
${lesson === undefined ? "" : `<p class="lesson">${escaped(lesson)}</p>`}
<p>${escaped(about)}</p>
${origin(command, machine)}
${legend.length === 0 ? "" : `<ul class="legend">${legend.join("")}</ul>`}
</header>
<main>
${sections.join("\n")}
<section><h2>Tables</h2>
${tables.join("\n")}
</section>
</main>`,
  });
}

export interface HtmlDocument {
  readonly title: string;
  /** Drawn where the body has their `plotPlace`. */
  readonly plots: readonly Plot[];
  readonly data: unknown;
  readonly body: string;
}

export function htmlDocument({ title, plots, data, body }: HtmlDocument): string {
  const { script, style } = readUplot();
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escaped(title)}</title>
<style>${style}${PAGE_STYLE}</style>
${body}
<script type="application/json" id="report">${inScript(JSON.stringify({ plots, report: data }, finite))}</script>
<script>${script}</script>
<script>${PAGE_SCRIPT}</script>
</html>
`;
}

/** @param index of the plot in the document */
export function plotPlace(index: number): string {
  return `<figure data-plot="${index}"></figure>`;
}

export function pictureFigure({ title, text, svg }: Picture): string {
  return `<figure class="picture"><h3>${escaped(title)}</h3><p>${escaped(text)}</p>${svg}</figure>`;
}

/** How a page was made. */
export function origin(command: string, { node, cpu, cores }: Machine): string {
  return `<p class="made"><code>${escaped(command)}</code><br>Node ${escaped(node)}, ${cores} × ${escaped(cpu)}</p>`;
}

function htmlTable({ title, note, head, rows }: PageTable): string {
  const cells = (tag: string, texts: readonly string[]): string =>
    texts
      .map((text, index) => {
        const name = index === 0 ? "th" : tag;
        // A column without a name contains explanations.
        const kind = head[index] === "" ? ' class="text"' : "";
        return `<${name}${kind}>${escaped(text)}</${name}>`;
      })
      .join("");
  const body = rows.map((row) => `<tr>${cells("td", row)}</tr>`).join("");
  return `<details open><summary>${escaped(title)}</summary><p>${escaped(note.replaceAll("`", ""))}</p><div class="wide"><table><thead><tr>${cells("th", head)}</tr></thead><tbody>${body}</tbody></table></div></details>`;
}

function readUplot(): { script: string; style: string } {
  const { resolve } = createRequire(import.meta.url);
  const read = (file: string): string => readFileSync(resolve(`uplot/dist/${file}`), "utf8");
  return { script: read("uPlot.iife.min.js"), style: read("uPlot.min.css") };
}

export function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");
}

/** JSON must not end the script that contains it. */
function inScript(json: string): string {
  return json.replaceAll("<", "\\u003c");
}
