/**
 * Parses Serf's syntax for seeds, in which the member's name may precede the address:
 * `web-1/10.0.0.1:7946`.
 * @module
 */

/**
 * Strips the member name from a seed. Like Serf, the agent does not compare that name with the name
 * of the member that answers.
 */
export function seedAddress(seed: string): string {
  // If only digits follow the slash, the text is an address range such as 10.0.0.0/8.
  return /^[^/]+\/(?!\d+$)([^/]+)$/u.exec(seed)?.[1] ?? seed;
}
