/**
 * The jobs, locks and rings of the whole cluster.
 * @module
 */
import type { RingJson, WorkJson } from "../../../agent/src/answers/rings.ts";
import { counted, nameList } from "../parts/amounts.ts";
import { duration } from "../parts/duration.ts";
import { pauseFor } from "../../../agent/src/http/dashboard/pace.ts";
import { PagedTable, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";
import { withCode } from "./warnings.tsx";

type Halt = NonNullable<RingJson["halt"]>;
type Job = WorkJson["jobs"][number];

/** The longest pause between two requests, each of which makes the agent ask every member. */
const MAX_PAUSE_MS = 5000;

export function JobsAndRings({ members }: { members: number }) {
  const everyMs = Math.min(MAX_PAUSE_MS, pauseFor(members));
  const work = useAnswer<WorkJson>("v1/work", { everyMs });
  const { jobs = [], locks = [], rings = [] } = work.value ?? {};
  return (
    <>
      <Section title="Jobs" answer={work} none={jobs.length === 0 && "No member reports a job."}>
        {work.value && <Gaps work={work.value} />}
        <PagedTable
          what="jobs"
          heads={["Job", "Runner", "Waiting"]}
          rows={problemsFirst(jobs, ({ halt, failure }) => halt ?? failure?.isFailing)}
          row={({ name, ring, runner, halt, heldMs, waiting, failure }) => (
            <tr key={JSON.stringify([name, ring])}>
              <th scope="row" title={`in the ring ${ring}`}>
                {name}
              </th>
              <td class="wide">
                {runner === null ? halt === null && "No runner yet" : timed(runner, heldMs)}
                {halt && <Halted halt={halt} />}
                <LastError failure={failure} />
              </td>
              <td class="wide">{nameList(waiting)}</td>
            </tr>
          )}
        />
      </Section>
      <Section title="Locks" answer={work} none={locks.length === 0 && "No member reports a lock."}>
        <PagedTable
          what="locks"
          heads={["Lock", "Holder", "Waiting"]}
          rows={problemsFirst(locks, ({ waiting }) => waiting.length)}
          row={({ name, ring, holder, heldMs, waiting }) => (
            <tr key={JSON.stringify([name, ring])}>
              <th scope="row" title={`in the ring ${ring}`}>
                {name}
              </th>
              <td class="wide">{holder === null ? "No known holder" : timed(holder, heldMs)}</td>
              <td class="wide">
                {nameList(waiting.map(({ member }) => member))}
                {waiting[0] && `, for up to ${duration(waiting[0].forMs)}`}
              </td>
            </tr>
          )}
        />
      </Section>
      <Section title="Rings" answer={work} none={rings.length === 0 && "No member reports a ring."}>
        <PagedTable
          what="rings"
          heads={["Ring", "Policy", "State"]}
          rows={problemsFirst(rings, ({ haltedAt }) => haltedAt.length)}
          row={({ name, policy, coordinator, voters, halt, haltedAt }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td title={nameList(voters)}>
                {voters.length === 0 ? policy : `${policy}, ${counted(voters.length, "voter")}`}
              </td>
              <td class="wide">
                {halt ? (
                  <Halted halt={halt} />
                ) : (
                  `works${coordinator ? `, led by ${coordinator}` : ""}`
                )}
                {haltedAt.length > 0 && <div class="bad">unavailable on {nameList(haltedAt)}</div>}
              </td>
            </tr>
          )}
        />
      </Section>
    </>
  );
}

function Gaps({ work: { unanswered, truncated } }: { work: WorkJson }) {
  const membersWith = (reason: string) =>
    unanswered.filter((one) => one.reason === reason).map(({ member }) => member);
  return (
    <>
      {[...new Set(unanswered.map(({ reason }) => reason))].map((reason) => (
        <p key={reason} class="bad">
          The jobs, locks and rings of {nameList(membersWith(reason))} are missing: {reason}.
        </p>
      ))}
      {truncated.length > 0 && (
        <p class="soft">The work of {nameList(truncated)} is too much to list in full.</p>
      )}
    </>
  );
}

function LastError({ failure }: { failure: Job["failure"] }) {
  if (failure === undefined) return null;
  const { isFailing, count, member, agoMs, message } = failure;
  return (
    <details>
      <summary class={isFailing ? "bad" : "soft"}>
        {isFailing ? `Failing, ${count} times in a row` : "Last error"}
      </summary>
      <p>
        {duration(agoMs)} ago on {member}: {message}
      </p>
    </details>
  );
}

function Halted({ halt }: { halt: Halt }) {
  return (
    <details>
      <summary class="bad">
        Halted for {duration(halt.forMs)}: {halt.words}
      </summary>
      <p>{withCode(halt.cure)}.</p>
    </details>
  );
}

function timed(member: string, ms: number | undefined): string {
  return ms === undefined ? member : `${member}, for ${duration(ms)}`;
}

function problemsFirst<Row>(rows: readonly Row[], problemOf: (row: Row) => unknown): Row[] {
  return rows.toSorted((a, b) => Number(!problemOf(a)) - Number(!problemOf(b)));
}
