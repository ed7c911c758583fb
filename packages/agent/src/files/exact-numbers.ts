/**
 * Detects JSON numbers that JavaScript would round. JavaScript keeps about 16 digits, but ids,
 * amounts and telephone numbers can be longer.
 * @module
 */
const TEXT_OR_NUMBER = /"(?:[^"\\]+|\\.)*"?|-?\d[-+.\deE]*/gu;
/** Fifteen digits always fit, unless the exponent is extreme. */
const MAY_CHANGE = /[\d.]{16}|\de[-+]?\d{3}/iu;

/**
 * Returns the first number in a valid JSON text whose value would change in a round trip through
 * `JSON.parse` and `JSON.stringify`.
 * @param which the numbers to check; by default only integers, because many programs print floats
 * with more digits than their precision
 */
export function inexactNumber(
  json: string,
  which: "integers" | "all" = "integers",
): string | undefined {
  if (!MAY_CHANGE.test(json)) return undefined;
  return json.match(TEXT_OR_NUMBER)?.find((token) => {
    if (which === "all" ? token.startsWith('"') : !/^-?\d+$/u.test(token)) return false;
    const number = Number(token);
    return !Number.isFinite(number) || normalized(token) !== normalized(String(number));
  });
}

/**
 * Whether this JSON text has a number that a backup of format 1 must not have. That format allows
 * fractions, which are rounded, and integers that a float represents exactly.
 */
export function hasOversizedNumber(json: string): boolean {
  return (json.match(TEXT_OR_NUMBER) ?? []).some((token) => {
    if (token.startsWith('"')) return false;
    if (!Number.isFinite(Number(token))) return true;
    return inexactNumber(token) !== undefined && BigInt(token) !== BigInt(Number(token));
  });
}

/** Returns a canonical form of a number's magnitude: 1.50, 15e-1 and 0.15E1 all give `15e1`. */
function normalized(number: string): string {
  const [mantissa = "", exponent = "0"] = number.replace(/^-/u, "").split(/e/iu);
  const [whole = "", fraction = ""] = mantissa.split(".");
  const digits = whole + fraction;
  const first = digits.search(/[1-9]/u);
  if (first < 0) return "0";
  let end = digits.length;
  while (digits[end - 1] === "0") end--;
  return `${digits.slice(first, end)}e${Number(exponent) + whole.length - first}`;
}
