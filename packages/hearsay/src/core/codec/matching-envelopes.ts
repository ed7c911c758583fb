/**
 * Makes sure that a node does not silently encrypt only its datagrams, or only its streams.
 * @module
 */
import { HearsayError } from "../kernel/index.ts";
import type { Envelope } from "./envelope.ts";
import type { Sealing } from "./sealed-envelope.ts";
import { StreamEnvelope } from "./stream-envelope.ts";

/**
 * Returns the envelope for a node's streams: `streams` if it is given, or otherwise an envelope
 * with the same keys and label as the datagrams.
 * @param warn receives a mismatch that may be harmless, for example on a transport without
 * datagrams
 * @throws HearsayError `ERR_OPTION` if `streams` gives less protection than `envelope`
 */
export function matchingStreams(
  envelope: Envelope,
  streams: StreamEnvelope | undefined,
  warn: (error: HearsayError) => void,
): StreamEnvelope {
  const { encryption } = envelope;
  if (encryption === undefined) {
    if (streams !== undefined) return streams;
    warn(
      mismatch(
        "streams",
        "a custom envelope covers only datagrams, so connections are not encrypted",
        "a StreamEnvelope with keys, or new StreamEnvelope() to confirm plain connections",
      ),
    );
    return new StreamEnvelope();
  }
  const { rule, sealing } = encryption === "none" ? {} : encryption;
  if (streams === undefined) return new StreamEnvelope(rule, sealing);
  if (isWeaker(streams.sealing, sealing)) {
    throw mismatch(
      "streams",
      "datagrams are encrypted, but connections would send or accept plain text",
      "a StreamEnvelope with the same sealing as the SealedEnvelope",
    );
  }
  if (isWeaker(sealing, streams.sealing)) {
    warn(
      mismatch(
        "envelope",
        "connections are encrypted, but datagrams are sent or accepted as plain text",
        "a SealedEnvelope with the same sealing as the StreamEnvelope",
      ),
    );
  }
  return streams;
}

function isWeaker(sealing: Sealing | undefined, other: Sealing | undefined): boolean {
  const settings = ["verifyIncoming", "verifyOutgoing"] as const;
  return settings.some((setting) => other?.[setting] === true && sealing?.[setting] !== true);
}

function mismatch(option: string, problem: string, expected: string): HearsayError {
  return new HearsayError("ERR_OPTION", `${option}: ${problem}; pass ${expected}`, {
    option,
    expected,
  });
}
