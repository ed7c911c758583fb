/**
 * Expresses a lost host in the commands of a scenario. The node is isolated before it is killed, so
 * that its kernel can neither close a connection nor refuse a new one.
 * @module
 */
import type { ScenarioMark } from "./run-cluster.ts";

export function loseHost(node: string): string {
  return `isolate ${node}\nkill ${node}`;
}

/** Returns the nodes that are down at the time `at` because of `loseHost`, and still isolated. */
export function lostHosts(marks: readonly ScenarioMark[], at: number): ReadonlySet<string> {
  const lost = new Set<string>();
  for (const [i, { at: time, text, down }] of marks.entries()) {
    if (time > at) break;
    const command = text.trim();
    for (const node of lost) {
      const isRepaired = ["calm", "repair", `repair ${node}`].includes(command);
      if (isRepaired || !down.includes(node)) lost.delete(node);
    }
    const pair = `${marks[i - 1]?.text.trim()}\n${command}`;
    const node = down.find((name) => pair === loseHost(name));
    if (node !== undefined) lost.add(node);
  }
  return lost;
}
