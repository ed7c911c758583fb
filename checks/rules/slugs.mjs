/**
 * Computes the anchors of headings as GitHub does, for the site and for the check of the READMEs on
 * npm.
 * @module
 */

/**
 * @param {string} heading The text of the heading, without Markdown.
 * @returns {string}
 */
export function slugOf(heading) {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\p{M}_\- ]/gu, "")
    .replaceAll(" ", "-");
}
