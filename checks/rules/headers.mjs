/**
 * The header of a source file documents the main export of the file.
 *
 * A file begins with a description of its class or function, often with a diagram. The main export
 * is the export that is named like the file (`PeerTable` in `peer-table.ts`), or else one whose
 * name ends with the file's name (`ReplicatedMap` in `map.ts`), or else the first class, or else
 * the first export. The API reference (`site/headers.mjs`) and the documentation check
 * (`documented.mjs`) both rely on this rule.
 * @module
 */
import { basename } from "node:path";

/**
 * @param {string} path
 * @param {string} text
 * @returns {{ main: string | undefined, header: string }} `header` is the file header without its
 * tags, or an empty string if the file has none.
 */
export function headerOf(path, text) {
  const exported = text.matchAll(
    /^export (?:abstract |async )?(?<kind>class|interface|type|function\*?|const) (?<name>\w+)/gmu,
  );
  const declared = Array.from(exported, ({ groups }) => groups ?? {});
  const isClass = (/** @type {Record<string, string>} */ { kind }) => kind === "class";
  const names = [...declared.filter(isClass), ...declared.filter((one) => !isClass(one))].map(
    ({ name = "" }) => name,
  );
  const own = basename(path, ".ts").replaceAll("-", "").toLowerCase();
  const main =
    names.find((name) => name.toLowerCase() === own) ??
    names.find((name) => name.toLowerCase().endsWith(own)) ??
    names[0];
  const comment = /^\/\*\*\n(?<lines>[^]*?)\n \*\//u.exec(text)?.groups?.["lines"] ?? "";
  const lines = comment.split("\n").map((line) => line.replace(/^ \* ?/u, ""));
  const end = lines.findIndex((line) => line.startsWith("@"));
  return {
    main,
    header: lines
      .slice(0, end === -1 ? undefined : end)
      .join("\n")
      .trim(),
  };
}
