/** Asks the compiler which calls an editor offers or strikes through, with the published declarations. */
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { API } from "typescript/sync";
import { expect, onTestFinished, test } from "vitest";
import { root } from "../rules/sources.mjs";

const compilerOptions = { strict: true, module: "nodenext", types: ["node"], skipLibCheck: true };

/** Returns the compiler's errors, and the text of each place that is marked as deprecated. */
function examine(source: string) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-marks-"));
  const api = new API({ cwd: folder });
  onTestFinished(() => {
    api.close();
    rmSync(folder, { recursive: true });
  });
  const [config, file] = [join(folder, "tsconfig.json"), join(folder, "main.mts")];
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction");
  writeFileSync(config, JSON.stringify({ compilerOptions }));
  writeFileSync(file, source);

  const { program } = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config)!;
  return {
    errors: program.getSemanticDiagnostics(file).map(({ text }) => text),
    marked: program
      .getSuggestionDiagnostics(file)
      .filter(({ reportsDeprecated }) => reportsDeprecated)
      .map(({ pos, end }) => source.slice(pos, end)),
  };
}

test.each([
  { create: "createGossip", from: "hearsay/gossip", marked: ["update", "add", "take", "latest"] },
  { create: "createNode", from: "hearsay", marked: [] },
])("a map of $create compiles, and editors mark $marked", ({ create, from, marked }) => {
  const source = `
    import { ${create} } from "${from}";
    const map = ${create}().map<number>("stock");
    await map.set("tea", map.get("tea") ?? 10);
    await map.update("tea", (count = 10) => count - 1);
    await map.add("tea", 5);
    await map.take("tea");
    await map.latest("tea");
  `;
  expect(examine(source)).toEqual({ errors: [], marked });
});

test("internal members and internal exports are not declared", () => {
  const source = `
    import { createNode } from "hearsay";
    import { optionTable } from "hearsay/internal";
    createNode().addLibraryHook;
  `;
  expect(examine(source).errors).toEqual([
    expect.stringContaining("no exported member 'optionTable'"),
    expect.stringContaining("'addLibraryHook' does not exist"),
  ]);
});
