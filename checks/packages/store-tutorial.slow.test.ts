/**
 * Follows the simulated steps of the tutorial of `partitioned-store`. If a change of the protocols moves
 * the tutorial's timeline, update the page with `-u`.
 */
import { cpSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { describe, run } from "../gate/programs.mjs";
import { root } from "../rules/sources.mjs";

const EXAMPLE = join(root, "examples/partitioned-store");
const PAGE = join(root, "docs/guides/partitioned-store.md");
/** The search and the shrinker need a minute of CPU time, and a busy machine has little of it. */
const HANGS_MS = 900_000;

const page = readFileSync(PAGE, "utf8");
const sourceOf = (file: string) => readFileSync(join(EXAMPLE, file), "utf8");
const blocksOf = (language: string) =>
  Array.from(
    page.matchAll(new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\`$`, "gmu")),
    ([, code = ""]) => code,
  );
const [, shownCampaign, shownFailure = ""] = blocksOf("text");

async function outputOf(folder: string, file: string): Promise<string> {
  const outcome = await run(process.execPath, [file], { cwd: folder, timeoutMs: HANGS_MS });
  expect(outcome.code, describe(outcome)).toBe(0);
  return outcome.stdout;
}

test("the whole example has at most 200 lines, and no cast", () => {
  const source = readdirSync(EXAMPLE).map(sourceOf).join("");
  expect(source.trimEnd().split("\n").length).toBeLessThanOrEqual(200);
  const code = source.replaceAll(/^\s*(?:\/\/|import ).*$/gmu, "");
  expect(code).not.toMatch(/\b(?:as|any)\b|\w!(?!=)/u);
});

test("the tutorial's steps form the example's store", () => {
  expect(blocksOf("typescript").slice(0, -1).join("\n")).toBe(sourceOf("store.ts"));
});

test("the store passes its campaign", { timeout: HANGS_MS }, async () => {
  expect(await outputOf(EXAMPLE, "campaign.ts")).toBe(shownCampaign);
});

test(
  "the campaign finds the planted bug, and the timeline shows it",
  { timeout: HANGS_MS },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "hearsay-tutorial-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    cpSync(EXAMPLE, folder, { recursive: true });
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction");
    const [right = "", wrong = ""] = (blocksOf("diff")[0] ?? "")
      .split("\n")
      .map((line) => line.slice(1));
    writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
    writeFileSync(join(folder, "store.ts"), sourceOf("store.ts").replace(right, wrong));
    writeFileSync(join(folder, "why.ts"), blocksOf("typescript").at(-1) ?? "");

    const output = `${(await outputOf(folder, "why.ts")).trimEnd()}\n`;
    // These are the facts that the tutorial's explanation rests on.
    const [, coordinator] = /(n\d) +event \S+ entryChanged/u.exec(output) ?? [];
    const [, standIn] =
      /name:"(n\d)",isReplica:false/u.exec(output.replaceAll(`name:"${coordinator}"`, "")) ?? [];
    expect(output).toMatch(
      new RegExp(`entryChanged[^]*name:"${standIn}"[^]*kill ${coordinator}`, "u"),
    );
    expect(output).not.toMatch(new RegExp(`${standIn} +event \\S+ entryChanged`, "u"));
    await expect(page.replace(shownFailure, () => output)).toMatchFileSnapshot(PAGE);
  },
);
