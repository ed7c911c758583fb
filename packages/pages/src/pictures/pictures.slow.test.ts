/**
 * Draws `docs/pictures/gossip` from runs of the simulator, and compares the pages with these runs.
 * `npx vitest run src/pictures -u` rewrites the pictures.
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { CONTENTS } from "../playground/tour.ts";
import { growth, pushAndPull } from "./curves.ts";
import { fanout, rumors } from "./grids.ts";
import { crash, partition } from "./lanes.ts";
import { spread, tree } from "./trees.ts";

const root = fileURLToPath(new URL("../../../../", import.meta.url));
const folder = `${root}docs/pictures/gossip`;
const PAGE = "docs/how-gossip-works.md";
const PICTURES = [
  ["spread.svg", "README.md", spread],
  ["fanout.svg", PAGE, fanout],
  ["growth.svg", PAGE, growth],
  ["push-pull.svg", PAGE, pushAndPull],
  ["rumors.svg", PAGE, rumors],
  ["tree.svg", PAGE, tree],
  ["crash.svg", PAGE, crash],
  ["partition.svg", PAGE, partition],
] as const;

function sectionsOf(page: string): string[] {
  return readFileSync(root + page, "utf8").split(/^## /mu);
}

test.each(PICTURES)("%s and its figures in %s match the simulator", async (file, page, draw) => {
  const { svg, facts } = draw();
  expect(svg).not.toMatch(/NaN|Infinity|undefined/u);
  await expect(svg, "run: npx vitest run src/pictures -u").toMatchFileSnapshot(`${folder}/${file}`);
  const section = sectionsOf(page).find((text) => text.includes(`gossip/${file})`));
  for (const fact of facts) expect(section).toContain(fact);
});

test("the folder has no other pictures", () => {
  const used = new Set<string>(PICTURES.map(([file]) => file));
  expect(readdirSync(folder).filter((file) => !used.has(file))).toEqual([]);
});

test("each section with a picture links to scenes that exist", () => {
  for (const section of sectionsOf(PAGE).filter((text) => text.includes(".svg)"))) {
    const scenes = section.match(/(?<=`#)\w+(?=`\]\(#follow-along\))/gu) ?? [];
    expect(scenes, section).not.toHaveLength(0);
    expect(CONTENTS.map(([id]) => id)).toEqual(expect.arrayContaining(scenes));
  }
});
