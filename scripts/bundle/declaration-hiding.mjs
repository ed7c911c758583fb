/**
 * Keeps internals out of the way in editors, while programs that use them still compile (docs/stability.md).
 *
 * TypeScript's language service ignores `@internal`, and sorts suggestions by name. Two things change what it suggests:
 *
 * - It puts a name last, struck through, if each of its declarations is `@deprecated`. Every export that compiles is suggested, so
 *   nothing stronger exists for them.
 * - It leaves out a member with a computed name, such as `[hidden.deliver]()`. Programs still write `topic.deliver()`. In place of
 *   all such members it suggests `hidden` once, so that constant is deprecated.
 *
 * Only the published declarations change, not the sources. `checks/completions.mjs` asks the language service.
 * @module
 */
import { COMMENTS } from "./declaration-tree.mjs";

const DEPRECATED = "/** @deprecated Internal. */\n";

const FIRST_COMMENT = new RegExp(`^${COMMENTS.source}`, "u");

/** A comment, and the name of the member that follows it, if any. */
const COMMENTED = new RegExp(
  String.raw`(?<comment>${COMMENTS.source})(?:(?<modifiers>\s*(?:(?:static|abstract|readonly|get|set) )*)(?!constructor\b)(?<name>\w+)(?=\??[(<:]))?`,
  "gu",
);

/** @param {string} statement */
export function asDeprecated(statement) {
  const [comment = ""] = FIRST_COMMENT.exec(statement) ?? [];
  // A deprecation of its own names the replacement.
  return comment.includes("@deprecated") ? statement : DEPRECATED + statement.slice(comment.length);
}

/**
 * Hides the members that are marked `@internal` or `@advanced`. The internal ones are also deprecated, and lose their comments.
 * @param {string} declarations
 */
export function withHiddenMembers(declarations) {
  /** @type {Set<string>} */
  const names = new Set();
  const text = declarations.replaceAll(COMMENTED, (whole, comment, modifiers, name) => {
    const isInternal = /@internal\b/u.test(comment);
    if (name === undefined) return isInternal ? "" : whole;
    if (!isInternal && !/@advanced\b/u.test(comment)) return whole;
    names.add(name);
    return `${isInternal ? DEPRECATED : comment}${modifiers}[hidden.${name}]`;
  });
  const keys = Array.from(names, (name) => `readonly ${name}: "${name}";\n`);
  return `${text}/** @deprecated Not a member. It stands for the internal and the advanced members, which editors do not suggest. */
export declare const hidden: {
${keys.join("")}};
`;
}
