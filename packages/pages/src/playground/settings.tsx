/**
 * Fields for the options of a scenario's first command. A change runs the scenario again.
 * @module
 */
import { useState } from "preact/hooks";
import { optionOf, sizeOf, withOption, withSize } from "./scenario-edit.ts";

interface NumberField {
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
const FIELDS: Readonly<Record<string, readonly NumberField[]>> = {
  Membership: [
    LOSS,
    { name: "latency", label: "Delay, ms", least: 0, most: 2000, unit: "ms", usual: 1 },
    SEED,
  ],
  Rumor: [
    { name: "k", label: "Useless contacts until a node stops", least: 1, most: 9, usual: 1 },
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
  onScenario(scenario: string): void;
}

export function Settings({ scenario, protocol, onScenario }: SettingsProps) {
  const size = sizeOf(scenario);
  const direction = optionOf(scenario, "direction");
  return (
    <div class="settings" role="group" aria-label="Settings">
      {size !== undefined && (
        <Field
          label="Nodes"
          least={protocol === "Plumtree" ? 10 : 2}
          most={protocol === "Membership" ? 500 : 1000}
          value={size}
          onValue={(value) => onScenario(withSize(scenario, value))}
        />
      )}
      {protocol === "Anti-entropy" && (
        <label>
          Direction
          <select
            value={direction ?? "pushPull"}
            onChange={({ currentTarget }) =>
              onScenario(withOption(scenario, "direction", currentTarget.value))
            }
          >
            {DIRECTIONS.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
      )}
      {(FIELDS[protocol] ?? []).map(({ name, label, least, most, unit = "", usual }) => {
        const written = optionOf(scenario, name) ?? `${usual}${unit}`;
        const value = written.endsWith(unit)
          ? Number(written.slice(0, -unit.length || undefined))
          : NaN;
        // Other forms, such as `latency=1..10ms`, can be edited only in the text.
        if (Number.isNaN(value)) return null;
        return (
          <Field
            key={name}
            {...{ label, least, most, value }}
            onValue={(chosen) => onScenario(withOption(scenario, name, `${chosen}${unit}`))}
          />
        );
      })}
    </div>
  );
}

interface FieldProps {
  readonly label: string;
  readonly least: number;
  readonly most: number;
  readonly value: number;
  onValue(value: number): void;
}

function Field({ label, least, most, value, onValue }: FieldProps) {
  // Keep the user's input in state, because the page re-renders constantly during playback and
  // would overwrite it.
  const [typed, type] = useState<string>();
  return (
    <label>
      {label}
      <input
        type="number"
        min={least}
        max={most}
        value={typed ?? value}
        onInput={({ currentTarget }) => type(currentTarget.value)}
        onChange={({ currentTarget: { valueAsNumber } }) => {
          type(undefined);
          // If the field is empty, it reverts to the previous value.
          if (Number.isNaN(valueAsNumber)) return;
          onValue(Math.round(Math.min(most, Math.max(least, valueAsNumber))));
        }}
      />
    </label>
  );
}
