/**
 * Applies the edits of the controls to a scenario in order. A run can take seconds, so each edit
 * waits for the previous edit and changes its result. An edit whose scenario fails changes nothing.
 * @module
 */
import type { Run } from "./run.ts";
import type { Changed } from "./scenario-edit.ts";

export interface Edit {
  /** The name of the field or the group of buttons beside which messages appear. */
  readonly control: string;
  /** The new value of a field. A later value of the same field replaces a waiting edit. */
  readonly value?: string;
  /** The time from which the changed scenario plays. */
  readonly at: number;
  apply(scenario: string): Changed | Promise<Changed>;
}

export interface ControlState {
  /** The value that the user has entered, until the scenario has it. */
  readonly value?: string | undefined;
  readonly failure?: string;
  /** The commands that the edit has removed. */
  readonly removed?: readonly string[];
}

export interface EditListener {
  /** Called when `isRunning` or the state of a control has changed. */
  changed(): void;
  /** Called after the last waiting edit, if at least one edit has succeeded. */
  done(scenario: string, at: number, run: Run): void;
}

interface Result {
  readonly scenario: string;
  readonly run: Run;
  readonly removed: readonly string[];
}

export class EditQueue {
  readonly #run: (scenario: string) => Promise<Run>;
  readonly #listener: EditListener;
  readonly #states = new Map<string, ControlState>();
  /** The edits that have not started, or `undefined` if no edit is running. */
  #waiting: Edit[] | undefined;

  constructor(run: (scenario: string) => Promise<Run>, listener: EditListener) {
    this.#run = run;
    this.#listener = listener;
  }

  get isRunning(): boolean {
    return this.#waiting !== undefined;
  }

  stateOf(control: string): ControlState {
    return this.#states.get(control) ?? {};
  }

  /** @param scenario the scenario that the page shows */
  add(edit: Edit, scenario: string): void {
    const { control, value } = edit;
    const waiting = this.#waiting;
    if (waiting === undefined) {
      this.#states.clear();
      this.#waiting = [edit];
      void this.#applyAll(this.#waiting, scenario);
    } else {
      if (value !== undefined && waiting.at(-1)?.control === control) waiting.pop();
      waiting.push(edit);
    }
    this.#states.set(control, { value, removed: this.stateOf(control).removed ?? [] });
    this.#listener.changed();
  }

  /** Shows why a control cannot be used now. */
  refuse(control: string, failure: string): void {
    if (!this.isRunning) this.#states.clear();
    this.#states.set(control, { failure });
    this.#listener.changed();
  }

  /** Discards all edits and messages. */
  clear(): void {
    this.#waiting = undefined;
    this.#states.clear();
    this.#listener.changed();
  }

  async #applyAll(waiting: Edit[], scenario: string): Promise<void> {
    let latest: (Result & Pick<Edit, "at">) | undefined;
    for (let edit = waiting.shift(); edit !== undefined; edit = waiting.shift()) {
      const { control, at } = edit;
      const result = await this.#apply(edit, latest?.scenario ?? scenario).catch(
        (error: Error) => error,
      );
      if (this.#waiting !== waiting) return;
      const state = this.stateOf(control);
      if (!(result instanceof Error)) {
        latest = { ...result, at };
        const removed = [...(state.removed ?? []), ...result.removed];
        this.#states.set(control, { ...state, removed });
      } else if (edit.value === undefined || edit.value === state.value) {
        this.#states.set(control, { ...state, failure: result.message });
      }
    }
    this.#waiting = undefined;
    // A field keeps a rejected value beside its message, so that the arrow keys can step past it.
    for (const [control, state] of this.#states) {
      if (state.failure === undefined) this.#states.set(control, { ...state, value: undefined });
    }
    if (latest !== undefined) this.#listener.done(latest.scenario, latest.at, latest.run);
    this.#listener.changed();
  }

  /** Removes the later commands that the edit makes impossible, such as a second `kill`. */
  async #apply(edit: Edit, scenario: string): Promise<Result> {
    const changed = await edit.apply(scenario);
    const lines = changed.scenario.split("\n");
    const removed = [...(changed.removed ?? [])];
    for (;;) {
      const text = lines.join("\n");
      try {
        return { scenario: text, run: await this.#run(text), removed };
      } catch (error) {
        const { message } = error as Error;
        const [, number = 0, reason = message] = /^line (\d+): (.*)$/su.exec(message) ?? [];
        const index = Number(number) - 1;
        const command = lines[index]?.trim() ?? "";
        const isLater = index >= (changed.laterFrom ?? Infinity);
        if (!isLater || command.startsWith("run")) throw new Error(reason, { cause: error });
        lines.splice(index, 1);
        removed.push(command);
      }
    }
  }
}
