/**
 * Fields for the options of a scenario's first command. A change runs the scenario again.
 * @module
 */
import { RUMOR_DEFAULTS } from "hearsay/internal";
import { Message, NumberField } from "./controls.tsx";
import type { Editor } from "./controls.tsx";
import type { Edit } from "./edit-queue.ts";
import { optionOf, withOption } from "./scenario-edit.ts";
import { sizeOf, withSize } from "./scenario-size.ts";

interface NumberOption {
  readonly name: string;
  readonly label: string;
  readonly least: number;
  readonly most: number;
  /** The unit that follows the number in the scenario, such as `ms`. */
  readonly unit?: string;
  /** The default value, if the scenario does not set the option. */
  readonly usual: number;
}

/** The ranges of all fields are limited to what a browser can run and draw without a long wait. */
const LOSS = { name: "loss", label: "Loss, %", least: 0, most: 90, unit: "%", usual: 0 };
const SEED = { name: "seed", label: "Seed", least: 0, most: 9999, usual: 1 };

/** The fields of each protocol, keyed by its name in `STARTS`. */
const FIELDS: Readonly<Record<string, readonly NumberOption[]>> = {
  Membership: [SEED],
  Rumor: [
    {
      name: "k",
      label: "Useless contacts until a node stops",
      least: 1,
      most: 9,
      usual: RUMOR_DEFAULTS.k,
    },
    LOSS,
    SEED,
  ],
  "Anti-entropy": [LOSS, SEED],
  Plumtree: [{ name: "degree", label: "Links per node", least: 2, most: 8, usual: 4 }, SEED],
  Average: [LOSS, SEED],
};
const DIRECTIONS = ["push", "pull", "pushPull"];

export interface SettingsProps {
  readonly scenario: string;
  readonly protocol: string;
  readonly editor: Editor;
}

export function Settings({ scenario, protocol, editor }: SettingsProps) {
  const size = sizeOf(scenario);
  return (
    <div class="settings" role="group" aria-label="Settings">
      {size !== undefined && (
        <NumberField
          label="Nodes"
          least={protocol === "Plumtree" ? 10 : 2}
          most={protocol === "Membership" ? 500 : 1000}
          value={size}
          editor={editor}
          editOf={(nodes) => ({ at: 0, apply: (latest) => withSize(latest, nodes) })}
        />
      )}
      {protocol === "Anti-entropy" && <Direction {...{ scenario, editor }} />}
      {(FIELDS[protocol] ?? []).map(({ name, label, least, most, unit = "", usual }) => {
        const value = Number.parseFloat(optionOf(scenario, name) ?? String(usual));
        // The text's own message explains an option that is not a number.
        if (Number.isNaN(value)) return null;
        return (
          <NumberField
            key={name}
            {...{ label, least, most, value, editor }}
            editOf={(entered) => optionEdit(name, `${entered}${unit}`)}
          />
        );
      })}
    </div>
  );
}

function Direction({ scenario, editor }: Omit<SettingsProps, "protocol">) {
  const control = "Direction";
  const state = editor.stateOf(control);
  return (
    <>
      <label>
        {control}
        <select
          value={state.value ?? optionOf(scenario, "direction") ?? "pushPull"}
          onChange={({ currentTarget: { value } }) =>
            editor.add({ control, value, ...optionEdit("direction", value) })
          }
        >
          {DIRECTIONS.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <Message state={state} />
    </>
  );
}

function optionEdit(name: string, value: string): Pick<Edit, "at" | "apply"> {
  return { at: 0, apply: (scenario) => ({ scenario: withOption(scenario, name, value) }) };
}
