/**
 * Compiles the examples in the READMEs and the guides as a user would: each block becomes a
 * TypeScript file, and is compiled in strict mode against the declarations that the packages
 * publish. `examples/` is compiled in the same way.
 *
 * A block without imports is treated as a continuation of the earlier program on its page. A block
 * with JSDoc types stays JavaScript, and is checked just as strictly. The check needs a build.
 * Usage: `node checks/packages/typed-examples.mjs`.
 * @module
 */
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { guidePages } from "./guides.mjs";
import { describe, run } from "../gate/programs.mjs";
import { Assertions } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

const tsc = join(root, "node_modules", ".bin", "tsc");
const TIMEOUT_MS = 180_000;
const compilerOptions = {
  strict: true,
  checkJs: true,
  noEmit: true,
  module: "nodenext",
  target: "es2025",
  types: ["node"],
  skipLibCheck: true,
  // For NestJS.
  experimentalDecorators: true,
};

/**
 * @param {string} markdown
 * @returns {{ line: number, file: string, code: string }[]}
 */
function programsOf(markdown) {
  const fence = /^```[jt]s(?: run| title="(?<name>[^"]+)\.m[jt]s")?\n(?<code>[^]*?)^```$/gmu;
  let before = "";
  return Array.from(markdown.matchAll(fence), ({ index, groups = {} }) => {
    const line = markdown.slice(0, index).split("\n").length;
    const { name, code = "" } = groups;
    const isWhole = name !== undefined || /^import /mu.test(code);
    // Later blocks continue the most recent named file, or else the first complete program.
    if (name !== undefined || (isWhole && before === "")) before = code;
    const ending = code.includes("@param {") ? "mjs" : "mts";
    return { line, file: `${name ?? line}.${ending}`, code: isWhole ? code : before + code };
  });
}

/**
 * @param {ReadonlyMap<string, string>} pages The Markdown text of each page, keyed by its path.
 * @param {Assertions} assertions
 */
export async function checkTypedExamples(pages, assertions) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-typed-"));
  try {
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction");
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions }));
    const programs = [...pages].flatMap(([page, markdown]) => {
      mkdirSync(join(folder, page), { recursive: true });
      return programsOf(markdown).map(({ line, file, code }) => {
        writeFileSync(join(folder, page, file), code);
        return { place: `${page}:${line}`, path: `${page}/${file}` };
      });
    });
    const outcome = await run(tsc, ["--pretty", "false"], { cwd: folder, timeoutMs: TIMEOUT_MS });
    const errors = outcome.stdout.split("\n").filter((line) => line.includes("error TS"));
    for (const { place, path } of programs) {
      const own = errors.filter((error) => error.startsWith(`${path}(`));
      assertions.that(own.length === 0, `${place} compiles`, own.join("\n"));
    }
    assertions.that(outcome.code === 0, "the compiler is content", describe(outcome));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

if (import.meta.main) {
  const paths = [
    ...guidePages(),
    ...readdirSync(join(root, "docs", "recipes")).map((file) => `docs/recipes/${file}`),
    "docs/production.md",
    "docs/monitoring.md",
    "docs/protocols/your-own.md",
    ...["hearsay", "adapters", "agent"].map((name) => `packages/${name}/README.md`),
  ];
  const assertions = new Assertions();
  const pages = new Map(paths.map((path) => [path, readFileSync(join(root, path), "utf8")]));
  await checkTypedExamples(pages, assertions);
  const outcome = await run(tsc, ["--project", "examples"], { cwd: root, timeoutMs: TIMEOUT_MS });
  assertions.that(outcome.code === 0, "examples/ compiles", describe(outcome));
  assertions.conclude("typed examples");
}
