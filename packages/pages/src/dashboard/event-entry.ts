/**
 * Converts the agent's events to entries of the timeline.
 * @module
 */
import type { EventJson } from "../../../agent/src/answers/events.ts";
import type { ExplanationJson } from "../../../agent/src/http/routes/explain-json.ts";
import type { TimeLineEntry, Tone } from "../parts/time-line.tsx";

type ShownType =
  | "join"
  | "suspect"
  | "alive"
  | "update"
  | "leave"
  | "fail"
  | "conflict"
  | "udpBlocked"
  | "udpRestored";

/** The label and the severity of each type of member event. */
const LABELS: Readonly<Record<ShownType, readonly [label: string, tone: Tone]>> = {
  join: ["joined", "well"],
  suspect: ["is under suspicion", "suspect"],
  alive: ["is alive again", "well"],
  update: ["changed", "calm"],
  leave: ["left", "calm"],
  fail: ["is dead", "dead"],
  conflict: ["has a name that another node also uses", "suspect"],
  udpBlocked: ["answers over TCP, but not over UDP", "suspect"],
  udpRestored: ["answers over UDP again", "well"],
};

/** Whether the event appears in the list of latest events. */
export function isShown(event: EventJson): boolean {
  if (event.type === "update") return event.reason.type === "restarted";
  return event.type === "trouble" || event.type in LABELS;
}

/**
 * Creates an entry for the list of latest events. How the agent learned of the event is left to the
 * member's details.
 */
export function eventEntry(event: EventJson): TimeLineEntry {
  const at = Date.parse(event.at);
  if (event.type === "trouble") return { at, tone: "dead", text: event.message };
  if (!("member" in event) || event.type === "probed")
    return { at, tone: "calm", text: event.type };
  const reason = "reason" in event ? event.reason : undefined;
  const [label, tone] = labelOf(event.type, reason?.type);
  const detail = reason === undefined || event.type === "join" ? {} : { detail: reason.text };
  return { at, tone, text: `${event.member.name} ${label}`, ...detail };
}

/**
 * Creates entries for the state changes of one member, and for the probes, confirmations and
 * witnesses that preceded them. The entries omit the member's name.
 */
export function changeEntries(history: ExplanationJson["history"]): TimeLineEntry[] {
  return history.flatMap(({ type, at, reason, steps }, i): TimeLineEntry[] => {
    const [label, tone] = labelOf(type, reason.type);
    const own = type === "join" && i > 0 ? "came back" : label.replace(/^is /u, "");
    const text = own.charAt(0).toUpperCase() + own.slice(1);
    const change = { at: Date.parse(at), tone, text };
    // The reason for a suspicion would only repeat its steps.
    const isExplained = type === "suspect" && steps.length > 0;
    return [
      ...steps.map((step): TimeLineEntry => {
        return {
          at: step.at === null ? undefined : Date.parse(step.at),
          tone: "calm",
          detail: step.text,
        };
      }),
      isExplained ? change : { ...change, detail: reason.text },
    ];
  });
}

function labelOf(type: string, reason: string | undefined): readonly [label: string, tone: Tone] {
  // A refutation is not a problem, because the gossip may only have been outdated.
  if (reason === "refuting") return ["refuted gossip about itself", "calm"];
  if (reason === "restarted") return ["restarted", "suspect"];
  return LABELS[type as ShownType] ?? [type, "calm"];
}
