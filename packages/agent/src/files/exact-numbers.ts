/**
 * JavaScript's numbers hold whole numbers up to 2^53 exactly, and JSON has longer ones: ids, amounts, telephone numbers.
 * @module
 */
const TEXT_OR_NUMBER = /"(?:[^"\\]+|\\.)*"?|-?\d[-+.\deE]*/gu;

/** The first whole number in a JSON text that would be another one after `JSON.parse`. */
export function inexactNumber(json: string): string | undefined {
  // Fifteen digits always fit.
  if (!/\d{16}/u.test(json)) return undefined;
  return json.match(TEXT_OR_NUMBER)?.find((token) => {
    if (token.length < 16 || !/^-?\d+$/u.test(token)) return false;
    return !Number.isFinite(Number(token)) || BigInt(token) !== BigInt(Number(token));
  });
}
