/**
 * Renders the results of the papers as an HTML page. It shows each paper's lessons with their
 * figures, followed by each measured value next to the published value.
 * @module
 */
import {
  escaped,
  htmlDocument,
  origin,
  pictureFigure,
  plotPlace,
  thisMachine,
} from "../figures/html.ts";
import type { Plot } from "../figures/plot.ts";
import { figure } from "../figures/statistics.ts";
import type { CaseOutcome, Verdict } from "./paper-case.ts";
import { paperPictures, paperPlots } from "./paper-figures.ts";
import type { PaperLesson } from "./paper-lessons.ts";
import { acceptedRange } from "./papers-markdown.ts";
import type { Paper } from "./papers.ts";

const ABOUT =
  "The protocol code is the same as in production, and runs in virtual time with the parameters of each paper. A value is accepted if it is within the rounding of the published value, or within four standard errors.";

/**
 * Builds the page incrementally as papers finish, so that the raw measurements of their runs need
 * not be kept.
 */
export class PapersPage {
  readonly #plots: Plot[] = [];
  readonly #sections: string[] = [];
  readonly #contents: string[] = [];
  #title = "";

  /** @param name the paper's name on the command line */
  add(name: string, paper: Paper, outcomes: readonly CaseOutcome[]): void {
    const verdicts = outcomes.flatMap((outcome) => outcome.verdicts);
    const failed = verdicts.filter(({ passed }) => !passed).length;
    const count =
      failed === 0
        ? `all ${verdicts.length} values accepted`
        : `${failed} of ${verdicts.length} values outside the accepted range`;
    const mood = failed === 0 ? "" : ' class="failed"';
    this.#title = paper.title;
    this.#contents.push(
      `<li><a href="#${name}">${escaped(paper.title)}</a> <small${mood}>${count}</small></li>`,
    );
    const lessons = paper.lessons.map((lesson) => this.#lesson(lesson, outcomes));
    this.#sections.push(`<section id="${name}" class="paper">
<h2>${escaped(paper.title)}</h2>
${lessons.join("\n")}
<details${this.#sections.length === 0 || failed > 0 ? " open" : ""}><summary${mood}>${count[0]?.toUpperCase()}${count.slice(1)}</summary>
${table(outcomes)}
</details>
</section>`);
  }

  toString(command: string, data: unknown): string {
    const isOne = this.#sections.length === 1;
    const title = isOne ? this.#title : "Papers on gossip, reproduced";
    return htmlDocument({
      title,
      plots: this.#plots,
      data,
      body: `<header>
<h1>${escaped(title)}</h1>
<p>${ABOUT}</p>
${origin(command, thisMachine())}
${isOne ? "" : `<ol class="contents">${this.#contents.join("")}</ol>`}
</header>
<main${isOne ? ' class="one"' : ""}>
${this.#sections.join("\n")}
</main>`,
    });
  }

  #lesson({ title, text, figures }: PaperLesson, outcomes: readonly CaseOutcome[]): string {
    const places = paperPlots(figures, outcomes).map((plot) => {
      return plotPlace(this.#plots.push(plot) - 1);
    });
    const pictures = paperPictures(figures, outcomes).map(pictureFigure);
    const shown = [...places, ...pictures];
    const plots = shown.length === 0 ? "" : `<div class="plots">${shown.join("")}</div>`;
    return `<h3>${escaped(title)}</h3><p class="lesson">${escaped(text)}</p>${plots}`;
  }
}

function table(outcomes: readonly CaseOutcome[]): string {
  const head = ["", "paper", "hearsay", "accepted", ""]
    .map((name) => `<th scope="col">${name}</th>`)
    .join("");
  const shown = new Map<string, string>();
  const bodies = outcomes.map((outcome) => rows(outcome, shown));
  return `<div class="wide"><table class="cases"><thead><tr>${head}</tr></thead>${bodies.join("")}</table></div>`;
}

/**
 * @param shown the reasons that the table already shows, each with the ID of the case under which
 * it appears
 */
function rows({ paperCase, size, verdicts }: CaseOutcome, shown: Map<string, string>): string {
  const { id, claim, source } = paperCase;
  const head = `<tr class="claim"><th scope="rowgroup" colspan="5"><b>${escaped(id)}</b> ${escaped(claim)} <small>${escaped(source)}; ${size}</small></th></tr>`;
  const reasons = new Set(verdicts.flatMap(({ value }) => value.why ?? []));
  const notes = Array.from(reasons, (why) => {
    const first = shown.get(why);
    if (first === undefined) shown.set(why, id);
    const text = first === undefined ? `${why}.` : `as in ${first}.`;
    return `<tr class="why"><td colspan="5">* ${escaped(text)}</td></tr>`;
  });
  return `<tbody>${head}${verdicts.map(row).join("")}${notes.join("")}</tbody>`;
}

function row(verdict: Verdict): string {
  const { value, ours, passed } = verdict;
  const cells = [value.paper ?? "", figure(ours, 4), acceptedRange(verdict)];
  const star = value.why === undefined ? "" : " *";
  return `<tr${passed ? "" : ' class="failed"'}><th scope="row">${escaped(value.what)}</th>${cells
    .map((text) => `<td>${escaped(text)}</td>`)
    .join("")}<td>${passed ? rangeMark(verdict) : "outside"}${star}</td></tr>`;
}

const [MARK_WIDTH, MARK_HEIGHT] = [64, 12];

/** Draws a small marker that shows where the value lies within the accepted range. */
function rangeMark({ value, ours, allowed }: Verdict): string {
  if (allowed === 0 || value.bound !== undefined) return "";
  const part = Math.min(1, Math.max(-1, (ours - value.expected) / allowed));
  const x = Math.round(MARK_WIDTH / 2 + part * (MARK_WIDTH / 2 - 4));
  return `<svg class="range" viewBox="0 0 ${MARK_WIDTH} ${MARK_HEIGHT}" width="${MARK_WIDTH}" height="${MARK_HEIGHT}" aria-hidden="true"><path d="M0 6H${MARK_WIDTH}M${MARK_WIDTH / 2} 3V9"/><circle cx="${x}" cy="6" r="3.5"/></svg>`;
}
