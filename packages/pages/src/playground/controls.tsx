/**
 * The fields of free play, and the messages beside its controls.
 * @module
 */
import { useId, useState } from "preact/hooks";
import type { ControlState, Edit } from "./edit-queue.ts";

/** The interface through which controls change the scenario. */
export interface Editor {
  stateOf(control: string): ControlState;
  add(edit: Edit): void;
}

/** Says why the latest use of a control has failed, or which commands it has removed. */
export function Message({ state, id }: { readonly state: ControlState; readonly id?: string }) {
  const { failure, removed = [] } = state;
  if (failure === undefined && removed.length === 0) return null;
  return (
    <p id={id} class={failure === undefined ? "message soft" : "message failure"} role="alert">
      {failure ?? `Removed from the scenario, as no longer possible: ${removed.join("; ")}.`}
    </p>
  );
}

export interface NumberFieldProps {
  readonly label: string;
  readonly least: number;
  readonly most: number;
  /** The value in the scenario, or `undefined` if the value is random. */
  readonly value: number | undefined;
  readonly editor: Editor;
  editOf(value: number): Pick<Edit, "at" | "apply">;
}

export function NumberField({ label, least, most, value, editor, editOf }: NumberFieldProps) {
  // Keep the user's input in state, because the page re-renders constantly during playback and
  // would overwrite it.
  const [typed, setTyped] = useState<string>();
  const [isInvalid, setInvalid] = useState(false);
  const id = useId();
  const state = isInvalid
    ? { failure: `Enter a whole number from ${least} to ${most}.` }
    : editor.stateOf(label);
  return (
    <>
      <label>
        {label}
        <input
          type="number"
          min={least}
          max={most}
          value={typed ?? state.value ?? value ?? ""}
          placeholder={value === undefined ? "varies" : undefined}
          aria-invalid={state.failure !== undefined}
          aria-describedby={id}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
          onChange={({ currentTarget: { valueAsNumber: entered } }) => {
            const isValid = Number.isInteger(entered) && entered >= least && entered <= most;
            setInvalid(!isValid);
            if (!isValid) return;
            setTyped(undefined);
            editor.add({ control: label, value: String(entered), ...editOf(entered) });
          }}
        />
      </label>
      <Message state={state} id={id} />
    </>
  );
}
