import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { expect, test } from "vitest";
import { findExperiment } from "../experiments/experiments.ts";
import { runCommand } from "../index.ts";
import { PAPERS } from "./papers.ts";

test.each(Object.entries(PAPERS))(
  "the pictures of %s are of values and measures that its cases have",
  (_, { protocol, cases, lessons }) => {
    const caseOf = (id: string) => cases.find((one) => one.id === id);
    expect(lessons.length).toBeGreaterThan(0);
    for (const figure of lessons.flatMap((lesson) => lesson.figures)) {
      if (figure.kind === "values") {
        for (const [id, what] of Object.values(figure.lines).flat()) {
          expect(
            caseOf(id)?.values.map((value) => value.what),
            id,
          ).toContain(what);
        }
        continue;
      }
      const places = figure.kind === "tree" ? [figure] : Object.values(figure.lines);
      for (const place of places) {
        const found = caseOf(place.of);
        const experiment = findExperiment(found?.protocol ?? protocol, found?.experiment ?? "");
        const own = "measure" in place ? place.measure : undefined;
        const measure = figure.kind === "tree" ? "parent" : (own ?? figure.spec.y);
        expect(Object.keys(experiment?.measures ?? {}), place.of).toContain(measure);
        if ("variant" in place) expect(Object.keys(found?.variants ?? {})).toContain(place.variant);
      }
    }
  },
);

test("hearsay papers --html writes a page with the lesson, its pictures, and each value", async () => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-papers-"));
  try {
    const file = join(folder, "papers.html");
    const terminal = new MemoryTerminal();
    const args = ["papers", "lifeguard", "L1", "--html", file];
    expect(await runCommand(args, terminal)).toBe(0);
    const html = readFileSync(file, "utf8");
    expect(html).toContain("<code>hearsay papers lifeguard L1 --html");
    expect(html).toContain("A member that may be slow itself waits");
    expect(html).toContain("All 8 values accepted");
    // Of the other pictures, no case has run.
    expect(html.match(/<figure data-plot/gu)).toHaveLength(1);
    expect(html).toMatch(/c = 0, s<\/th><td>63\.22<\/td><td>63\.21<\/td>/u);
    expect(html).not.toMatch(/(?:src|href)="(?!#)/u);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
