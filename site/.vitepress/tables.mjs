/**
 * Makes tables fit a window of 1,280 px: long words may break across lines, and a page with a wide
 * table hides its outline.
 * @module
 */

/**
 * A table with more columns than this does not fit next to the outline, so the outline is hidden.
 */
const MAX_COLUMNS_WITH_OUTLINE = 4;

/**
 * Pairs of patterns: the first finds a long word, and the second finds the places where it may
 * break. Short names never break.
 */
const BREAKS = [
  // Break between the parts of a long name.
  [/\w{19,}/gu, /(?<=[a-z]{2})(?=[A-Z])/gu],
  [/\w{16,}/gu, /(?<=_)/gu],
  // Break a long hexadecimal string after every 16 digits.
  [/[\da-f]{32,}/gu, /(?<=^(?:.{16})+)/gu],
  // Break after punctuation.
  [/\S{9,}/gu, /(?<=\w{4}[.(/,|={])(?!\.)(?=\S{4})/gu],
  // Break inside a long range of numbers, a URL or a list of alternatives.
  [/\S{16,}/gu, /(?<=\d\.\.|\w{4}[:@])(?=\w{4})|(?<=\w{4})(?=\[)/gu],
];

export const TABLE_STYLE = `
  .vp-doc th, .vp-doc td { padding: 8px; vertical-align: top; }
  .VPDoc:not(.has-aside) .content-container { max-width: 1000px; }
`;

/** @param {import("vitepress").MarkdownRenderer} markdown */
export function fittingTables(markdown) {
  markdown.core.ruler.push("fitting_tables", ({ tokens, env }) => {
    let columns = 0;
    for (const [i, { type, children }] of tokens.entries()) {
      if (type === "thead_open") columns = 0;
      if (type === "th_open" && ++columns > MAX_COLUMNS_WITH_OUTLINE && env.frontmatter) {
        env.frontmatter.aside = false;
      }
      if (tokens[i - 1]?.type !== "td_open") continue;
      for (const child of children ?? []) child.meta = { ...child.meta, isInTable: true };
    }
  });
  const { rules } = markdown.renderer;
  for (const type of ["code_inline", "text"]) {
    const render = rules[type];
    rules[type] = (tokens, i, ...rest) => {
      const html = render?.(tokens, i, ...rest) ?? "";
      return tokens[i]?.meta?.isInTable ? html.replace(/(?<=^|>)[^<]+/u, withBreaks) : html;
    };
  }
}

/** @param {string} html */
function withBreaks(html) {
  return BREAKS.reduce(
    (text, [word, place]) => text.replaceAll(word, (found) => found.replaceAll(place, "<wbr>")),
    html,
  );
}
