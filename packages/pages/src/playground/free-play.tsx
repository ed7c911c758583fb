/**
 * Lets the user build a scenario: with settings, with buttons that add a command at the current
 * time, or as text.
 * @module
 */
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Actions } from "./actions.tsx";
import type { Run } from "./run.ts";
import { Settings } from "./settings.tsx";
import { runText } from "./scenario-worker.ts";
import { protocolOf, STARTS } from "./starts.ts";
import { editTime, withCommand } from "./scenario-edit.ts";

export interface FreePlayProps {
  readonly scenario: string;
  /** The result of the scenario, or `undefined` before the scenario has run. */
  readonly run: Run | undefined;
  readonly at: number;
  readonly chosen: string;
  onChoose(node: string): void;
  /** Runs a scenario, unless its `result` is known, and plays it from this time. */
  onRun(scenario: string, at: number, result?: Run): void;
  /** Content to show above the text of the scenario. */
  readonly children?: ComponentChildren;
}

export function FreePlay(props: FreePlayProps) {
  const { scenario, run, at, chosen, onChoose, onRun, children } = props;
  const [text, setText] = useState(scenario);
  const [complaint, setComplaint] = useState("");
  const [isRunning, setRunning] = useState(false);
  useEffect(() => {
    setText(scenario);
    setComplaint("");
  }, [scenario]);
  /**
   * Keep the current picture until the changed scenario has run. If that run fails, the old
   * scenario continues.
   */
  const change = (changed: string, time = 0): void => {
    setRunning(true);
    runText(changed)
      .then(
        (result) => onRun(changed, time, result),
        (error: Error) => setComplaint(error.message.replace(/^line \d+: /u, "")),
      )
      .finally(() => setRunning(false));
  };
  const protocol = protocolOf(scenario);
  return (
    <div class="free">
      <h1>Try it yourself.</h1>
      <p class="intro" role="status">
        {isRunning
          ? "Running the changed scenario …"
          : "Play the scenario, select a node in the picture, and see what happens when you kill it."}
      </p>
      <div class="keys small" role="group" aria-label="Protocol">
        {STARTS.map(([name, begin]) => (
          <button
            type="button"
            key={name}
            aria-pressed={name === protocol}
            onClick={() => onRun(begin, 0)}
          >
            {name}
          </button>
        ))}
      </div>
      <Settings scenario={scenario} protocol={protocol} onScenario={change} />
      {run && (
        <Actions
          {...{ run, at, chosen, onChoose }}
          onCommand={(command) => {
            const time = editTime(run, at);
            change(withCommand(scenario, run, time, command), time);
          }}
        />
      )}
      {children}
      {complaint !== "" && (
        <p class="failure" role="alert">
          {complaint}
        </p>
      )}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          onRun(text, 0);
        }}
      >
        <label for="story">The scenario as text, one command per line</label>
        <textarea
          id="story"
          rows={Math.min(14, Math.max(5, text.split("\n").length + 1))}
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <div class="keys">
          <button type="submit" class="go">
            Run
          </button>
          <button type="button" disabled={run === undefined} onClick={() => run && save(run.file)}>
            Save as a file
          </button>
          <label class="button">
            Open a file
            <input
              type="file"
              accept=".scenario,text/plain"
              onChange={(event) => {
                void event.currentTarget.files?.[0]?.text().then((opened) => onRun(opened, 0));
              }}
            />
          </label>
        </div>
      </form>
      <p class="soft">
        <code>hearsay sim run FILE</code> runs the file with the same result, and its{" "}
        <code>--help</code> lists all commands.
      </p>
    </div>
  );
}

function save(file: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([file], { type: "text/plain" }));
  link.download = "story.scenario";
  link.click();
  URL.revokeObjectURL(link.href);
}
