/**
 * Explains a member's state in JSON: facts for programs, and sentences for people.
 * @module
 */
import type { Explanation, HistoryEntry } from "hearsay";
import * as z from "zod";
import { memberSchema, reasonSchema } from "../../answers/members.ts";
import { stepSchema, stepsTo } from "./explain-steps.ts";
import { memberJson, reasonJson, wallClock } from "./member-json.ts";

const at = z.iso.datetime();

const changeSchema = z.object({
  /** The type of the change, named like the corresponding event. */
  type: z.string(),
  at,
  /** The member's state after the change. */
  state: memberSchema.shape.state,
  incarnation: z.number(),
  address: z.string(),
  reason: reasonSchema,
  /** The steps that led to the change, oldest first. */
  steps: z.array(stepSchema),
});

export const explanationSchema = z.object({
  name: z.string(),
  /** The name of the node that gives the explanation. The sentences refer to it as "we". */
  observer: z.string(),
  /** The member's current record, or `null` if the member has been forgotten. */
  member: memberSchema.nullable(),
  /** The member's latest changes, oldest first. */
  history: z.array(changeSchema),
  /** The suspicion in progress, if any. */
  suspicion: z
    .object({
      by: z.string(),
      confirmedBy: z.array(z.string()),
      confirmationsNeeded: z.number(),
      startedAt: at,
      /**
       * When the suspect will be declared dead, unless it refutes the suspicion or a confirmation
       * shortens the timeout.
       */
      deadline: at,
      /** Extra time that the suspect gets because the observer was late itself. */
      excusedMs: z.number(),
    })
    .nullable(),
  /** The attempts to reconnect to a dead member. */
  lost: z
    .object({ address: z.string(), lostAt: at, tries: z.number(), triedAt: at.nullable() })
    .nullable(),
  /** Gossip about the member is ignored up to this incarnation. */
  forgottenUpTo: z.number().nullable(),
  /** The observer's local health score (Lifeguard); 0 is healthy. */
  localHealth: z.number(),
  /** The whole explanation as sentences. */
  text: z.array(z.string()),
});

export type ExplanationJson = z.output<typeof explanationSchema>;

export function explanationJson(
  explanation: Explanation,
  sentences: readonly string[],
): ExplanationJson {
  const { name, observer, member, history, forgottenUpTo, localHealth } = explanation;
  return {
    name,
    observer,
    member: member === undefined ? null : memberJson(member),
    history: history.map((entry, i) => changeJson(entry, history[i - 1])),
    suspicion: suspicionJson(explanation.suspicion),
    lost: lostJson(explanation.lost),
    forgottenUpTo: forgottenUpTo ?? null,
    localHealth,
    text: [...sentences],
  };
}

function changeJson(
  entry: HistoryEntry,
  previous: HistoryEntry | undefined,
): ExplanationJson["history"][number] {
  const { type, state, incarnation, address, reason } = entry;
  return {
    type,
    at: wallClock(entry.at),
    state,
    incarnation,
    address,
    reason: reasonJson(reason),
    steps: stepsTo(reason, previous?.reason),
  };
}

function suspicionJson(suspicion: Explanation["suspicion"]): ExplanationJson["suspicion"] {
  if (suspicion === undefined) return null;
  const { by, confirmedBy, confirmationsNeeded, excusedMs } = suspicion;
  const [startedAt, deadline] = [wallClock(suspicion.startedAt), wallClock(suspicion.deadline)];
  return {
    by,
    confirmedBy: [...confirmedBy],
    confirmationsNeeded,
    startedAt,
    deadline,
    excusedMs,
  };
}

function lostJson(lost: Explanation["lost"]): ExplanationJson["lost"] {
  if (lost === undefined) return null;
  const { address, tries, lostAt, triedAt } = lost;
  return {
    address,
    lostAt: wallClock(lostAt),
    tries,
    triedAt: triedAt === undefined ? null : wallClock(triedAt),
  };
}
