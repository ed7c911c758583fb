/**
 * Renders plots and tables, together with their data, as a single HTML file.
 *
 * The file embeds an unmodified copy of uPlot. Its colours follow `prefers-color-scheme`. The
 * tables remain readable if scripts are disabled.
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
  /** A few plain sentences that explain what the plots show. */
  readonly lesson?: string;
  /** A description of how the data were produced. */
  readonly about: string;
  /** The command that produced the page. */
  readonly command: string;
  readonly machine: Machine;
  /** The names of the series that all plots share, in the order of their colours. */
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
  // The drawings belong to the curves, so they follow the first section, which holds the curves.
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
  /** The plots, each of which is drawn where the body contains its `plotPlace`. */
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

/** @param index the index of the plot in the document's `plots` */
export function plotPlace(index: number): string {
  return `<figure data-plot="${index}"></figure>`;
}

export function pictureFigure({ title, text, svg }: Picture): string {
  return `<figure class="picture"><h3>${escaped(title)}</h3><p>${escaped(text)}</p>${svg}</figure>`;
}

/** Renders the note that says which command and which machine produced the page. */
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

/** Escapes `<`, so that the JSON cannot close the script element that contains it. */
function inScript(json: string): string {
  return json.replaceAll("<", "\\u003c");
}
