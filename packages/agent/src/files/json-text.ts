/**
 * Parses handwritten JSON, which may have comments and trailing commas. Ambiguous or invalid text
 * is rejected with its position and the cause. No error message quotes the text, because the text
 * may contain a key.
 * @module
 */
import { findNodeAtLocation, parseTree, printParseErrorCode, visit } from "jsonc-parser";
import type { Node, ParseError } from "jsonc-parser";
import { UsageError } from "@hearsay/terminal";
import { placeOf, withoutContent } from "./structured-text.ts";

const CAUSES: Readonly<Record<string, string>> = {
  InvalidSymbol: "expected a string in double quotes, a number, true or false",
  PropertyNameExpected: 'expected a name in double quotes, such as "bind"',
  ValueExpected:
    "expected a value: a string in double quotes, a number, true, false, an array or an object",
  ColonExpected: "expected a colon after the name",
  CommaExpected: "expected a comma after the previous value",
  CloseBraceExpected: 'expected a closing "}"',
  CloseBracketExpected: 'expected a closing "]"',
  EndOfFileExpected: "expected the end of the file after the last value",
  InvalidCommentToken: "expected no comment",
  InvalidNumberFormat: "expected a number such as 12 or 0.5",
  UnexpectedEndOfNumber: "expected a number such as 12 or 0.5",
  UnexpectedEndOfComment: "expected the end of a comment, */",
  UnexpectedEndOfString: 'expected a closing " in the same line',
  InvalidCharacter: "expected no control characters in a string",
  InvalidEscapeCharacter: String.raw`expected \\ for a backslash in a string`,
  InvalidUnicode: String.raw`expected four hexadecimal digits after \u`,
};

/**
 * @param file the file name, for error messages
 * @throws UsageError
 */
export function parseJsonText(file: string, text: string): unknown {
  try {
    return parse(file, text);
  } catch (error) {
    // A RangeError means that the parser overflowed the stack.
    if (!(error instanceof RangeError)) throw error;
    throw new UsageError(`${file}: the JSON is nested too deeply`);
  }
}

/** Returns the `line:column` of a top-level property's value, in a text that parses. */
export function placeOfValue(text: string, name: string): string {
  const tree = parseTree(text, [], { allowTrailingComma: true });
  return placeOf(text, (tree && findNodeAtLocation(tree, [name])?.offset) ?? 0);
}

/**
 * Finds the first error in a text that `JSON.parse` has refused. Returns `undefined` if the text is
 * nested too deeply before that error.
 */
export function strictJsonError(text: string): { offset: number; cause: string } | undefined {
  let first: ParseError | undefined;
  const onError = (error: ParseError["error"], offset: number, length: number): void => {
    first ??= { error, offset, length } as ParseError;
  };
  try {
    visit(text, { onError }, { disallowComments: true });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  if (first === undefined) return undefined;
  const { offset } = first;
  const before = text.slice(0, offset).trimEnd();
  return before.endsWith(",") && /[}\]]/u.test(text.charAt(offset))
    ? { offset: before.length - 1, cause: "expected no comma after the last value" }
    : { offset, cause: causeOf(text, first) };
}

function parse(file: string, text: string): unknown {
  const refuse = (offset: number, cause: string): never => {
    throw new UsageError(`${file}:${placeOf(text, offset)}: ${cause}`);
  };
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, { allowTrailingComma: true });
  const [error] = errors;
  if (tree === undefined && errors.length === 1 && error?.offset === text.length)
    throw withoutContent(file, "JSON");
  if (error !== undefined) refuse(error.offset, causeOf(text, error));
  if (tree === undefined) throw new Error("BUG: JSON without errors and without a value");
  const repeated = repeatedName(tree);
  if (repeated !== undefined) refuse(repeated.offset, "expected each name once, got a duplicate");
  return valueOf(tree, text);
}

/**
 * A number that JavaScript would change, such as 1.10 or a 20-digit integer, is kept as the string
 * that was typed.
 */
function valueOf({ type, value, children = [], offset, length }: Node, text: string): unknown {
  if (type === "array") return children.map((child) => valueOf(child, text));
  if (type === "object") {
    return Object.fromEntries(
      children.map(({ children: [name, given] = [] }) => [
        name?.value,
        given && valueOf(given, text),
      ]),
    );
  }
  const typed = text.slice(offset, offset + length);
  return type === "number" && String(value) !== typed ? typed : value;
}

function causeOf(text: string, { error, offset }: ParseError): string {
  const sign = text.charAt(offset);
  if (/[“”„‟«»]/u.test(sign)) return `expected straight quotes, got ${sign}`;
  if (sign === "'") return "expected double quotes, got single ones";
  return CAUSES[printParseErrorCode(error)] ?? "expected JSON";
}

/** Finds the first property that repeats a name within the same object. */
function repeatedName({ type, children = [] }: Node): Node | undefined {
  const names = new Set<unknown>();
  for (const child of children) {
    if (type === "object") {
      const name: unknown = child.children?.[0]?.value;
      if (names.has(name)) return child;
      names.add(name);
    }
    const inner = repeatedName(child);
    if (inner !== undefined) return inner;
  }
  return undefined;
}
