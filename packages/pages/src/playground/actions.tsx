/**
 * Buttons and fields that apply a command to a node or to the network at the current time of a
 * scenario.
 * @module
 */
import { useState } from "preact/hooks";
import { namesOf, networkActions, nodeActions } from "./commands.ts";
import type { Action } from "./commands.ts";
import { Message, NumberField } from "./controls.tsx";
import type { Editor } from "./controls.tsx";
import { explainNode } from "./crowd-node.ts";
import type { Edit } from "./edit-queue.ts";
import { momentOf } from "./moment.ts";
import type { Run } from "./run.ts";
import { editTime, withCommand } from "./scenario-edit.ts";
import { runText } from "./scenario-worker.ts";

export interface ActionsProps {
  readonly run: Run;
  readonly at: number;
  /** The node that is selected in the picture. */
  readonly chosen: string;
  readonly editor: Editor;
  onChoose(node: string): void;
}

export function Actions({ run, at: now, chosen, editor, onChoose }: ActionsProps) {
  const names = namesOf(run);
  const at = editTime(run, now);
  const moment = run.type === "cluster" ? momentOf(run, at) : undefined;
  return (
    <section class="actions">
      <h2>{run.type === "cluster" ? `From ${(at / 1000).toFixed(1)} s on` : `In round ${at}`}</h2>
      <div class="keys small">
        <select
          aria-label="Node, as selected in the picture"
          value={chosen}
          onChange={({ currentTarget }) => onChoose(currentTarget.value)}
        >
          {names.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
        <Buttons {...{ at, editor }} control={chosen} actions={nodeActions(run, at, chosen)} />
      </div>
      {run.type === "crowd" && (
        <div class="reasons" aria-live="polite">
          {explainNode(run, at, names.indexOf(chosen)).map((line) => (
            <p key={line}>{line}</p>
          ))}
        </div>
      )}
      {moment && (
        <>
          <div class="keys small">
            <Buttons {...{ at, editor }} control="the network" actions={networkActions(run, at)} />
          </div>
          {/* These are commands, not options of `cluster`, because a bad network would keep the cluster from forming. */}
          <div class="settings" role="group" aria-label="Network">
            <NumberField
              label="Loss, %"
              least={0}
              most={100}
              value={moment.lossPercent}
              editor={editor}
              editOf={(percent) => commandEdit(at, `loss ${percent}%`)}
            />
            <NumberField
              label="Delay, ms"
              least={0}
              most={2000}
              value={moment.delayMs}
              editor={editor}
              editOf={(ms) => commandEdit(at, `latency ${ms}ms`)}
            />
          </div>
        </>
      )}
    </section>
  );
}

interface ButtonsProps {
  readonly control: string;
  readonly actions: readonly Action[];
  readonly at: number;
  readonly editor: Editor;
}

function Buttons({ control, actions, at, editor }: ButtonsProps) {
  const [pressed, setPressed] = useState<string>();
  // The explanation disappears when its obstacle does, such as at an earlier time.
  const failure = actions.find(({ obstacle }) => obstacle && obstacle === pressed)?.obstacle;
  return (
    <>
      {actions.map(({ label, command, obstacle }, position) => (
        // The position is the key, so that a button keeps the focus when its label changes.
        <button
          type="button"
          key={position}
          title={obstacle ?? command}
          aria-disabled={obstacle !== undefined}
          onClick={() => {
            setPressed(obstacle);
            if (obstacle === undefined) editor.add({ control, ...commandEdit(at, command) });
          }}
        >
          {label}
        </button>
      ))}
      <Message state={failure === undefined ? editor.stateOf(control) : { failure }} />
    </>
  );
}

function commandEdit(at: number, command: string): Pick<Edit, "at" | "apply"> {
  return {
    at,
    apply: async (scenario) => {
      // An earlier edit may have changed the run since the user pressed the button.
      const run = await runText(scenario);
      return withCommand(scenario, run, Math.min(at, run.endsAt), command);
    },
  };
}
