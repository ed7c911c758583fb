/**
 * How a broadcast protocol reports a publication that it cannot carry.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import type { NodeEvent, TenantEffects } from "../../core/kernel/index.ts";
import { MAX_PAYLOAD_BYTES, MAX_TOPIC_BYTES } from "./publication.ts";
import type { PublishCommand } from "./publication.ts";

/** A `publish` command was refused, and no node delivers its payload. */
export interface PublishRefused extends NodeEvent {
  readonly type: "publishRefused";
  /** `tooMuchMail` means that a queue is full, so the same command may succeed later. */
  readonly reason:
    | "payloadTooLarge"
    | "rumorTooLarge"
    | "mailTooLarge"
    | "leafTooLarge"
    | "topicTooLong"
    | "tooMuchMail";
  readonly topic: string;
  /** The size of the payload. */
  readonly bytes: number;
}

/** The bytes of a frame that are reserved for two names, a topic and some numbers. */
const FRAME_MARGIN_BYTES = 512;

/** Returns the maximum payload size on a link whose frames hold `frameBytes`. */
export function maxLinkedPayload(frameBytes: number = MAX_PAYLOAD_BYTES): number {
  return Math.min(MAX_PAYLOAD_BYTES, frameBytes - FRAME_MARGIN_BYTES);
}

/**
 * Returns whether a command is refused, and if so, counts and reports that.
 * @param objection the protocol's own reason to refuse the command, if it has one
 */
export function refuses(
  { topic, payload }: PublishCommand,
  objection: PublishRefused["reason"] | false,
  effects: Pick<TenantEffects, "drop" | "notify">,
): boolean {
  const reason = utf8Size(topic) > MAX_TOPIC_BYTES ? "topicTooLong" : objection;
  if (reason === false) return false;
  effects.drop(reason);
  const event: PublishRefused = { type: "publishRefused", reason, topic, bytes: payload.length };
  effects.notify(event);
  return true;
}
