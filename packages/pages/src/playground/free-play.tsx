/**
 * Lets the user build a scenario: with settings, with buttons that add a command at the current
 * time, or as text.
 * @module
 */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Actions } from "./actions.tsx";
import { Message } from "./controls.tsx";
import type { Editor } from "./controls.tsx";
import { EditQueue } from "./edit-queue.ts";
import type { Run } from "./run.ts";
import { Settings } from "./settings.tsx";
import { runText } from "./scenario-worker.ts";
import { protocolOf, STARTS } from "./starts.ts";

export interface FreePlayProps {
  readonly scenario: string;
  /** The result of the scenario, or `undefined` before the scenario has run. */
  readonly run: Run | undefined;
  /** Why the scenario cannot run. */
  readonly failure: string | undefined;
  /** Increases whenever a scenario starts from its beginning, which discards all edits. */
  readonly starts: number;
  readonly at: number;
  readonly chosen: string;
  onChoose(node: string): void;
  /** Stops playback. */
  onStop(): void;
  /** Runs a scenario, unless its `result` is known, and plays it from this time. */
  onRun(scenario: string, at: number, result?: Run): void;
  /** Content to show above the text of the scenario. */
  readonly children?: ComponentChildren;
}

/** The name under which the buttons below the text show their messages. */
const FILES = "the files";
const HAS_DRAFT = "The scenario's text has changes that have not run yet. Press Run first.";

export function FreePlay(props: FreePlayProps) {
  const { scenario, run, failure, starts, at, chosen, onChoose, onStop, onRun, children } = props;
  const [draft, setDraft] = useState<string>();
  const edits = useEditQueue(starts, onRun);
  const text = draft ?? scenario;
  const editor: Editor = {
    stateOf: (control) => edits.stateOf(control),
    add: (edit) => {
      // The edit would overwrite what the user has typed.
      if (text !== scenario) return edits.refuse(edit.control, HAS_DRAFT);
      setDraft(undefined);
      // The picture waits at the time of the edit until the changed scenario has run.
      onStop();
      edits.add(edit, scenario);
    },
  };
  const open = (other: string): void => {
    setDraft(undefined);
    onRun(other, 0);
  };
  const openFile = (input: HTMLInputElement): void => {
    input.files?.[0]?.text().then(open, ({ message }: Error) => {
      edits.refuse(FILES, `The file could not be read: ${message}`);
    });
    // Without this, the browser would not report a second choice of the same file.
    input.value = "";
  };
  const saveFile = (): void => {
    if (text !== scenario) edits.refuse(FILES, HAS_DRAFT);
    else if (run !== undefined && !edits.isRunning) save(run.file);
    else edits.refuse(FILES, "The file includes the results, so the scenario has to run first.");
  };
  const protocol = protocolOf(scenario);
  return (
    <div class="free">
      <h1 tabIndex={-1} data-takes-focus>
        Try it yourself.
      </h1>
      <p class="intro" role="status">
        {edits.isRunning
          ? "Running the changed scenario …"
          : "Play the scenario, select a node in the picture, and see what happens when you kill it."}
      </p>
      <div class="keys small" role="group" aria-label="Protocol">
        {STARTS.map(([name, begin]) => (
          <button
            type="button"
            key={name}
            aria-pressed={name === protocol}
            onClick={() => open(begin)}
          >
            {name}
          </button>
        ))}
      </div>
      <div key={starts}>
        {protocol !== undefined && <Settings {...{ scenario, protocol, editor }} />}
        {run && <Actions {...{ run, at, chosen, editor, onChoose }} />}
      </div>
      {children}
      <form
        key="text"
        onSubmit={(event) => {
          event.preventDefault();
          open(text);
        }}
      >
        <label for="story">The scenario as text, one command per line</label>
        <textarea
          id="story"
          rows={Math.min(14, Math.max(5, text.split("\n").length + 1))}
          spellcheck={false}
          value={text}
          onInput={(event) => setDraft(event.currentTarget.value)}
        />
        {failure !== undefined && <Message state={{ failure }} />}
        <div class="keys">
          <button type="submit" class="go">
            Run
          </button>
          <button type="button" onClick={saveFile}>
            Save as a file
          </button>
          <label class="button">
            Open a file
            <input
              type="file"
              accept=".scenario,text/plain"
              onChange={({ currentTarget }) => openFile(currentTarget)}
            />
          </label>
          <Message state={edits.stateOf(FILES)} />
        </div>
      </form>
      <p class="soft">
        <code>hearsay sim run FILE</code> runs the file with the same result, and its{" "}
        <code>--help</code> lists all commands.
      </p>
    </div>
  );
}

function useEditQueue(starts: number, onDone: FreePlayProps["onRun"]): EditQueue {
  const [, setChanges] = useState(0);
  const latest = useRef(onDone);
  latest.current = onDone;
  const [edits] = useState(
    () =>
      new EditQueue(runText, {
        changed: () => setChanges((count) => count + 1),
        done: (...result) => latest.current(...result),
      }),
  );
  // A late result must not replace another scenario, or move the time of another chapter.
  useLayoutEffect(() => () => edits.clear(), [starts]);
  return edits;
}

function save(file: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([file], { type: "text/plain" }));
  link.download = "story.scenario";
  link.click();
  URL.revokeObjectURL(link.href);
}
