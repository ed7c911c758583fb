/**
 * Renders the results and figures of `docs/results/papers.md` from the saved run, which
 * `papers.slow.test.ts` compares with a new run. `npx vitest run reference -u` rewrites the files.
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { casesTable } from "./papers-markdown.ts";
import { caseSize, PAPERS } from "./papers.ts";
import { figureSvg } from "./test/figure-svg.ts";
import { fingerprintOf, QUICK_RUN, readRecord, recordedVerdicts } from "./test/paper-record.ts";

const docs = fileURLToPath(new URL("../../../../docs/", import.meta.url));

const papers = Object.entries(PAPERS).map(([name, paper]) => {
  const record = readRecord(name);
  const cases = paper.cases.map((paperCase) => ({
    paperCase,
    size: caseSize(paperCase, QUICK_RUN.quick),
    verdicts: recordedVerdicts(record, paperCase),
  }));
  const figures = record.figures.flatMap((own, lesson) =>
    own.map((shown, index) => ({ shown, lesson, file: `${name}-${lesson + 1}-${index + 1}.svg` })),
  );
  return { name, paper, record, cases, figures, verdicts: cases.flatMap((one) => one.verdicts) };
});

type Shown = (typeof papers)[number];

function overviewRow({ name, paper, verdicts }: Shown): string {
  const passed = verdicts.filter((verdict) => verdict.passed);
  const starred = passed.filter(({ value }) => value.why !== undefined);
  return `| [${paper.title}](#${name}) | ${passed.length} of ${verdicts.length} | ${starred.length} |`;
}

function section({ name, paper, cases, figures }: Shown): string {
  const lessons = paper.lessons.flatMap(({ title, text }, index) => {
    const own = figures.filter(({ lesson }) => lesson === index);
    const images = own.map(({ shown, file }) => `![${shown.title}](../pictures/papers/${file})`);
    return [`**${title}** ${text}`].concat(images);
  });
  return [`## \`${name}\``, `${paper.title}.`, ...lessons, casesTable(cases)].join("\n\n");
}

test.each(papers)("the saved run of $name has the current cases, and they pass", (shown) => {
  const remedy = "see the end of docs/results/papers.md for how to update the results";
  expect(shown.record.fingerprint, remedy).toBe(fingerprintOf(shown.paper));
  expect(Object.keys(shown.record.values), remedy).toHaveLength(shown.verdicts.length);
  expect(
    shown.verdicts.filter(({ passed }) => !passed),
    remedy,
  ).toEqual([]);
});

test("docs/results/papers.md has the values of the saved run", async () => {
  const file = `${docs}results/papers.md`;
  const [begin, end] = ["<!-- generated results -->", "<!-- end of generated results -->"];
  const [before, , after] = readFileSync(file, "utf8").split(new RegExp(`${begin}|${end}`, "u"));
  const overview = [
    "| paper | values accepted | marked \\* |",
    "| --- | ---: | ---: |",
    ...papers.map(overviewRow),
  ];
  const results = [begin, overview.join("\n"), ...papers.map(section), end].join("\n\n");
  await expect(`${before}${results}${after}`).toMatchFileSnapshot(file);
});

test("docs/pictures/papers has exactly the figures of the saved run", async () => {
  const figures = papers.flatMap((paper) => paper.figures);
  for (const { shown, file } of figures) {
    const svg = figureSvg(shown);
    expect(svg).not.toMatch(/NaN|Infinity|undefined/u);
    await expect(svg).toMatchFileSnapshot(`${docs}pictures/papers/${file}`);
  }
  const used = new Set(figures.map(({ file }) => file));
  expect(readdirSync(`${docs}pictures/papers`).filter((file) => !used.has(file))).toEqual([]);
});
