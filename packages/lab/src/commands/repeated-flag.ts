/**
 * Collects the values of a flag that may be repeated.
 * @module
 */

export function collect(text: string, previous: readonly string[] = []): string[] {
  return [...previous, text];
}
