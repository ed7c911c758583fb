/**
 * A TypeDoc plugin that uses the header of a file as the documentation of its main export.
 * @module
 */
import { readFileSync } from "node:fs";
import { Comment, Converter, ReflectionKind } from "typedoc";
import { headerOf } from "../checks/rules/headers.mjs";

const NAMED =
  ReflectionKind.Class |
  ReflectionKind.Interface |
  ReflectionKind.TypeAlias |
  ReflectionKind.Function |
  ReflectionKind.Variable;

/** @param {import("typedoc").Application} app */
export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, (context) => {
    const { project } = context;
    for (const reflection of project.getReflectionsByKind(NAMED)) {
      if (!reflection.isDeclaration()) continue;
      const documented = reflection.signatures?.[0] ?? reflection;
      const [declaration] = context.getSymbolFromReflection(reflection)?.declarations ?? [];
      const file = declaration?.getSourceFile().fileName;
      if (declaration === undefined || file === undefined) continue;
      if (!documented.comment?.hasVisibleComponent()) {
        const { main, header } = headerOf(file, readFileSync(file, "utf8"));
        if (reflection.name !== main || header === "") continue;
        documented.comment ??= new Comment();
        documented.comment.summary = [{ kind: "text", text: header }];
      }
      const values = valuesOf(declaration);
      if (values !== "") documented.comment.summary.push({ kind: "text", text: `\n\n${values}` });
    }
    for (const { name, signatures = [] } of project.getReflectionsByKind(ReflectionKind.Method)) {
      const text = SYMBOLS.get(name);
      if (text === undefined) continue;
      for (const signature of signatures)
        signature.comment ??= new Comment([{ kind: "text", text }]);
    }
  });
}

/**
 * Builds a table of the members of a string literal union that have their own comments, such as
 * error codes.
 * @param {any} declaration A node of TypeScript's syntax tree.
 */
function valuesOf({ type }) {
  const members = type?.types ?? [];
  const rows = members.map((/** @type {any} */ member, /** @type {number} */ index) => {
    const from = index === 0 ? type.pos : members[index - 1].end;
    const before = member.getSourceFile().text.slice(from, member.getStart());
    const comment = /\/\*\*(?<text>[^]*?)\*\//u.exec(before)?.groups?.["text"];
    const value = member.getText();
    return comment && value.startsWith('"')
      ? `| \`${value}\` | ${comment.replaceAll(/\s*\n \*|\s+/gu, " ").trim()} |`
      : "";
  });
  const shown = rows.filter((/** @type {string} */ row) => row !== "");
  return shown.length === 0 ? "" : ["| Value | Meaning |", "| --- | --- |", ...shown].join("\n");
}

/** The default descriptions of methods that are named by well-known symbols. */
const SYMBOLS = new Map([
  ["[iterator]", "For `for … of`."],
  ["[asyncIterator]", "For `for await`."],
  ["[asyncDispose]", "For `await using`."],
]);
