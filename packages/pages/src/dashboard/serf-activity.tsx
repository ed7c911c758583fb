/**
 * Serf's latest events and queries, and the results of the event handlers.
 * @module
 */
import type { SerfActivityJson } from "../../../agent/src/http/dashboard/dashboard-serf.ts";
import { byteSize, figure } from "../parts/amounts.ts";
import { clockTime } from "../parts/duration.ts";
import { PagedTable, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";

export function SerfActivity({ now }: { now: number }) {
  const answer = useAnswer<SerfActivityJson>("v1/dashboard/serf");
  const { events = [], handlers = [] } = answer.value ?? {};
  const time = (at: string) => <td class="time">{clockTime(Date.parse(at), now)}</td>;
  return (
    <>
      <Section
        title="Events and queries"
        answer={answer}
        none={events.length === 0 && "No events or queries since the agent started."}
      >
        <PagedTable
          what="events"
          heads={["Name", "Time", "Kind", "Payload"]}
          rows={events}
          row={({ at, name, kind, from, bytes, text }) => (
            <tr>
              <th scope="row">{name}</th>
              {time(at)}
              <td>{from ? `${kind} from ${from}` : kind}</td>
              <td class="wide">
                {text ? <code>{text}</code> : bytes === 0 ? "no payload" : byteSize(bytes)}
              </td>
            </tr>
          )}
        />
      </Section>
      <Section
        title="Event handlers"
        answer={answer}
        none={handlers.length === 0 && "No handler has run since the agent started."}
      >
        <PagedTable
          what="handlers"
          heads={["Script", "Time", "Event", "Result"]}
          rows={handlers}
          row={({ at, script, event, failure, ms }) => (
            <tr>
              <th scope="row">
                <code>{script}</code>
              </th>
              {time(at)}
              <td>{event}</td>
              <td class={failure === null ? "" : "bad"}>
                {failure ?? "succeeded"}, {figure(ms)} ms
              </td>
            </tr>
          )}
        />
      </Section>
    </>
  );
}
