/**
 * Seeds as Serf takes them: `web-1/10.0.0.1:7946` has the member's name before its address.
 * @module
 */

/** The seed without a name. Serf does not compare it with the name of the member that answers, either. */
export function seedAddress(seed: string): string {
  // Digits alone behind the slash are a range of addresses, such as 10.0.0.0/8.
  return /^[^/]+\/(?!\d+$)([^/]+)$/u.exec(seed)?.[1] ?? seed;
}
