/**
 * Parses handwritten YAML. Every scalar except null becomes a string, and numbers keep the spelling
 * in which they were typed.
 *
 * The parser is large, so import this module only for a file that needs it.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { isMap, isScalar, parseDocument, visit } from "yaml";
import type { Document, ErrorCode } from "yaml";
import { placeOf, withoutContent } from "./structured-text.ts";
import type { StructuredText } from "./structured-text.ts";

const QUOTE = "put strings with special characters in quotes";

/** Replacements for the parser's own error messages, which may quote the file's text. */
const CAUSES: { readonly [Code in ErrorCode]?: string } = {
  BAD_DQ_ESCAPE: String.raw`expected \\ for a backslash in double quotes`,
  BAD_INDENT: "expected the indentation of the previous lines, or a closing bracket",
  BAD_SCALAR_START: `expected a value; ${QUOTE}`,
  BLOCK_AS_IMPLICIT_KEY: `expected one name and one value in a line; check the indentation, and ${QUOTE}`,
  DUPLICATE_KEY: "expected each name once, got a duplicate",
  MISSING_CHAR:
    "expected a closing quote or bracket, a comma, or a colon and a space after the name",
  MULTILINE_IMPLICIT_KEY: "expected a colon and a space after the name",
  MULTIPLE_DOCS: "expected one document, got a second one",
  NON_STRING_KEY: "expected a name before the colon",
  RESOURCE_EXHAUSTION: "expected fewer levels of nested lists and objects",
  TAB_AS_INDENT: "expected spaces as indentation, got a tab",
  TAG_RESOLVE_FAILED: `expected a value that does not start with "!"; ${QUOTE}`,
};

/** @throws UsageError */
export function readYaml(file: string, text: string): StructuredText {
  try {
    return read(file, text);
  } catch (error) {
    // The parser overflowed the stack, or nested aliases expand to too many nodes.
    if (!(error instanceof RangeError || error instanceof ReferenceError)) throw error;
    throw new UsageError(`${file}: the YAML has too many aliases or is nested too deeply`);
  }
}

function read(file: string, text: string): StructuredText {
  const refuse = (offset: number, cause: string): never => {
    throw new UsageError(`${file}:${placeOf(text, offset)}: ${cause}`);
  };
  const document = parseDocument(text, { prettyErrors: false, stringKeys: true });
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined) refuse(error.pos[0], CAUSES[error.code] ?? `expected YAML; ${QUOTE}`);
  if (document.contents === null) throw withoutContent(file, "YAML");
  const anchors = new Set<string | undefined>();
  visit(document, {
    Alias: (_, { source, range }) => {
      if (!anchors.has(source))
        refuse(range?.[0] ?? 0, `expected an anchor for this "*"; ${QUOTE}`);
    },
    Collection: (_, { anchor }) => void anchors.add(anchor),
    Scalar: (_, node) => {
      anchors.add(node.anchor);
      if (typeof node.value === "boolean") node.value = String(node.value);
      else if (node.value !== null) node.value = node.source;
    },
  });
  return { value: document.toJS(), places: placesOf(document, text) };
}

function placesOf({ contents }: Document, text: string): Map<string, string> {
  const places = new Map<string, string>();
  for (const { key } of isMap(contents) ? contents.items : []) {
    if (isScalar(key)) places.set(String(key.value), placeOf(text, key.range?.[0] ?? 0));
  }
  return places;
}
