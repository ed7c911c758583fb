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
import { COMMENTS, DeclarationTree } from "./declaration-tree.mjs";

/**
 * @param {string} from The folder of the compiler's declarations.
 * @param {string} dist
 * @param {readonly string[]} names The library's subpaths.
 */
export function writeDeclarations(from, dist, names) {
  const tree = new DeclarationTree(from);
  const subpaths = names.map((name) => ({ name, exported: tree.exportsOf(`entry/${name}.d.ts`) }));
  const all = subpaths.flatMap(({ exported }) => [...exported.values()]);
  for (const { declaration } of all) tree.need(declaration);
  const named = tree.nameAll(all.map(({ declaration }) => declaration));
  const shown = tree.shownWith(all.map(({ declaration }) => declaration));
  write(join(dist, "types/hearsay.d.ts"), `${LIBRARIES}${compact(tree.print(named, shown))}`);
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
 * Drops what no editor shows to a user: the words on internal names, and the indentation of lines.
 * @param {string} text
 */
function compact(text) {
  return text
    .replaceAll(COMMENTS, (comment) =>
      /@internal\b/u.test(comment) ? "/** @internal */\n" : comment,
    )
    .replaceAll(/^ +/gmu, "");
}

/** The parts of the language that the declarations speak of, for programs whose `target` is older. */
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
