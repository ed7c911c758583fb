/**
 * Reads the documentation of constants and options out of the sources, for the pages in docs/ that are made of it.
 * @module
 */
import { readFileSync } from "node:fs";

const packages = new URL("../../../../", import.meta.url);

export interface Documented {
  readonly name: string;
  readonly meaning: string;
  /** The default that the comment names, if it names one. */
  readonly byDefault: string | undefined;
}

/** @param path From the folder `packages`. */
export function readSource(path: string): string {
  return readFileSync(new URL(path, packages), "utf8");
}

/** The text of a comment in one line. */
export function textOf(comment: string): string {
  return comment.replaceAll(/\s*\n\s*\* ?/g, " ").trim();
}

/** The options that an interface declares itself. */
export function optionsOf(path: string, name: string): Documented[] {
  const [, body] =
    new RegExp(`^export interface ${name}\\b[^{]*\\{\\n([^]*?)^\\}`, "m").exec(readSource(path)) ??
    [];
  if (body === undefined) throw new Error(`${path} has no interface ${name}`);
  const members = body.matchAll(
    /\/\*\*(?<comment>(?:(?!\*\/)[^])*)\*\/\s+(?:readonly )?(?<option>\w+)\??[:(]/g,
  );
  return Array.from(members, ({ groups: { comment = "", option = "" } = {} }) => {
    const [meaning = "", byDefault] = textOf(comment).split(/\s*@default /);
    const number =
      byDefault !== undefined && /^\d+$/.test(byDefault) ? Number(byDefault) : byDefault;
    return {
      name: option,
      meaning: meaning.replace("@deprecated", "Deprecated.").replace(/\s*@\w.*$/, ""),
      byDefault: number?.toLocaleString("en"),
    };
  });
}

const STARTS_WITH_BYTES = /^(?:Bytes|The [\w ]*?(?:size,? in bytes|number of bytes))/u;

/** A number with its unit: bytes if the text is about bytes. */
export function shown(value: unknown, meaning: string): string {
  if (typeof value !== "number")
    return typeof value === "string" ? `\`"${value}"\`` : `\`${String(value)}\``;
  if (!Number.isFinite(value)) return "`Infinity`";
  if (!STARTS_WITH_BYTES.test(meaning)) return value.toLocaleString("en");
  for (const [unit, size] of [
    ["MiB", 1 << 20],
    ["KiB", 1 << 10],
  ] as const) {
    if (value >= size && value % size === 0) return `${value / size} ${unit}`;
  }
  return `${value.toLocaleString("en")} bytes`;
}

/** Text for a cell of a Markdown table. */
export function cell(text: string): string {
  return text.replaceAll("|", "\\|");
}
