/**
 * A table of how each node sees each other node, with a row for each observer. Selecting a cell
 * shows the reasons. The table is one tab stop, and the arrow keys move between its cells.
 * @module
 */
import { useState } from "preact/hooks";
import { cellAfter } from "./grid-keys.ts";
import type { Cell } from "./grid-keys.ts";
import { momentOf, viewsOf } from "./moment.ts";
import { Reasons } from "./reasons.tsx";
import type { ClusterRun } from "./run-cluster.ts";

/**
 * The largest table that fits the width of the page. With more nodes, the page shows only how the
 * nodes see one selected member.
 */
export const MAX_ROWS = 16;
/** With this many rows or fewer, the page is wide enough for larger cells. */
const FEW_ROWS = 6;

const USUAL_STATES = ["alive", "suspect", "dead"] as const;

export interface ViewsProps {
  readonly run: ClusterRun;
  readonly at: number;
  readonly scenario: string;
  /** The node that is selected in the picture. */
  readonly about: string | undefined;
  readonly isPlaying: boolean;
  /** Called when the user opens the reasons, so that the scenario stops playing. */
  onAsk(): void;
}

export function Views(props: ViewsProps) {
  return props.run.names.length > MAX_ROWS ? <ViewsOfOne {...props} /> : <ViewsOfAll {...props} />;
}

function ViewsOfAll({ run, at, scenario, isPlaying, onAsk }: ViewsProps) {
  const { names } = run;
  const [wanted, ask] = useState<readonly [observer: string, about: string]>();
  const [focused, setFocused] = useState<Cell>([0, 0]);
  // The cluster may have lost nodes since the user selected a cell.
  const asked = wanted?.every((name) => names.includes(name)) ? wanted : undefined;
  const tabStop: Cell = Math.max(...focused) < names.length ? focused : [0, 0];
  const { down } = momentOf(run, at);
  const views = new Map(names.map((about) => [about, viewsOf(run, about, at)]));
  const stateOf = (observer: string, about: string): string =>
    down.has(observer) ? "off" : (views.get(about)?.get(observer) ?? "unknown");
  const shown = names.flatMap((observer) => names.map((about) => stateOf(observer, about)));
  const states = [...new Set([...USUAL_STATES, ...shown])].filter((state) => state !== "off");
  return (
    <section>
      <h2 id="views-title">What each node (row) thinks of the others (columns)</h2>
      <table
        class={names.length > FEW_ROWS ? "views" : "views few"}
        role="grid"
        aria-labelledby="views-title"
        onKeyDown={(event) => {
          const cell = cellAfter(tabStop, event, names.length);
          if (cell === undefined || event.altKey) return;
          event.preventDefault();
          setFocused(cell);
          event.currentTarget.querySelectorAll("button")[cell[0] * names.length + cell[1]]?.focus();
        }}
      >
        <thead>
          <tr>
            <td />
            {names.map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {names.map((observer, row) => (
            <tr key={observer}>
              <th scope="row">{observer}</th>
              {names.map((about, column) => {
                const state = stateOf(observer, about);
                const description =
                  state === "off" ? `${observer} is down` : `${observer} sees ${about} ${state}`;
                return (
                  <td key={about} aria-selected={observer === asked?.[0] && about === asked[1]}>
                    <button
                      type="button"
                      class={state}
                      title={description}
                      aria-label={description}
                      tabIndex={row === tabStop[0] && column === tabStop[1] ? 0 : -1}
                      onFocus={() => setFocused([row, column])}
                      onClick={() => {
                        ask([observer, about]);
                        onAsk();
                      }}
                    />
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
      <p class="soft legend">
        {states.map((state) => (
          <span key={state}>
            <i class={state} aria-hidden="true" /> {state}
          </span>
        ))}
        Select a cell to read why.
      </p>
      {asked &&
        (down.has(asked[0]) ? (
          <p class="reasons" role="status">
            {asked[0]} is down, so it has no view of {asked[1]}.
          </p>
        ) : (
          <Reasons {...{ at, scenario, isPlaying }} observer={asked[0]} about={asked[1]} />
        ))}
    </section>
  );
}

/**
 * For a large cluster: counts how many nodes see one member in each state, and shows the reasons of
 * one observer.
 */
function ViewsOfOne({ run, at, scenario, isPlaying, about: selected }: ViewsProps) {
  const { names } = run;
  const [chosen, choose] = useState("");
  const about = selected ?? names[0] ?? "";
  const { down } = momentOf(run, at);
  const views = viewsOf(run, about, at);
  const observers = names.filter((name) => name !== about && !down.has(name));
  const observer = observers.includes(chosen) ? chosen : (observers[0] ?? "");
  const count = (state: string): number =>
    observers.filter((name) => (views.get(name) ?? "unknown") === state).length;
  const counts = ["alive", "suspect", "dead", "left", "unknown"]
    .map((state) => [count(state), state] as const)
    .filter(([some]) => some > 0);
  return (
    <section>
      <h2>What the others think of {about}</h2>
      <p class="legend">
        Of {observers.length} nodes:{" "}
        {counts.map(([some, state]) => (
          <span key={state}>
            <i class={`sees-${state}`} aria-hidden="true" /> {some} {some === 1 ? "sees" : "see"} it{" "}
            {state}
          </span>
        ))}
      </p>
      <label class="soft">
        Explained by{" "}
        <select value={observer} onChange={({ currentTarget }) => choose(currentTarget.value)}>
          {observers.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      {observer !== "" && <Reasons {...{ observer, about, at, scenario, isPlaying }} />}
    </section>
  );
}
