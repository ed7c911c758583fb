/**
 * The anchors of headings, as GitHub makes them: the site and the check of npm's pages use them.
 * @module
 */

/**
 * @param {string} heading Its text, without Markdown.
 * @returns {string}
 */
export function slugOf(heading) {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\p{M}_\- ]/gu, "")
    .replaceAll(" ", "-");
}
