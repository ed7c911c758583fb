/**
 * Finds the exports that the user docs show, and those that their signatures lead to.
 * @module
 */

/** @typedef {import("./api-report.mjs").EntryPoint} EntryPoint */
/** @typedef {import("./sources.mjs").Tree} Tree */
/** @typedef {import("./sources.mjs").Finding} Finding */

const HTML_COMMENT = /<!--[^]*?-->/gu;
const CODE = /```[^]*?```|`[^`\n]+`/gu;
/** An identifier that is not a member of something else. */
const IDENTIFIER = /(?<![.\w])\w+/gu;

/**
 * Returns the exports that appear in an example, or in the code of a page.
 * @param {Tree} docs The pages for users, and the examples.
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {EntryPoint[]} The entry points, with only those names.
 */
export function shownIn(docs, entryPoints) {
  const pages = Array.from(docs, ([file, source]) => {
    const text = source.replaceAll(HTML_COMMENT, "");
    const code = file.endsWith(".md") ? (text.match(CODE) ?? []).join("\n") : text;
    return { text, words: new Set(code.match(IDENTIFIER)) };
  });
  return entryPoints.map((entryPoint) => {
    const { specifier, names } = entryPoint;
    const own = pages.filter(({ text }) => text.includes(specifier));
    // On other pages, a plain word such as `line` is usually a variable or an option.
    const shown = names.filter(({ name }) => {
      return (/^[a-z]+$/u.test(name) ? own : pages).some(({ words }) => words.has(name));
    });
    return { ...entryPoint, names: shown };
  });
}

/**
 * Finds the exports that appear in no page, no example, and no signature of a shown export.
 * @param {Tree} docs
 * @param {readonly EntryPoint[]} entryPoints
 * @returns {Finding[]}
 */
export function checkShown(docs, entryPoints) {
  const shown = shownIn(docs, entryPoints);
  const exported = new Set(entryPoints.flatMap(declarationsOf));
  const needed = new Set(
    shown.flatMap((one) => Array.from(one.tree.shownWith(declarationsOf(one), exported))),
  );
  return entryPoints.flatMap(({ source, names }) =>
    names
      .filter(({ declaration }) => !needed.has(declaration))
      .map(({ name }) => {
        const message = `${name} appears in no page, example or public signature; document it, or do not export it`;
        return { file: source, line: 1, rule: "unshown-export", message };
      }),
  );
}

/** @param {EntryPoint} entryPoint */
function declarationsOf({ names }) {
  return names.map(({ declaration }) => declaration);
}
