/**
 * Checks that every import, example, command and playground scene on `docs/toolkit.md` exists.
 * @module
 */
import { existsSync, readFileSync } from "node:fs";
import { Command } from "@hearsay/terminal/program";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { cellsOf, parameterOptions } from "./experiments/arguments.ts";
import { EXPERIMENTS } from "./experiments/experiments.ts";
import { isProtocol, PROTOCOLS } from "./experiments/protocols.ts";
import { commandTrees } from "./index.ts";
import { PAPERS } from "./papers/papers.ts";

const root = new URL("../../../", import.meta.url);
const page = readFileSync(new URL("docs/toolkit.md", root), "utf8");

/** The first group of each match. A pattern without a match would make its test pass unnoticed. */
function named(pattern: RegExp): string[] {
  const found = new Set(Array.from(page.matchAll(pattern), ([, group = ""]) => group));
  if (found.size === 0) throw new Error(`nothing on the page matches ${pattern}`);
  return [...found];
}

test.each(
  named(/^### (.*\n[^]*?)(?=^#|$(?![^]))/gmu).map((text) => [
    text.slice(1, text.indexOf("]")),
    text,
  ]),
)("%s has a paper, an import, an example and an experiment", (_title, section) => {
  const labels = Array.from(`${section}`.matchAll(/^- (\w+?)s?: /gmu), ([, label]) => label);
  expect(labels.slice(0, 4)).toEqual(["Paper", "Import", "Example", "Experiment"]);
});

test.each(named(/^- Import: (.*)$/gmu))("imports %s", async (line) => {
  const [, names = "", specifier = ""] = /^(.*) from `(hearsay[^`]*)`/u.exec(line) ?? [];
  const exported = Object.keys((await import(specifier)) as object);
  expect(exported).toEqual(expect.arrayContaining(names.replaceAll("`", "").split(/, | and /u)));
});

test.each(named(/`node\.(\w+)/gu))("a node has %s", (member) => {
  expect(member in new VirtualCluster().createNode({ name: "a" })).toBe(true);
});

test.each(named(/(examples\/[\w-]+)\.ts/gu))("%s exists, and CI compares its output", (path) => {
  expect(existsSync(new URL(`${path}.ts`, root))).toBe(true);
  expect(existsSync(new URL(`${path}.out`, root))).toBe(true);
});

const experiments = named(/`hearsay experiment ([^`]+)`/gu);

test.each(experiments)("hearsay experiment %s", (line) => {
  const [protocol = "", ...args] = line.split(" ");
  if (!isProtocol(protocol)) throw new Error(`no protocol ${protocol}`);
  const name = args[0]?.startsWith("-") === false ? args.shift() : PROTOCOLS[protocol];
  const experiment = EXPERIMENTS[protocol].find((candidate) => candidate.name === name);
  if (experiment === undefined) throw new Error(`no experiment ${name}`);
  const command = new Command().exitOverride();
  for (const option of parameterOptions(experiment)) command.addOption(option);
  expect(cellsOf(experiment, command.parse(args, { from: "user" }).opts())).not.toEqual([]);
});

test("the page names every protocol that has an experiment", () => {
  const protocols = new Set(experiments.map((line) => line.split(" ")[0]));
  expect(protocols).toEqual(new Set(Object.keys(PROTOCOLS)));
});

test.each(named(/`hearsay papers ([^`]+)`/gu))("hearsay papers %s", (line) => {
  const [paper = "", ...cases] = line.split(" ");
  expect(PAPERS[paper]?.cases.map(({ id }) => id)).toEqual(expect.arrayContaining(cases));
  expect(Object.keys(PAPERS)).toContain(paper);
});

test.each(named(/`hearsay sim ([^`]+)`/gu))("hearsay sim %s", (name) => {
  const sim = commandTrees(process).find((command) => command.name === "sim");
  expect(sim?.commands.map((command) => command.name)).toContain(name);
});

test("the page names exactly the scenes of the playground's tour", async () => {
  // The playground depends on the lab, so a static import would make the two projects circular.
  const tour = new URL("packages/pages/src/playground/tour.ts", root);
  const { CONTENTS, FREE } = (await import(tour.href)) as { CONTENTS: string[][]; FREE: string };
  const scenes = CONTENTS.map(([id]) => id).filter((id) => id !== FREE);
  expect(new Set(named(/`#(\w+)`/gu))).toEqual(new Set(scenes));
});
