/**
 * The commands that the buttons of free play offer at one time of a run.
 * @module
 */
import { loseHost } from "./lost-host.ts";
import { momentOf } from "./moment.ts";
import { halvesText, listText, numberedNames } from "./node-lists.ts";
import type { Run } from "./run.ts";

export interface Action {
  readonly label: string;
  /** One or more lines of a scenario. */
  readonly command: string;
  /** Why the action is not possible. Its button stays in place, so that it keeps the focus. */
  readonly obstacle?: string | undefined;
}

export function namesOf(run: Run): readonly string[] {
  return run.type === "cluster" ? run.names : numberedNames(1, run.moments[0]?.states.length ?? 0);
}

export function nodeActions(run: Run, at: number, node: string): readonly Action[] {
  if (run.type === "crowd") {
    const moment = run.moments[Math.floor(at)];
    const isDead = moment?.states[Number(node.slice(1)) - 1] === "dead";
    const obstacle = isDead
      ? `${node} is dead. Select another node or an earlier round.`
      : undefined;
    const kill = { label: "Kill", command: `kill ${node}`, obstacle };
    const isSpreading = moment?.protocol === "rumor" && moment.states.includes("infective");
    const wait = isSpreading
      ? "A rumor is still spreading. Publish after it has stopped."
      : undefined;
    const publish = { label: "Publish", command: `publish ${node}`, obstacle: obstacle ?? wait };
    return moment?.values === undefined ? [publish, kill] : [kill];
  }
  const { added, down, lost, paused, limited } = momentOf(run, at);
  const others = added.filter((name) => name !== node);
  const absent = added.includes(node) ? undefined : `${node} is added later in the scenario.`;
  const dead = down.has(node) ? `${node} is dead. Start it again first.` : undefined;
  const obstacle = absent ?? tooFewNodes(added);
  const restart = `${lost.has(node) ? `repair ${node}\n` : ""}restart ${node} with memory`;
  return [
    down.has(node)
      ? { label: "Start again", command: restart }
      : { label: "Kill", command: `kill ${node}`, obstacle: absent },
    { label: "Lose its host", command: loseHost(node), obstacle: obstacle ?? dead },
    paused.has(node)
      ? { label: "Resume", command: `resume ${node}` }
      : { label: "Pause", command: `pause ${node}`, obstacle: absent ?? dead },
    { label: "Cut off", command: `isolate ${node}`, obstacle },
    { label: "Drop what it sends", command: `cut ${node} -> ${listText(others)}`, obstacle },
    // Membership needs so little traffic that a faster line would show no effect.
    limited.has(node)
      ? { label: "Restore its line", command: `line ${node} off` }
      : { label: "Slow its line to 1 kbit/s", command: `line ${node} 1kbit`, obstacle: absent },
  ];
}

export function networkActions(run: Run, at: number): readonly Action[] {
  if (run.type === "crowd") return [];
  const { added, limited, lossPercent } = momentOf(run, at);
  const remedies = [
    "repair",
    ...(lossPercent > 0 ? ["loss 0%"] : []),
    ...(limited.size > 0 ? [`line ${listText([...limited])} off`] : []),
  ];
  return [
    {
      label: "Partition the network",
      command: `partition ${halvesText(added)}`,
      obstacle: tooFewNodes(added),
    },
    { label: "Heal the network", command: remedies.join("\n") },
    { label: "Lose 30 % of packets", command: "loss 30%" },
    { label: "Lose none", command: "loss 0%" },
  ];
}

function tooFewNodes(names: readonly string[]): string | undefined {
  return names.length < 2 ? "The cluster has only one node. Add another node first." : undefined;
}
