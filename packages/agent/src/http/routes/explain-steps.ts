/**
 * The steps that led to a change in a member's state: direct probes, indirect probes,
 * confirmations, and the watch and the witnesses of a crash.
 *
 *     13:58:51   This node pinged it, and got no answer within 0.5 s.
 *     13:58:52   This node asked web-2 and db-1 to ping it: 2 of 2 reported that …
 *     13:58:52   It did not answer over TCP.
 *     13:58:52   suspect
 *
 * @module
 */
import type { Reason } from "hearsay";
import * as z from "zod";
import { wallClock } from "./member-json.ts";

export const stepSchema = z.object({
  type: z.enum(["probe", "relay", "tcp", "confirmation", "watch", "witnesses"]),
  /** The time of the step, or `null` if the node does not record that time. */
  at: z.iso.datetime().nullable(),
  text: z.string(),
});

export type StepJson = z.output<typeof stepSchema>;

const TCP_TEXTS: Readonly<Record<string, string>> = {
  answered: "It answered over TCP.",
  refused: "A TCP connection to it was refused.",
  undecryptable: "Its answer over TCP could not be read: keys or labels differ.",
};

/**
 * Returns the steps, oldest first. The list is empty if the node only learned of the change from
 * another member's gossip.
 * @param previous the reason of the member's previous change
 */
export function stepsTo(reason: Reason, previous?: Reason): StepJson[] {
  switch (reason.type) {
    case "probeFailed":
      return probeSteps(reason);
    case "suspicionExpired":
      return confirmationSteps(reason.confirmedBy);
    case "crashed":
      // One verdict causes both the suspicion and the death, so its steps are listed once.
      return previous?.type === "crashed" ? [] : crashSteps(reason);
    default:
      return [];
  }
}

function crashSteps({ by, witnesses }: Extract<Reason, { type: "crashed" }>): StepJson[] {
  return [
    { type: "watch", at: null, text: `The connection from ${by} to it ended.` },
    { type: "witnesses", at: null, text: `${listed(witnesses)} could not reach it.` },
  ];
}

function confirmationSteps(names: readonly string[]): StepJson[] {
  if (names.length === 0) return [];
  const text = `${listed(names)} confirmed the suspicion.`;
  return [{ type: "confirmation", at: null, text }];
}

function probeSteps(reason: Extract<Reason, { type: "probeFailed" }>): StepJson[] {
  const { startedAt, timeoutMs, relays, nacksReceived, tcp } = reason;
  const asked = wallClock(startedAt + timeoutMs);
  const within = `${(timeoutMs / 1000).toFixed(1)} s`;
  const steps: StepJson[] = [
    {
      type: "probe",
      at: wallClock(startedAt),
      text: `This node pinged it, and got no answer within ${within}.`,
    },
  ];
  if (relays.length > 0) {
    const result =
      nacksReceived === 0
        ? "no answer came back"
        : `${nacksReceived} of ${relays.length} reported that it does not answer`;
    const text = `This node asked ${listed(relays)} to ping it: ${result}.`;
    steps.push({ type: "relay", at: asked, text });
  }
  if (tcp !== "notTried") {
    const text = TCP_TEXTS[tcp] ?? "It did not answer over TCP.";
    steps.push({ type: "tcp", at: asked, text });
  }
  return steps;
}

/** Formats names as `a, b and c`. */
function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}
