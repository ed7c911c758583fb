/**
 * Parses JSON request bodies.
 * @module
 */
import { isUtf8 } from "node:buffer";
import { inexactNumber } from "../../files/exact-numbers.ts";
import { ApiError } from "./errors.ts";

/**
 * The maximum nesting depth of arrays and objects in a request body. Deeper bodies are refused with
 * `ERR_BODY`, because the code that reads them would overflow the stack.
 */
const MAX_JSON_DEPTH = 512;

/**
 * Parses a body as one JSON value that can be stored unchanged.
 * @throws ApiError `ERR_BODY`
 */
export function jsonValue(body: Uint8Array): unknown {
  const text = bodyText(body);
  const value = parseBody(text, 'a JSON value, such as true or "on"');
  const number = inexactNumber(text);
  if (number === undefined) return value;
  const advice = `send it as a string, "${number}"`;
  throw new ApiError(
    "ERR_BODY",
    `body: ${number} has more digits than a JSON number keeps; ${advice}`,
  );
}

/** @throws ApiError `ERR_BODY` for invalid UTF-8, which Node.js would otherwise replace silently */
export function bodyText(body: Uint8Array): string {
  if (isUtf8(body)) return Buffer.from(body).toString("utf8");
  throw new ApiError("ERR_BODY", "body: expected JSON in UTF-8, got other bytes; convert it");
}

/** @throws ApiError `ERR_BODY` */
export function parseBody(text: string, expected: string): unknown {
  if (isTooDeep(text)) {
    const rule = `at most ${MAX_JSON_DEPTH} levels of arrays and objects`;
    throw new ApiError("ERR_BODY", `body: expected ${rule}; send deeper data as a string`);
  }
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message is not passed on, because it quotes the text, which may be a key.
    throw new ApiError("ERR_BODY", `body: expected ${expected}`);
  }
}

function isTooDeep(json: string): boolean {
  if (json.length <= MAX_JSON_DEPTH) return false;
  let depth = 0;
  for (let at = 0; at < json.length && depth <= MAX_JSON_DEPTH; at++) {
    // Comparing character codes takes half the time of comparing one-character strings.
    const code = json.charCodeAt(at);
    if (code === 0x22 /* " */) at = endOfString(json, at);
    else if (code === 0x5b /* [ */ || code === 0x7b /* { */) depth++;
    else if (code === 0x5d /* ] */ || code === 0x7d /* } */) depth--;
  }
  return depth > MAX_JSON_DEPTH;
}

/**
 * Returns the index of the closing quote, or the length of the text if the string is unterminated.
 */
function endOfString(json: string, start: number): number {
  for (let end = json.indexOf('"', start + 1); end >= 0; end = json.indexOf('"', end + 1)) {
    let backslashes = 0;
    while (json[end - backslashes - 1] === "\\") backslashes++;
    if (backslashes % 2 === 0) return end;
  }
  return json.length;
}
