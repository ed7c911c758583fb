/**
 * The backup of a map, in JSON Lines.
 *
 *     {"format":"hearsay-map","version":1,"map":"flags"}
 *     {"key":"a","value":true,"expiresAt":"2027-01-01T00:00:00.000Z"}
 *     {"key":"b","base64":"/wA="}
 *     {"end":true}
 *
 * The header promises the end line, so a truncated export is detected. A handwritten file needs neither.
 * @module
 */
import { isUtf8 } from "node:buffer";
import { printable } from "@hearsay/terminal/printable";
import * as z from "zod";
import { inexactNumber } from "./exact-numbers.ts";

export const BACKUP_TYPE = "application/x-ndjson";
export const BACKUP_END = '{"end":true}\n';

/** Bytes of one line of a backup, and of one request of an import. A value of 1 MiB fits in base64. */
export const MAX_BACKUP_LINE_BYTES = 2 * 1024 * 1024;

export interface BackupEntry {
  readonly key: string;
  readonly bytes: Uint8Array;
  /** Milliseconds since 1970. */
  readonly expiresAt: number | undefined;
}

export interface BackupLine {
  readonly number: number;
  readonly text: string;
  readonly content: BackupEntry | "header" | "end";
}

export class InvalidBackup extends Error {}

type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const FORMAT = "hearsay-map";
const FIELDS = new Set(["key", "value", "base64", "expiresAt"]);
const timeSchema = z.iso.datetime({ offset: true });

export function backupHeader(map: string): string {
  return `${JSON.stringify({ format: FORMAT, version: 1, map })}\n`;
}

/** Uses `value` only if an import restores exactly the same bytes from it. */
export function backupLine({ key, bytes, expiresAt }: BackupEntry): string {
  const stored = Buffer.from(bytes);
  const value = isPlainJson(stored)
    ? `"value":${stored.toString()}`
    : `"base64":"${stored.toString("base64")}"`;
  const expiry =
    expiresAt === undefined ? "" : `,"expiresAt":"${new Date(expiresAt).toISOString()}"`;
  return `{"key":${JSON.stringify(key)},${value}${expiry}}\n`;
}

function isPlainJson(bytes: Buffer): boolean {
  const text = bytes.toString();
  try {
    return encodeValue(JSON.parse(text), text).equals(bytes);
  } catch {
    return false;
  }
}

/** Yields the lines that are not empty. @throws InvalidBackup */
export async function* readBackup(pieces: Pieces): AsyncGenerator<BackupLine> {
  let needsEnd = false;
  let last = 0;
  for await (const [number, bytes] of splitLines(pieces)) {
    if (!isUtf8(bytes) || bytes.includes(0)) {
      throw invalid(number, "expected UTF-8 text; decompress the file, or convert it to UTF-8");
    }
    // This also removes a byte-order mark and a carriage return.
    const text = bytes.toString().trim();
    if (text === "") continue;
    let content: BackupLine["content"];
    try {
      content = parseLine(text);
    } catch (error) {
      throw invalid(number, printable((error as Error).message));
    }
    if (content === "header" && needsEnd) break;
    if (typeof content === "string") needsEnd = content === "header";
    last = number;
    yield { number, text, content };
  }
  if (last === 0) throw invalid(1, "the backup is empty; check whether its export failed");
  if (needsEnd) {
    const advice = "export the map again, or remove the header line to import this part";
    throw invalid(last, `the backup is truncated here, before ${BACKUP_END.trim()}; ${advice}`);
  }
}

/** Splits before decoding, so that invalid UTF-8 has a line number. An overlong line is not read to its end. */
async function* splitLines(pieces: Pieces): AsyncGenerator<[number, Buffer]> {
  let parts: Uint8Array[] = [];
  let [number, length] = [1, 0];
  for await (const piece of pieces) {
    for (let start = 0; start < piece.length;) {
      const newline = piece.indexOf(0x0a, start);
      const end = newline < 0 ? piece.length : newline;
      parts.push(piece.subarray(start, end));
      length += end - start;
      if (length > MAX_BACKUP_LINE_BYTES) {
        throw invalid(number, `expected a line of at most ${MAX_BACKUP_LINE_BYTES} bytes`);
      }
      if (newline < 0) break;
      yield [number++, Buffer.concat(parts)];
      [parts, length, start] = [[], 0, end + 1];
    }
  }
  yield [number, Buffer.concat(parts)];
}

function parseLine(text: string): BackupLine["content"] {
  const fields = parseObject(text);
  const { format, version, end, key, value, base64, expiresAt } = fields;
  if (format === FORMAT) {
    if (version === 1) return "header";
    throw new Error("expected version 1 of the format; use the hearsay that wrote this backup");
  }
  const names = Object.keys(fields);
  if (end === true && names.length === 1) return "end";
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
  const bytes = value === undefined ? decodeBase64(base64) : encodeValue(value, text);
  return { key, bytes, expiresAt: parseTime(expiresAt) };
}

function parseObject(text: string): Record<string, unknown> {
  try {
    if (text.startsWith("{")) return JSON.parse(text) as Record<string, unknown>;
  } catch {
    // The parser's message quotes the line, which may contain a secret.
  }
  throw new Error('expected one complete JSON object, such as {"key":"a","value":1}');
}

/** Refuses the numbers that parsing `source` has changed. */
function encodeValue(value: unknown, source: string): Buffer {
  const check = (isExact: boolean): void => {
    if (!isExact) throw new Error("value: a number is too large for JSON; write it as a string");
  };
  check(inexactNumber(source) === undefined);
  const finite = (_name: string, part: unknown): unknown => {
    check(part !== Infinity && part !== -Infinity);
    return part;
  };
  try {
    return Buffer.from(JSON.stringify(value, /\de\+?\d{3}/iu.test(source) ? finite : undefined));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new Error("value: the JSON is nested too deeply; write it as base64", { cause: error });
  }
}

function decodeBase64(text: unknown): Buffer {
  // Node.js skips invalid characters.
  const bytes = Buffer.from(typeof text === "string" ? text : "", "base64");
  if (bytes.toString("base64") === text) return bytes;
  throw new Error("base64: expected a string in standard base64, with padding");
}

function parseTime(text: unknown): number | undefined {
  if (text === undefined || text === null) return undefined;
  // Databases and strftime write a space for the T, and an offset without a colon.
  const time = typeof text === "string" ? text.replace(" ", "T") : "";
  const iso = time.replace(/([+-]\d\d)(\d\d)$/u, "$1:$2");
  if (timeSchema.safeParse(iso).success) return Date.parse(iso);
  throw new Error('expiresAt: expected a time with its zone, in the form "YYYY-MM-DDThh:mm:ssZ"');
}

function invalid(line: number, message: string): InvalidBackup {
  return new InvalidBackup(`line ${line}: ${message}`);
}
