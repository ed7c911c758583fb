/**
 * The backup format of a map, in JSON Lines.
 *
 *     {"format":"hearsay-map","version":2,"map":"flags","durable":true,"sourceCluster":"shop"}
 *     {"key":"a","value":true,"expiresAt":"2027-01-01T00:00:00.000Z"}
 *     {"key":"b","base64":"/wA="}
 *     {"end":true,"keys":2}
 *
 * A backup with a header must also have an end line, so that a truncated export is detected. A
 * handwritten file needs neither line.
 *
 * An export is ASCII, because shells re-encode other characters. Version 1 was UTF-8, and had
 * neither `durable` nor `keys`.
 *
 * `sourceCluster` is the exporting agent's cluster name, or `null` if it has none. Backups of 0.8
 * and earlier lack the field. The header of an empty export repeats the name as `cluster`, which
 * makes readers warn. The header of an incomplete export has `missingReplicas`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import * as z from "zod";
import { invalid, MAX_BACKUP_LINE_BYTES, readLines } from "./backup-lines.ts";
import type { Pieces, TextLine } from "./backup-lines.ts";
import { parseObject } from "./backup-syntax.ts";
import { hasOversizedNumber, inexactNumber } from "./exact-numbers.ts";

export const BACKUP_TYPE = "application/x-ndjson";

export interface BackupEntry {
  readonly key: string;
  readonly bytes: Uint8Array;
  /** The expiry time, in milliseconds since the Unix epoch. */
  readonly expiresAt: number | undefined;
}

/**
 * Whether the map was durable. `"unknown"` if the exporting agent could not tell, and `undefined`
 * in version 1.
 */
export type Durability = boolean | "unknown" | undefined;

/** The name of a cluster, or `null` for a cluster without a name. */
export type ClusterName = string | null;

export interface BackupLine {
  readonly number: number;
  readonly text: string;
  readonly content: BackupEntry | "header" | "end";
  /** The durability that the line states, if it is a header. */
  readonly durability?: Durability;
  /** The exporting agent's cluster, if the line is a header that states it. */
  readonly sourceCluster?: ClusterName | undefined;
  /**
   * A warning about missing replicas, an empty export, the first rounded number, or a wrong count
   * in an end line.
   */
  readonly warning?: string | undefined;
  /** Whether `text` differs from the input, because a number was rounded. */
  readonly isRounded?: boolean | undefined;
}

type ParsedLine = Pick<
  BackupLine,
  "content" | "durability" | "sourceCluster" | "warning" | "isRounded"
> & {
  readonly version?: number;
  readonly keys?: number | undefined;
};

const FORMAT = "hearsay-map";
const FIELDS = new Set(["key", "value", "base64", "expiresAt"]);
const timeSchema = z.iso.datetime({ offset: true });

interface HeaderFields {
  readonly durable?: boolean | undefined;
  readonly missingReplicas?: readonly string[] | undefined;
  readonly cluster?: ClusterName | undefined;
  readonly sourceCluster?: ClusterName;
}

export function backupHeader(map: string, fields: HeaderFields = {}): string {
  const header = { format: FORMAT, version: 2, map, ...fields };
  return `${ascii(JSON.stringify(header))}\n`;
}

export function backupEnd(keys: number): string {
  return `${JSON.stringify({ end: true, keys })}\n`;
}

/**
 * Returns a backup without keys. It has format version 1, because only that version can leave the
 * durability unstated.
 */
export function emptyBackup(durable: Durability, sourceCluster?: ClusterName): string {
  return `${JSON.stringify({ format: FORMAT, version: 1, durable, sourceCluster })}\n{"end":true}\n`;
}

/** Returns the stricter of two durabilities, to combine the headers of concatenated backups. */
export function strictest(one: Durability, other: Durability): Durability {
  return ([true, "unknown", false] as const).find((value) => value === one || value === other);
}

/**
 * Formats an entry. The line uses `value` only if an import would restore exactly the same bytes
 * from it, and `base64` otherwise.
 */
export function backupLine({ key, bytes, expiresAt }: BackupEntry): string {
  const stored = Buffer.from(bytes);
  const expiry =
    expiresAt === undefined ? "" : `,"expiresAt":"${new Date(expiresAt).toISOString()}"`;
  const lineWith = (value: string): string =>
    ascii(`{"key":${JSON.stringify(key)},${value}${expiry}}\n`);
  const line = isPlainJson(stored) ? lineWith(`"value":${stored.toString()}`) : undefined;
  // Escapes can triple the size, whereas base64 adds only a third.
  if (line !== undefined && line.length <= MAX_BACKUP_LINE_BYTES) return line;
  return lineWith(`"base64":"${stored.toString("base64")}"`);
}

/**
 * Escapes all non-ASCII characters. This is safe because JSON allows them only inside strings,
 * where an escape is equivalent.
 */
function ascii(json: string): string {
  return json.replaceAll(/[\u007F-\u{10FFFF}]+/gu, (text) =>
    Buffer.from(text, "utf16le")
      .swap16()
      .toString("hex")
      .replaceAll(/.{4}/gu, String.raw`\u$&`),
  );
}

function isPlainJson(bytes: Buffer): boolean {
  const text = bytes.toString();
  try {
    return encodeValue(JSON.parse(text)).equals(bytes);
  } catch {
    return false;
  }
}

/** Yields the lines that are not empty. @throws InvalidBackup */
export async function* readBackup(pieces: Pieces): AsyncGenerator<BackupLine> {
  let [needsEnd, mayRound, hasRounded] = [false, false, false];
  let [last, entries] = [0, 0];
  for await (const line of readLines(pieces)) {
    const { number } = line;
    let { text } = line;
    let parsed: ParsedLine;
    try {
      parsed = parseLine(line, mayRound);
    } catch (error) {
      throw invalid(number, printable((error as Error).message));
    }
    const { content, durability, sourceCluster, isRounded, keys = entries } = parsed;
    if (content === "header" && needsEnd) break;
    let warning = keys === entries ? parsed.warning : countWarning(number, keys, entries);
    if (typeof content === "string")
      [needsEnd, mayRound] = [content === "header", parsed.version === 1];
    else if (isRounded === true) {
      // Rewrite the line with the rounded number, because an import sends its batches without the
      // version 1 header that permits rounding.
      text = backupLine(content).trim();
      if (!hasRounded)
        warning = `line ${number}: numbers with more digits than JavaScript keeps are rounded, here and in later lines`;
      hasRounded = true;
    }
    last = number;
    entries = typeof content === "string" ? 0 : entries + 1;
    yield { number, text, content, durability, sourceCluster, warning, isRounded };
  }
  if (last === 0) throw invalid(1, "the backup is empty; check whether its export failed");
  if (needsEnd) {
    const advice = "export the map again, or remove the header line to import this part";
    throw invalid(last, `the backup is truncated here, before its end line; ${advice}`);
  }
}

function missingWarning(replicas: unknown): string | undefined {
  if (!Array.isArray(replicas)) return undefined;
  const names = printable(replicas.join(", ")) || "the exporting agent did not know their names";
  return `the backup may lack the writes of missing replicas: ${names}`;
}

export function describeCluster(name: ClusterName): string {
  return `the cluster ${name === null ? "without a name" : printable(JSON.stringify(name))}`;
}

function parseCluster(name: unknown): ClusterName | undefined {
  return name === null || typeof name === "string" ? name : undefined;
}

function emptyWarning(cluster: ClusterName | undefined): string | undefined {
  if (cluster === undefined) return undefined;
  return `the backup is empty, because the map had no keys in ${describeCluster(cluster)}; if you expected keys, give the exporting agent the cluster name of your application with --cluster`;
}

function countWarning(line: number, keys: number, entries: number): string {
  return `line ${line}: the end line has "keys":${keys}, but the backup has ${entries}; unless you have filtered or edited the backup, it is damaged`;
}

/** @param mayRound whether the line belongs to a backup of version 1 */
function parseLine({ text, indent = 0 }: TextLine, mayRound: boolean): ParsedLine {
  const fields = parseObject(text, indent);
  const { format, version, durable, end, keys, key, value, base64, expiresAt } = fields;
  if (format === FORMAT) {
    const unstated = version === 2 || durable === "unknown" ? "unknown" : undefined;
    const durability = typeof durable === "boolean" ? durable : unstated;
    const warnings = [
      missingWarning(fields["missingReplicas"]),
      emptyWarning(parseCluster(fields["cluster"])),
    ];
    const warning = warnings.filter(Boolean).join("; ") || undefined;
    const sourceCluster = parseCluster(fields["sourceCluster"]);
    if (version === 1 || version === 2)
      return { content: "header", version, durability, sourceCluster, warning };
    throw new Error(
      "expected version 1 or 2 of the format; use the hearsay that wrote this backup",
    );
  }
  const names = Object.keys(fields);
  if (end === true && names.length === (typeof keys === "number" ? 2 : 1))
    return { content: "end", keys: keys as number | undefined };
  const unknown = names.find((name) => !FIELDS.has(name));
  if (unknown !== undefined) {
    throw new Error(`unknown field "${unknown.slice(0, 40)}"; expected ${[...FIELDS].join(", ")}`);
  }
  if (typeof key !== "string" || /\p{Surrogate}/u.test(key)) {
    throw new Error("key: expected a well-formed string");
  }
  if ((value === undefined) === (base64 === undefined)) {
    throw new Error("expected either value or base64");
  }
  const isRounded = inexactNumber(text, "all") !== undefined;
  if (isRounded && (!mayRound || hasOversizedNumber(text))) {
    throw new Error(
      "value: a number has more digits or a larger exponent than JavaScript keeps; write it as a string, or round it",
    );
  }
  const bytes = value === undefined ? decodeBase64(base64) : encodeValue(value);
  return { content: { key, bytes, expiresAt: parseTime(expiresAt) }, isRounded };
}

function encodeValue(value: unknown): Buffer {
  try {
    return Buffer.from(JSON.stringify(value));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new Error("value: the JSON is nested too deeply; write it as base64", { cause: error });
  }
}

function decodeBase64(text: unknown): Buffer {
  // Node.js silently skips invalid characters, so the result is verified by encoding it again.
  const bytes = Buffer.from(typeof text === "string" ? text : "", "base64");
  if (bytes.toString("base64") === text) return bytes;
  throw new Error("base64: expected a string in standard base64, with padding");
}

function parseTime(text: unknown): number | undefined {
  if (text === undefined || text === null) return undefined;
  // Databases and strftime write a space instead of the T, and an offset without a colon or without
  // minutes.
  const time = typeof text === "string" ? text.replace(" ", "T") : "";
  const iso = time.replace(/[+-]\d\d$/u, "$&00").replace(/([+-]\d\d)(\d\d)$/u, "$1:$2");
  if (timeSchema.safeParse(iso).success) return Date.parse(iso);
  throw new Error('expiresAt: expected a time with its zone, in the form "YYYY-MM-DDThh:mm:ssZ"');
}
