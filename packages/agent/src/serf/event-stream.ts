/**
 * The events of a cluster as Serf's clients follow them.
 * @module
 */
import type { MemberView, SerfQuestion } from "hearsay";
import type { ClusterEvents } from "./cluster-events.ts";
import type { EventFilter } from "./event-filter.ts";

/** A query that a client may answer. */
export interface AskedQuery {
  readonly question: SerfQuestion;
  isAnswered: boolean;
}

/** Queries that one client can answer at a time. Beyond it, the oldest are given up. */
const MAX_ASKED = 1024;

/** The queries that a client may answer, by the numbers under which it has got them. */
export class AskedQueries {
  readonly #byId = new Map<number, AskedQuery>();
  #last = 0;

  /** @returns its number */
  add(question: SerfQuestion): number {
    this.#byId.set(++this.#last, { question, isAnswered: false });
    this.#byId.delete(this.#last - MAX_ASKED);
    return this.#last;
  }

  get(id: number): AskedQuery | undefined {
    return this.#byId.get(id);
  }
}

export interface Following {
  record(member: MemberView): object;
  send(event: object): void;
}

/** @returns what ends it */
export function followEvents(
  events: Pick<ClusterEvents, "on">,
  filter: EventFilter,
  asked: AskedQueries,
  { record, send }: Following,
): () => void {
  return events.on((happening) => {
    if (happening.kind === "user") {
      const { name, payload, ltime, coalesce } = happening.event;
      if (!filter.wants("user", name)) return;
      send({ Event: "user", LTime: ltime, Name: name, Payload: payload, Coalesce: coalesce });
    } else if (happening.kind === "query") {
      const { name, payload, ltime } = happening.question;
      if (!filter.wants("query", name)) return;
      const ID = asked.add(happening.question);
      send({ Event: "query", ID, LTime: ltime, Name: name, Payload: payload });
    } else if (filter.wants(happening.kind)) {
      send({ Event: happening.kind, Members: happening.members.map(record) });
    }
  });
}
