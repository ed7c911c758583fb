/**
 * Buttons that inject faults into the cluster. Only the page of `hearsay demo` has these buttons,
 * because the demo's processes are meant to be killed.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { DemoJson } from "../../../agent/src/demo/demo-page.ts";
import { askJson } from "./api.ts";
import { HOST } from "./host.ts";

/** Whether this page comes from the demo. */
export const isDemo: boolean = HOST === "demo";

/** The polling interval. It is short enough for a user, and puts little load on the agent. */
const EVERY_MS = 1000;

export interface Demo {
  readonly state: DemoJson;
  act(path: string): void;
}

/** The state of the demo, or `undefined` if this page belongs to a real agent. */
export function useDemo(): Demo | undefined {
  const [state, setState] = useState<DemoJson>();
  const read = (path: string, method: string): void => {
    // A failed request means that the demo has exited, which the event feed already shows.
    askJson<DemoJson>(path, { method }).then(setState, () => {});
  };
  useEffect(() => {
    if (!isDemo) return undefined;
    read("demo", "GET");
    const timer = setInterval(() => read("demo", "GET"), EVERY_MS);
    return () => clearInterval(timer);
  }, []);
  return state && { state, act: (path) => read(`demo/${path}`, "POST") };
}

export interface DemoBarProps {
  readonly demo: Demo;
  readonly observer: string | undefined;
  onObserver(name: string): void;
}

export function DemoBar({ demo: { state, act }, observer, onObserver }: DemoBarProps) {
  // The choice shows at once, so that quick presses of an arrow key each move one step.
  const [chosen, choose] = useState<string>();
  const value = chosen ?? observer;
  const running = state.nodes.filter((node) => node.process === "running" || node.name === value);
  return (
    <div class="demo" role="group" aria-label="Break the cluster">
      <button type="button" onClick={() => act("add")}>
        Add a node
      </button>
      <button type="button" onClick={() => act(state.isCut ? "heal" : "cut")}>
        {state.isCut ? "Heal the partition" : "Partition the network"}
      </button>
      <label>
        Seen by{" "}
        <select
          value={value}
          onChange={({ currentTarget }) => {
            choose(currentTarget.value);
            onObserver(currentTarget.value);
          }}
        >
          {running.map(({ name }) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      </label>
      <span class="soft">Select a node to kill or pause it.</span>
    </div>
  );
}

/** An action has the same position as its opposite, so that the button keeps the focus. */
const ACTIONS: Readonly<Record<string, readonly (readonly [action: string, label: string])[]>> = {
  running: [
    ["kill", "Kill"],
    ["pause", "Pause"],
    ["leave", "Leave gracefully"],
  ],
  paused: [
    ["kill", "Kill"],
    ["resume", "Resume"],
  ],
  killed: [["start", "Start again"]],
  left: [["start", "Start again"]],
  failed: [["start", "Start again"]],
};

export function NodeButtons({ demo: { state, act }, name }: { demo: Demo; name: string }) {
  const node = state.nodes.find((one) => one.name === name);
  if (node === undefined) return null;
  const actions = (ACTIONS[node.process] ?? []).filter(
    ([action]) => action !== "pause" || state.canPause,
  );
  return (
    <p class="demo">
      {actions.map(([action, label], i) => (
        <button
          type="button"
          key={i}
          onClick={() => act(`nodes/${encodeURIComponent(name)}/${action}`)}
        >
          {label}
        </button>
      ))}
      <span class="soft">Its process is {node.process}.</span>
    </p>
  );
}
