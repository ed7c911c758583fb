/**
 * Reads the documentation of methods, events and errors out of the sources, for docs/api.md.
 * @module
 */
import { readSource, textOf } from "./source-docs.ts";

export interface DocumentedMethod {
  /** How it is called: `set(key, value, options?)`. */
  readonly call: string;
  readonly meaning: string;
  /** What its comment says after `@throws`. */
  readonly throws: string;
}

export interface DocumentedType {
  readonly type: string;
  readonly fields: readonly string[];
  readonly meaning: string;
}

/** The documented public methods and fields that a class declares itself. */
export function methodsOf(path: string, name: string): DocumentedMethod[] {
  const [, body] =
    new RegExp(`^export (?:abstract )?class ${name}\\b[^]*?\\{\\n([^]*?)^\\}`, "m").exec(
      readSource(path),
    ) ?? [];
  if (body === undefined) throw new Error(`${path} has no class ${name}`);
  const members = body.matchAll(
    /^ {2}\/\*\*(?<comment>(?:(?!\*\/)[^])*)\*\/\n {2}(?!(?:async |readonly |get |\*)*#|private|protected|constructor)(?:override |async |readonly |abstract |\*)*(?<getter>get )?(?<method>\w+)(?<rest>[^\n]*(?:\n(?: {4}| {2}>)[^\n]*)*)/gm,
  );
  return Array.from(members, ({ groups = {} }) => {
    const { comment = "", method = "", rest = "", getter } = groups;
    const [text = "", ...tags] = textOf(comment).split(
      /\s*@(?=throws |param |returns |default |example\b|internal)/,
    );
    const isMethod = getter === undefined && /^[(<]/.test(rest);
    // A text that ends with a colon introduces its example.
    const example = tags.find((tag) => tag.startsWith("example "))?.slice("example ".length);
    const whole = text.endsWith(":") && example !== undefined ? `${text} \`${example}\`` : text;
    const throws = tags.filter((tag) => tag.startsWith("throws "));
    return {
      call: isMethod ? `${method}(${parametersOf(rest)})` : method,
      meaning:
        tags.includes("internal") || tags.some((tag) => tag.startsWith("internal")) ? "" : whole,
      throws: throws
        .map((tag) => tag.replace(/^throws (?:HearsayError )?/, "").replaceAll(/\s+/g, " "))
        .join("; "),
    };
  }).filter(({ meaning }) => meaning !== "");
}

/** Names of the parameters of a declaration; those that may be left out have a question mark. */
function parametersOf(declaration: string): string {
  const open = declaration.indexOf("(", genericsEnd(declaration));
  const parameters: string[] = [];
  let depth = 0;
  let from = open + 1;
  for (let at = open; at < declaration.length; at++) {
    const character = declaration[at] as string;
    if ("([{<".includes(character)) depth++;
    else if (")]}".includes(character) || (character === ">" && declaration[at - 1] !== "="))
      depth--;
    if (depth === 0 || (depth === 1 && character === ",")) {
      parameters.push(declaration.slice(from, at).trim());
      from = at + 1;
    }
    if (depth === 0) break;
  }
  // A rest parameter on its own line has no comma after it.
  if (depth > 0) parameters.push(declaration.slice(from).trim());
  return parameters
    .filter((parameter) => parameter !== "" && !parameter.startsWith("this:"))
    .map(nameOf)
    .join(", ");
}

/** Where the parameters of a type end, if the declaration begins with some. */
function genericsEnd(declaration: string): number {
  if (!declaration.startsWith("<")) return 0;
  let depth = 0;
  for (let at = 0; at < declaration.length; at++) {
    if (declaration[at] === "<") depth++;
    if (declaration[at] === ">" && declaration[at - 1] !== "=" && --depth === 0) return at;
  }
  return 0;
}

function nameOf(parameter: string): string {
  const [, elements] = /^\.{3}\[([^\]]*)\]/.exec(parameter) ?? [];
  if (elements !== undefined) return elements.replaceAll(/(\w+)[^,]*/g, "$1?");
  const [, fields] = /^\{([^}]*)\}/.exec(parameter) ?? [];
  if (fields !== undefined) {
    const names = fields.split(",").map((field) => field.trim().split(/[\s:=]/)[0] ?? "");
    return `{ ${names.filter((name) => name !== "").join(", ")} }`;
  }
  const [, rest = "", name = "", optional = ""] = /^(\.{3})?(\w+)(\??)/.exec(parameter) ?? [];
  return `${rest}${name}${optional !== "" || /\s=\s/.test(parameter) ? "?" : ""}`;
}

/** The members of a union of texts, such as codes of errors, with their comments. */
export function unionMembersOf(path: string, name: string): DocumentedType[] {
  const [, body = ""] =
    new RegExp(`^export type ${name} =\\n([^]*?);\\n`, "m").exec(readSource(path)) ?? [];
  const words = body.matchAll(
    /(?:\/\*\*(?<comment>(?:(?!\*\/)[^])*)\*\/\s+)?\| (?:\w+<)?"(?<word>\w+)"/g,
  );
  return Array.from(words, ({ groups: { comment = "", word = "" } = {} }) => {
    return { type: word, fields: [], meaning: textOf(comment) };
  });
}

/** An event's type, fields and comment, from the interface that declares it. */
export function eventOf(path: string, name: string): DocumentedType {
  const found = new RegExp(
    `/\\*\\*(?<comment>(?:(?!\\*/)[^])*)\\*/\\s+(?:export )?interface ${name}\\b(?<head>[^{]*)\\{\\n(?<body>[^]*?)^\\}`,
    "m",
  ).exec(readSource(path));
  const { comment = "", head = "", body = "" } = found?.groups ?? {};
  const [declared = head] = /^ {2}readonly type: .*$/m.exec(body) ?? [];
  const types = Array.from(declared.matchAll(/"(\w+)"/g), ([, type = ""]) => type);
  const fields = Array.from(body.matchAll(/^ {2}readonly (\w+)\??:/gm), ([, field = ""]) => field);
  return {
    type: types.join("`, `"),
    fields: fields.filter((field) => field !== "type"),
    meaning: textOf(comment),
  };
}
