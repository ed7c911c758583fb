/**
 * A table of how each node sees each other node, with a row for each observer. Clicking a cell
 * shows the reasons.
 * @module
 */
import { useState } from "preact/hooks";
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

const STATES = ["alive", "suspect", "dead"] as const;

export interface ViewsProps {
  readonly run: ClusterRun;
  readonly at: number;
  readonly scenario: string;
  /** The node that is selected in the picture. */
  readonly about: string | undefined;
  /** Called when the user opens the reasons, so that the scenario stops playing. */
  onAsk(): void;
}

export function Views(props: ViewsProps) {
  const { run, at, scenario, onAsk } = props;
  const { names } = run;
  const [asked, ask] = useState<readonly [observer: string, about: string]>();
  if (names.length > MAX_ROWS) return <ViewsOfOne {...props} />;
  const { down } = momentOf(run, at);
  const views = new Map(names.map((about) => [about, viewsOf(run, about, at)]));
  return (
    <section>
      <h2>What each node (row) thinks of the others (columns)</h2>
      <table class={names.length > FEW_ROWS ? "views" : "views few"}>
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
          {names.map((observer) => (
            <tr key={observer}>
              <th scope="row">{observer}</th>
              {names.map((about) => {
                const isOff = down.has(observer);
                const state = isOff ? "off" : (views.get(about)?.get(observer) ?? "unknown");
                const description = isOff
                  ? `${observer} is down`
                  : `${observer} sees ${about} ${state}`;
                return (
                  <td key={about}>
                    <button
                      type="button"
                      class={state}
                      title={description}
                      aria-label={description}
                      disabled={isOff}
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
      {asked === undefined ? (
        <p class="soft legend">
          {STATES.map((state) => (
            <span key={state}>
              <i class={state} aria-hidden="true" /> {state}
            </span>
          ))}
          Select a cell to read why.
        </p>
      ) : (
        <Reasons observer={asked[0]} about={asked[1]} at={at} scenario={scenario} />
      )}
    </section>
  );
}

/**
 * For a large cluster: counts how many nodes see one member in each state, and shows the reasons of
 * one observer.
 */
function ViewsOfOne({ run, at, scenario, about: selected }: ViewsProps) {
  const { names } = run;
  const [chosen, choose] = useState("");
  const about = selected !== undefined && names.includes(selected) ? selected : (names[0] ?? "");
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
            <i class={state} aria-hidden="true" /> {some} {state}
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
      {observer !== "" && <Reasons {...{ observer, about, at, scenario }} />}
    </section>
  );
}
