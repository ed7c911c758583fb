/**
 * Checks what an editor suggests to a program that has installed the library. It asks TypeScript's language service, which comes
 * with the site's tools. Needs `npm run site` before; `checks/site.mjs` runs it. Run it alone: `node checks/completions.mjs`.
 * @see scripts/bundle/declaration-hiding.mjs
 * @module
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { entryPointsOf, homesOf } from "./api-report.mjs";
import { Assertions, runsAs } from "./report.mjs";
import { root } from "./sources.mjs";

/**
 * @typedef {object} Suggestion
 * @property {string} name
 * @property {boolean} isLast Whether it comes after all that are not deprecated.
 * @property {boolean} isStruck
 * @property {string | undefined} source The module of an automatic import.
 */

const EVERYDAY = "close counter handle lock map members on ready request single start topic";
const NOT_FOR_PROGRAMS =
  "addEventListener command dispatchEvent examine explain heldMaps maps openRings overlay removeListener topics";

const NODE = 'import { createNode } from "hearsay";\nconst node = createNode();\n';

/** Uses hidden members and internal names with their types. */
const OLD_PROGRAM = `${NODE}import { Slab } from "hearsay/kernel";
import { HearsayNode } from "hearsay";
const isSent: boolean = node.dispatchEvent({ type: "trouble" });
// @ts-expect-error
const wrong: string = node.dispatchEvent({ type: "trouble" });
const slab: Slab = new Slab();
const end: (reason: string) => void = node.topic("news").end;
class Own extends HearsayNode {
  override examine() {
    return super.examine();
  }
}
`;

/** @param {Assertions} assertions */
export function checkCompletions(assertions) {
  const project = mkdtempSync(join(tmpdir(), "hearsay-editor-"));
  try {
    for (const part of ["package.json", "dist"]) {
      const to = join(project, "node_modules/hearsay", part);
      cpSync(join(root, "packages/hearsay", part), to, { recursive: true });
    }
    const manifest = { type: "module", dependencies: { hearsay: "*" } };
    writeFileSync(join(project, "package.json"), JSON.stringify(manifest));
    const editor = openEditor(project);
    checkMembers(editor, assertions);
    checkExports(editor, assertions);
    const errors = editor.errorsOf(OLD_PROGRAM);
    assertions.that(errors === "", "a program that uses what is hidden compiles", errors);
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}

/** @type {(suggestions: readonly Suggestion[]) => string[]} */
const namesOf = (suggestions) => suggestions.map(({ name }) => name);

/**
 * @param {ReturnType<typeof openEditor>} editor
 * @param {Assertions} assertions
 */
function checkMembers(editor, assertions) {
  for (const [object, wanted, unwanted] of /** @type {const} */ ([
    ["node", EVERYDAY, NOT_FOR_PROGRAMS],
    ['node.topic("news")', "publish subscribe", "deliver end"],
    ['node.map("flags")', "get set watch", "deliver end"],
    ['node.ring("keys")', "owner", "refresh end"],
  ])) {
    const all = editor.suggest(`${NODE}${object}.|`);
    const first = namesOf(all.filter(({ isLast }) => !isLast));
    assertions.that(
      wanted.split(" ").every((name) => first.includes(name)),
      `after \`${object}.\` an editor suggests ${wanted}`,
      first.join(" "),
    );
    assertions.that(
      !unwanted.split(" ").some((name) => namesOf(all).includes(name)) && !first.includes("hidden"),
      `after \`${object}.\` an editor does not suggest ${unwanted}`,
      namesOf(all).join(" "),
    );
  }
}

/**
 * @param {ReturnType<typeof openEditor>} editor
 * @param {Assertions} assertions
 */
function checkExports(editor, assertions) {
  const library = entryPointsOf(root).filter(({ specifier }) => specifier.startsWith("hearsay"));
  const homes = homesOf(library);
  for (const { specifier, names } of library) {
    const all = editor.suggest(`import { | } from "${specifier}";`);
    const wrong = names.filter(({ name, tier, isDeprecated, declaration }) => {
      const found = all.find((one) => one.name === name);
      if (tier === "private" || found === undefined) return (tier === "private") !== !found;
      // An old alias of a public name is struck through, but keeps its place.
      if (homes.get(declaration)?.tier === "internal") return !(found.isLast && found.isStruck);
      return found.isStruck !== isDeprecated;
    });
    assertions.that(
      wrong.length === 0,
      `in an import of ${specifier}, internal names come last and are struck through, and public ones are not`,
      wrong.map(({ name }) => name).join(" "),
    );
  }
  const automatic = editor.suggest('import "hearsay/kernel";\nS|');
  const [rng, slab] = ["Sfc32", "Slab"].map((name) => automatic.find((one) => one.name === name));
  assertions.that(
    rng?.source === "hearsay/kernel" && !rng.isLast && slab?.isLast === true,
    "among automatic imports, internal names come last",
    JSON.stringify([rng, slab]),
  );
}

/** @param {string} project */
function openEditor(project) {
  const ts = createRequire(join(root, "site/package.json"))("typescript");
  const file = join(project, "program.ts").replaceAll("\\", "/");
  let text = "";
  const service = ts.createLanguageService({
    ...ts.sys,
    useCaseSensitiveFileNames: () => ts.sys.useCaseSensitiveFileNames,
    getCurrentDirectory: () => project,
    getCompilationSettings: () => ({ module: ts.ModuleKind.NodeNext, strict: true, types: [] }),
    getDefaultLibFileName: ts.getDefaultLibFilePath,
    getScriptFileNames: () => [file],
    getScriptVersion: (/** @type {string} */ name) => (name === file ? text : ""),
    getScriptSnapshot: (/** @type {string} */ name) =>
      ts.ScriptSnapshot.fromString(name === file ? text : readFileSync(name, "utf8")),
  });
  // As VS Code sets them.
  const preferences = {
    includeCompletionsForModuleExports: true,
    includeCompletionsWithInsertText: true,
    allowIncompleteCompletions: true,
  };
  return {
    /** @type {(program: string) => Suggestion[]} The cursor is at `|`. */
    suggest(program) {
      text = program.replace("|", "");
      const found = service.getCompletionsAtPosition(file, program.indexOf("|"), preferences);
      return (found?.entries ?? []).map((/** @type {any} */ entry) => ({
        name: entry.name,
        isLast: entry.sortText.startsWith("z"),
        isStruck: entry.kindModifiers?.includes("deprecated") === true,
        source: entry.source,
      }));
    },
    /** @type {(program: string) => string} Also those in the library's declarations. */
    errorsOf(program) {
      text = program;
      const declarations = join(project, "node_modules/hearsay/dist/types/hearsay.d.ts");
      return [file, declarations]
        .flatMap((name) => service.getSemanticDiagnostics(name))
        .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"))
        .join("\n");
    },
  };
}

if (runsAs(import.meta.url)) {
  const assertions = new Assertions();
  checkCompletions(assertions);
  assertions.conclude("completions");
}
