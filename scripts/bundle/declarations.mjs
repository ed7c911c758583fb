/**
 * Makes one file of type declarations for `import` and `require`.
 *
 *     dist/types/hearsay.d.ts       everything that the exports refer to, and nothing else
 *     dist/types/entry/NAME.d.ts    the exports of a subpath, from there
 *     dist/{,cjs/}NAME.d.ts         `export *` from that, beside the JavaScript that it describes
 *
 * A class with `#private` members is only compatible with itself. With a declaration for each
 * format, a node that one module imports could not be passed to another that requires the library.
 * `dist/types` is CommonJS for TypeScript, so that both kinds of modules may import it.
 * @module
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { asDeprecated, withHiddenMembers } from "./declaration-hiding.mjs";
import { DeclarationTree } from "./declaration-tree.mjs";

/**
 * @param {string} from The folder of the compiler's declarations.
 * @param {string} dist
 * @param {readonly string[]} names The library's subpaths.
 */
export function writeDeclarations(from, dist, names) {
  const tree = new DeclarationTree(from);
  const subpaths = names.map((name) => ({ name, exported: publishedBy(tree, name) }));
  const all = subpaths.flatMap(({ exported }) => exported.map(([, one]) => one));
  const declarations = all.map(({ declaration }) => declaration);
  for (const declaration of declarations) tree.need(declaration);
  const named = tree.nameAll(declarations);
  // A declaration is internal if each subpath that exports it says so.
  const offered = new Set(
    all.filter(({ tier }) => tier !== "internal").map(({ declaration }) => declaration),
  );
  const internal = new Set(declarations.filter((declaration) => !offered.has(declaration)));
  const whole = tree.print(named, (text, declaration) => {
    return internal.has(declaration) ? asDeprecated(text) : text;
  });
  write(join(dist, "types/hearsay.d.ts"), `${LIBRARIES}${withHiddenMembers(whole)}`);
  for (const { name, exported } of subpaths) {
    /** @type {{ values: string[], types: string[] }} */
    const lists = { values: [], types: [] };
    for (const [as, { declaration, isType, comment }] of exported) {
      const original = named.get(declaration) ?? declaration.name;
      const note = comment === "" ? "" : `\n${comment}\n`;
      const text = `${note}${original === as ? as : `${original} as ${as}`}`;
      (isType ? lists.types : lists.values).push(text);
    }
    const text = `${LIBRARIES}export { ${lists.values.join(", ")} } from "../hearsay.js";
export type { ${lists.types.join(", ")} } from "../hearsay.js";
`;
    write(join(dist, "types/entry", `${name}.d.ts`), text);
    write(join(dist, `${name}.d.ts`), `export * from "./types/entry/${name}.js";\n`);
    write(join(dist, "cjs", `${name}.d.ts`), `export * from "../types/entry/${name}.js";\n`);
  }
  write(join(dist, "types/package.json"), '{ "type": "commonjs" }\n');
}

/**
 * The exports of a subpath, without those of the tier `private`: our own packages compile against the sources.
 * @param {DeclarationTree} tree
 * @param {string} subpath
 */
function publishedBy(tree, subpath) {
  const exported = [...tree.exportsOf(`hearsay/src/entry/${subpath}.d.ts`)];
  const [lacking] = exported.find(([, { tier }]) => tier === undefined) ?? [];
  if (lacking !== undefined) {
    throw new Error(`entry/${subpath}.ts: ${lacking} has no tier; export it below a comment @tier`);
  }
  return exported.filter(([, { tier }]) => tier !== "private");
}

/** The parts of the language that the declarations use, for programs whose `target` is older. */
const LIBRARIES = ["es2020", "esnext.disposable"]
  .map((name) => `/// <reference lib="${name}" />\n`)
  .join("");

/**
 * @param {string} file
 * @param {string} text
 */
function write(file, text) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
