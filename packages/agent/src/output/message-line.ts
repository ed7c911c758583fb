/**
 * Formats a message of a topic as one human-readable line.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import { topicMessageSchema } from "../answers/topics.ts";
import { parsed } from "../answers/validation.ts";

export function messageLine(data: string): { line: string; counts: boolean } | undefined {
  const message = parsed(data, topicMessageSchema);
  if (message === undefined || message.type === "open") return undefined;
  if (message.type === "missed") {
    return {
      line: `${message.count} messages were skipped because they arrived too fast`,
      counts: false,
    };
  }
  const text = Buffer.from(message.payload, "base64").toString("utf8");
  return { line: `${printable(message.origin)}  ${printable(text)}`, counts: true };
}
