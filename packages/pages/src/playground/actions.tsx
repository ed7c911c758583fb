/**
 * Buttons that apply a command to a node or to the network at the current time of a scenario.
 * @module
 */
import { explainNode } from "./crowd-node.ts";
import type { Run } from "./run.ts";
import { momentOf } from "./moment.ts";

export interface ActionsProps {
  readonly run: Run;
  readonly at: number;
  /** The node that is selected in the picture. */
  readonly chosen: string;
  onChoose(node: string): void;
  onCommand(command: string): void;
}

type Action = readonly [label: string, command: string];

export function Actions({ run, at, chosen, onChoose, onCommand }: ActionsProps) {
  const names = namesOf(run);
  const node = names.includes(chosen) ? chosen : (names[0] ?? "");
  const whole = networkActions(run, names);
  return (
    <section class="actions">
      <h2>
        {run.type === "cluster" ? `At ${(at / 1000).toFixed(1)} s` : `In round ${Math.floor(at)}`}
      </h2>
      <div class="keys small">
        <select
          aria-label="Node, as selected in the picture"
          value={node}
          onChange={({ currentTarget }) => onChoose(currentTarget.value)}
        >
          {names.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
        <Buttons actions={nodeActions(run, at, node, names)} onCommand={onCommand} />
      </div>
      {run.type === "crowd" && (
        <div class="reasons" aria-live="polite">
          {explainNode(run, Math.floor(at), names.indexOf(node)).map((line) => (
            <p key={line}>{line}</p>
          ))}
        </div>
      )}
      {whole.length > 0 && (
        <div class="keys small">
          <Buttons actions={whole} onCommand={onCommand} />
        </div>
      )}
    </section>
  );
}

function Buttons({
  actions,
  onCommand,
}: {
  readonly actions: readonly Action[];
  onCommand(command: string): void;
}) {
  // The position is the key, so that a button keeps the keyboard's focus when its label changes.
  return actions.map(([label, command], position) => (
    <button type="button" key={position} title={command} onClick={() => onCommand(command)}>
      {label}
    </button>
  ));
}

export function namesOf(run: Run): readonly string[] {
  if (run.type === "cluster") return run.names;
  return (run.moments[0]?.states ?? []).map((_, i) => `n${i + 1}`);
}

export function nodeActions(
  run: Run,
  at: number,
  node: string,
  names: readonly string[],
): readonly Action[] {
  if (run.type === "crowd") {
    const moment = run.moments[Math.floor(at)];
    if (moment?.states[Number(node.slice(1)) - 1] === "dead") return [];
    const kill: Action = ["Kill", `kill ${node}`];
    return moment?.values === undefined ? [["Publish", `publish ${node}`], kill] : [kill];
  }
  const { down, paused, limited } = momentOf(run, at);
  if (down.has(node)) return [["Start again", `restart ${node} with memory`]];
  const others = names.filter((name) => name !== node).join(" ");
  return [
    ["Kill", `kill ${node}`],
    paused.has(node) ? ["Resume", `resume ${node}`] : ["Pause", `pause ${node}`],
    ["Cut off", `isolate ${node}`],
    ["Drop what it sends", `cut ${node} -> ${others}`],
    // Membership needs so little traffic that a faster line would show no effect.
    limited.has(node)
      ? ["Restore its line", `line ${node} off`]
      : ["Slow its line to 1 kbit/s", `line ${node} 1kbit`],
  ];
}

export function networkActions(run: Run, names: readonly string[]): readonly Action[] {
  if (run.type === "crowd") return [];
  const half = Math.ceil(names.length / 2);
  const sides = [names.slice(0, half), names.slice(half)].map((side) => side.join(" "));
  return [
    ["Partition the network", `partition ${sides.join(" | ")}`],
    ["Heal the network", "repair"],
    ["Lose 30 % of packets", "loss 30%"],
    ["Lose none", "loss 0%"],
  ];
}
