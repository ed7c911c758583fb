/**
 * Formats an event as one human-readable line: time, event, member, reason.
 * @module
 */
import type { EventJson } from "../answers/events.ts";
import { printable } from "@hearsay/terminal/printable";

const READY_TEXTS: Readonly<Record<Extract<EventJson, { type: "ready" }>["by"], string>> = {
  joined: "this agent has joined its cluster",
  first: "this agent is the first of its cluster",
  alone: "no seed has answered: this agent continues alone",
};

export function eventLine(event: EventJson): string {
  return [event.at, event.type.padEnd(10), ...facts(event).map(printable)].join("  ");
}

function facts(event: EventJson): string[] {
  switch (event.type) {
    case "members": {
      const alive = event.members.filter(({ state }) => state === "alive").length;
      return [`${event.members.length} known, ${alive} alive`];
    }
    case "message": {
      const bytes = Buffer.byteLength(event.payload, "base64");
      return [event.from, `${bytes} bytes by ${event.carrier}`];
    }
    case "trouble":
      return [event.message];
    case "mapReady":
      return [
        event.map,
        event.from === null ? "no other node has answered" : `fully loaded from ${event.from}`,
      ];
    case "ready":
      return [READY_TEXTS[event.by]];
    case "tenant":
      return [event.event];
    case "neighbourUp":
      return [event.name, `link up in ${event.overlay}`];
    case "neighbourDown":
      return [event.name, `link down in ${event.overlay}`];
    case "skipped":
      return [event.origin, `its messages ${event.from} to ${event.to} were lost`];
    case "judgement": {
      const silence = `${(event.silentMs / 1000).toFixed(1)} s of silence`;
      return [
        event.name,
        `${event.state} according to ${event.detector}: ${event.reason} after ${silence}`,
      ];
    }
    case "missed":
      return [
        `${event.count ?? "an unknown number of"} events were missed: they arrived too fast, or are too old`,
      ];
    case "probed":
      return [event.member.name, `answered our probe in ${event.rttMs.toFixed(1)} ms`];
    case "udpBlocked":
      return [event.member.name, "it answers over TCP, but not over UDP"];
    case "udpRestored":
      return [event.member.name, "it answers over UDP again"];
    case "conflict":
      return [
        event.member.name,
        `it is at ${event.address}, and another node uses its name at ${event.claimed}`,
      ];
    default:
      return [event.member.name, event.reason.text];
  }
}
