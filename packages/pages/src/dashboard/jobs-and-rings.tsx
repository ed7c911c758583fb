/**
 * The jobs that this node takes part in, with their runners, and its rings.
 * @module
 */
import type { JobJson, RingJson } from "../../../agent/src/answers/rings.ts";
import { counted, nameList } from "../parts/amounts.ts";
import { duration } from "../parts/duration.ts";
import { PagedTable, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";
import { withCode } from "./warnings.tsx";

type Halt = RingJson["halt"];

export function JobsAndRings() {
  const jobs = useAnswer<{ jobs: JobJson[] }>("v1/jobs");
  const rings = useAnswer<{ rings: RingJson[] }>("v1/rings");
  return (
    <>
      <Section
        title="Jobs"
        answer={jobs}
        none={jobs.value?.jobs.length === 0 && "This node has no jobs."}
      >
        <PagedTable
          what="jobs"
          heads={["Job", "Runner"]}
          rows={haltedFirst(jobs.value?.jobs)}
          row={({ name, runner, halt }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td class="wide">{runner ?? <Halted what="No runner" halt={halt} />}</td>
            </tr>
          )}
        />
      </Section>
      <Section
        title="Rings"
        answer={rings}
        none={rings.value?.rings.length === 0 && "This node has no open rings."}
      >
        <PagedTable
          what="rings"
          heads={["Ring", "Policy", "State"]}
          rows={haltedFirst(rings.value?.rings)}
          row={({ name, policy, coordinator, voters, halt }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td title={nameList(voters)}>
                {voters.length === 0 ? policy : `${policy}, ${counted(voters.length, "voter")}`}
              </td>
              <td class="wide">
                {halt ? (
                  <Halted what="Halted" halt={halt} />
                ) : (
                  `works${coordinator ? `, led by ${coordinator}` : ""}`
                )}
              </td>
            </tr>
          )}
        />
      </Section>
    </>
  );
}

function Halted({ what, halt }: { what: string; halt: Halt }) {
  if (!halt) return <>{what} yet</>;
  return (
    <details>
      <summary class="bad">
        {what} for {duration(halt.forMs)}
      </summary>
      <p>{halt.words}</p>
      <p>{withCode(halt.cure)}</p>
    </details>
  );
}

function haltedFirst<Row extends { readonly halt: Halt }>(rows: readonly Row[] = []): Row[] {
  return rows.toSorted((a, b) => Number(!a.halt) - Number(!b.halt));
}
