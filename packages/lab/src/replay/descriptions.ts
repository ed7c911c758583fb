/**
 * Formats a replay as human-readable lines.
 *
 *       812ms  a  sees b join, incarnation 1763712000            an event
 *       913ms  #17  timeout                                      an input, if inputs are shown
 *              → 127.0.0.1:7951  ping  23 bytes                  an effect
 *
 * @module
 */
import { describePacket, sentence } from "hearsay/internal";
import type { Description } from "hearsay/internal";
import type { Address, Instant, NodeEvent } from "hearsay/kernel";
import type { RecordedInput, RecordedOutput } from "hearsay/recording";
import { printable } from "@hearsay/terminal/printable";

/** The width of the time column. It fits a day in milliseconds, including the unit. */
const TIME_CHARS = 10;

export type NameOf = (address: Address) => string;

/** Formats the milliseconds since the start of the recording, padded to a fixed width. */
export function formatTime(ms: number): string {
  return `${Math.round(ms)}ms`.padStart(TIME_CHARS);
}

/** Describes an event in a sentence, or returns `undefined` if the event is not worth reporting. */
export function describeEvent(node: string, event: NodeEvent, nameOf: NameOf): string | undefined {
  const description =
    describeOwnEvent(event) ?? sentence({ node, event, at: 0 as Instant }, nameOf);
  return description === undefined ? undefined : printable(description);
}

/** Describes the events that the transcript of a simulated cluster has no sentence for. */
function describeOwnEvent(event: NodeEvent): string | undefined {
  const known = event as unknown as Readonly<Record<string, unknown>>;
  switch (event.type) {
    case "message": {
      const { length, size } = known["payload"] as { length?: number; size?: number };
      return `receives from ${known["from"]}: ${length ?? size} bytes by ${known["carrier"]}`;
    }
    case "probed": {
      const { name } = known["member"] as { name: string };
      return `gets an answer from ${name} in ${(known["rttMs"] as number).toFixed(1)} ms`;
    }
    case "pinged":
      return `gets an answer to a ping in ${(known["rttMs"] as number).toFixed(1)} ms`;
    case "sent":
      return "has sent a message";
    case "sendFailed":
      return `could not send: ${known["message"]}`;
    default:
      return undefined;
  }
}

export function describeInput(input: RecordedInput): string {
  switch (input.type) {
    case "datagram":
      return `← ${input.from}  ${messagesIn(input.bytes)}  ${input.bytes.length} bytes`;
    case "command":
      return printable(`${input.tenant}: ${input.command.type}`);
    case "accepted":
      return `stream ${input.stream} accepted from ${input.from}`;
    case "chunk":
      return `stream ${input.stream} ← ${input.bytes.length} bytes`;
    case "failed":
      return `stream ${input.stream} failed: ${input.reason}`;
    case "opened":
    case "writable":
    case "ended":
      return `stream ${input.stream} ${input.type}`;
    default:
      return input.type;
  }
}

/** Describes an output. Returns `undefined` for events, because `describeEvent` describes them. */
export function describeOutput(output: RecordedOutput): string | undefined {
  switch (output.type) {
    case "datagram":
      return `→ ${output.to}  ${output.messages.join(" ")}  ${output.content.size} bytes`;
    case "open":
      return `stream ${output.stream} opens to ${output.to}`;
    case "write":
      return `stream ${output.stream} → ${output.content.size} bytes`;
    case "notify":
      return undefined;
    default:
      return `stream ${output.stream} ${output.type === "finish" ? "finished" : "aborted"}`;
  }
}

/**
 * Lists the types of the messages in a packet, or returns "unreadable" if the packet cannot be
 * decoded.
 */
function messagesIn(bytes: Uint8Array): string {
  try {
    return typesIn(describePacket(bytes)).join(" ");
  } catch {
    return "unreadable";
  }
}

function typesIn(description: Description): string[] {
  const inner = Object.values(description).flatMap((value) => {
    if (Array.isArray(value)) return value.flatMap((one) => typesIn(one as Description));
    return typeof value === "object" && value !== null ? typesIn(value as Description) : [];
  });
  const type = description["type"];
  if (inner.length > 0) return inner;
  return typeof type === "string" ? [type] : [];
}
